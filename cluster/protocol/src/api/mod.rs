//! The requests that a Stormglass node serves, with their replies and encodings. It is not a stable API. The modules:
//!
//! ```text
//!   describe      names the request in a frame
//!   codec         encodes and decodes
//!   requests      the table of all requests, their types and their typed payloads
//!   maintenance   the tasks that an operator can start
//! ```

mod codec;
mod describe;
pub mod maintenance;
pub mod requests;

pub use describe::{RequestClass, describe_request};
pub use requests::*;
