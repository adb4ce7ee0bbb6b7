//! Reads text files as people save them: in UTF-8, or in the encoding that a byte order mark names.
//! Node configuration, scenarios, histories, traces and imported files are all read through this crate. The modules:
//!
//! ```text
//!   decoding   bytes to UTF-8          yaml   the limits of a YAML text, and the causes of its errors
//! ```

mod decoding;
mod yaml;

pub use self::decoding::{Decoded, decode, without_mark};
pub use self::yaml::{YAML_BYTES_MAX, check_yaml, yaml_fault};
