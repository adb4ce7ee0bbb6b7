//! Reads text files as people save them: in UTF-8, or in the encoding that a byte order mark names.
//! Node configuration, scenarios, histories, traces and imported files are all read through this crate. The modules:
//!
//! ```text
//!   decoding   bytes to UTF-8          yaml   the limits of a YAML text, and the causes of its errors
//!   help       the layout of `--help`, behind the feature `help`
//!   junit      test reports for CI systems
//! ```

mod decoding;
#[cfg(feature = "help")]
pub mod help;
pub mod junit;
mod yaml;

pub use self::decoding::{Decoded, decode, without_mark};
pub use self::yaml::{YAML_BYTES_MAX, check_yaml, yaml_fault};
