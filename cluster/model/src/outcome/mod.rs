//! Consistency levels, errors and consistency reports. These types are shared by the client, the coordinator and the metadata
//! group.
//!
//! ```text
//!   level     one, quorum, local_quorum, all, 2   how many replicas must respond
//!   error     not applied, or unknown; why        the two are never conflated
//!   report    n1 stored it after 0.6 ms, ...      which replicas were contacted, and their responses
//! ```

mod cause;
mod code;
mod error;
mod level;
mod report;
mod wire_form;

pub use cause::Cause;
pub use code::ErrorCode;
pub use error::Error;
pub use level::{Level, LevelError, majority};
pub use report::{Answer, ConsistencyReport, Said};
pub use stormglass_world::Outcome;
pub use wire_form::FailureKind;

/// The result of an operation on one key, with its consistency report.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Reported<T> {
    /// The result.
    pub result: Result<T, Error>,
    /// The replicas contacted and their responses; `None` if none was contacted.
    pub report: Option<ConsistencyReport>,
}

impl<T> Reported<T> {
    pub fn new(result: Result<T, Error>, report: Option<ConsistencyReport>) -> Self {
        Self { result, report }
    }

    pub fn map<U>(self, convert: impl FnOnce(T) -> U) -> Reported<U> {
        self.and_then(|value| Ok(convert(value)))
    }

    pub fn and_then<U>(self, convert: impl FnOnce(T) -> Result<U, Error>) -> Reported<U> {
        Reported { result: self.result.and_then(convert), report: self.report }
    }
}
