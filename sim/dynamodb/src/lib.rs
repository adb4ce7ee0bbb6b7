//! The DynamoDB endpoint on a simulated cluster. Not a stable API. Its modules, from the outside in:
//!
//! ```text
//!   service      routes a port's requests            request, reply   what comes in and goes out
//!   world        one worker's control API            schedule         the order of overlapping requests
//!   search       the runs of one test                shrink           the fewest faults
//!   findings     causes, remedies and reports        trace, text      a run's record; escaping
//!   session      answers one request                 plan, faults     which call meets which fault
//!   calls        names and retries                   clock            pauses and the date
//!   store        faults below the endpoint           injector         their state
//!   simulation   the cluster's thread                snapshot         copies of the tables
//!   endpoints    one in each node's process
//!   workload     `models: [tables]`: clients that retry as the SDKs do, and their checks
//! ```
//!
//! The plugins for pytest, Vitest and Jest are in `../python` and `../node`.

mod calls;
mod clock;
mod endpoints;
mod faults;
mod findings;
mod injector;
mod plan;
mod reply;
mod request;
mod schedule;
mod search;
mod service;
mod session;
mod shrink;
mod simulation;
mod snapshot;
mod store;
mod text;
mod trace;
mod workload;
mod world;

pub use faults::{CallName, Fault, FaultKind, Faults};
pub use findings::{Accepted, Report};
pub use plan::Plan;
pub use reply::{Delivery, Reply};
pub use search::SearchOptions;
pub use service::{Service, Settings};
pub use shrink::shrink;
pub use stormglass_dynamodb::BODY_BYTES_MAX;
pub use text::shell_command;
pub use trace::Exchange;
pub use world::Observer;

/// Makes scenarios with `models: [tables]` runnable in this process.
pub fn register() {
    stormglass_runner::run::application::register(workload::Tables::boxed);
}
