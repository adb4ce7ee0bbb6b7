//! Consistency levels, failures and consistency reports. These types are shared by the client, the coordinator and the metadata
//! group.
//!
//! ```text
//!   level     one, quorum, local_quorum, all, 2   how many replicas must respond
//!   failure   not applied, or unknown; why        the two are never conflated
//!   report    n1 stored it after 0.6 ms, ...      which replicas were contacted, and their responses
//! ```

mod code;
mod failure;
mod level;
mod report;

pub use code::ErrorCode;
pub use failure::{Failure, FailureKind};
pub use level::{Level, LevelError, majority};
pub use report::{Answer, ConsistencyReport, Said};

/// The outcome of an operation on one key.
#[derive(Debug, Clone)]
pub struct Completed<T> {
    /// The result.
    pub result: Result<T, Failure>,
    /// The replicas contacted and their responses; `None` if none was contacted.
    pub report: Option<ConsistencyReport>,
}

impl<T> Completed<T> {
    pub(crate) fn map<U>(self, convert: impl FnOnce(T) -> U) -> Completed<U> {
        self.and_then(|value| Ok(convert(value)))
    }

    pub(crate) fn and_then<U>(self, convert: impl FnOnce(T) -> Result<U, Failure>) -> Completed<U> {
        Completed { result: self.result.and_then(convert), report: self.report }
    }
}
