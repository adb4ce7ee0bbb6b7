//! The requests that a Stormglass node serves, with their replies and encodings. It is not a stable API.
//! `requests` has the table of them all, and `maintenance` the tasks that an operator can start.

pub mod maintenance;
#[doc(hidden)]
pub mod requests;

pub use requests::*;
