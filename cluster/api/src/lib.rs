//! The requests that a Stormglass node serves, with their replies and encodings. It is not a stable API. The modules:
//!
//! ```text
//!   agreement     which encoding a client uses with a node        describe   names the request in a frame
//!   codec         encodes and decodes, in either encoding
//!   compat        the released encoding, for older peers
//!   requests      the table of all requests, their types and their typed payloads
//!   maintenance   the tasks that an operator can start
//! ```

mod agreement;
#[doc(hidden)]
mod codec;
mod compat;
mod describe;
pub mod maintenance;
#[doc(hidden)]
pub mod requests;

pub use agreement::Agreement;
pub use codec::Encoding;
pub use describe::{RequestClass, describe_request};
pub use requests::*;
