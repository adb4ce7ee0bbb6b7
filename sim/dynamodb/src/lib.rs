//! The DynamoDB endpoint on a simulated cluster. Not a stable API. Its modules:
//!
//! ```text
//!   session    answers an application's requests one at a time, for `storm dynamodb`
//!   faults     which request meets which fault          store      injects it, between the endpoint and its node
//!   workload   `models: [tables]`: clients that retry as the SDKs do, and their checks
//!   endpoints  one endpoint in each node's process
//! ```

#![doc(hidden)]

mod endpoints;
mod faults;
mod session;
mod store;
mod workload;

pub use faults::{Fault, FaultKind, Faults};
pub use session::{Exchange, Session};
pub use stormglass_dynamodb::{BODY_BYTES_MAX, Response};

/// Makes scenarios with `models: [tables]` runnable in this process.
pub fn register() {
    stormglass_runner::run::application::register(workload::Tables::boxed);
}
