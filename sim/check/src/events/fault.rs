//! Parse errors for history files, with advice on fixing them. The reader adds the line and column.
//!
//! ```text
//!   histories/a.edn:4711:23: process 3 calls again while its call of line 4702 is in flight; ...
//! ```

use super::{Function, ModelName};

/// Why a history file was rejected.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fault {
    /// Expected an event, but found something other than a map.
    #[error(
        "expected an event, a map such as {{:process 0, :type :invoke, :f :read, ...}} or {{\"process\":0,\"type\":\"invoke\",...}}; found {found}"
    )]
    NotAnEvent {
        /// The text found.
        found: String,
    },
    /// The text is not well-formed.
    #[error("{what}")]
    Malformed {
        /// A description of the problem.
        what: &'static str,
    },
    /// Brackets are nested too deeply.
    #[error("brackets are nested more than {most} deep")]
    TooDeep {
        /// The maximum depth.
        most: usize,
    },
    /// An event exceeds the size limit.
    #[error("the event that starts here exceeds {most_bytes} bytes")]
    TooLong {
        /// The size limit in bytes.
        most_bytes: usize,
    },
    /// The file is truncated.
    #[error(
        "unexpected end of file: the input that starts here is truncated; write the file again, or remove its last \
         event"
    )]
    Truncated,
    /// There are no events at all.
    #[error("the file contains no events")]
    Empty,
    /// A required field is missing.
    #[error("an event needs the field `{field}`")]
    MissingField {
        /// The field name.
        field: &'static str,
    },
    /// A field has an invalid value.
    #[error("`{field}` must be {what}; found {found}")]
    WrongField {
        /// The field name.
        field: &'static str,
        /// What was expected.
        what: &'static str,
        /// The value found.
        found: String,
    },
    /// The model does not support the function.
    #[error("the model `{model}` has no function `{function}`; expected one of: {}", functions(*model))]
    NoSuchFunction {
        /// The requested model.
        model: ModelName,
        /// The function name.
        function: String,
    },
    /// A completion has no matching invocation.
    #[error(
        "process {process} completes an operation that it never invoked; every ok, fail and info needs an invoke \
         before it"
    )]
    CompletionWithoutInvocation {
        /// The process.
        process: i64,
    },
    /// A process invoked a call while its previous call was in flight.
    #[error(
        "process {process} invokes an operation while the one on line {line} is in flight; give every concurrent \
         operation its own process"
    )]
    TwoInFlight {
        /// The process.
        process: i64,
        /// The line of its call in flight.
        line: u32,
    },
    /// A completion that differs from its invocation.
    #[error("process {process} completes `{completed}`, but its invocation on line {line} was `{invoked}`")]
    AnotherCall {
        /// The process.
        process: i64,
        /// The call that completed.
        completed: String,
        /// The call that was invoked.
        invoked: String,
        /// The line of the invocation.
        line: u32,
    },
    /// The first event's value is a `[key value]` tuple, but this one is not.
    #[error(
        "the value must be `[key value]`, as in the first event; found {found} (`--keys none` reads values as they are)"
    )]
    NotATuple {
        /// The value found.
        found: String,
    },
    /// The events are not in time order and cannot be sorted.
    #[error(
        "by its timestamp, this operation completed before the earlier one on line {line} was invoked, so the file \
         appears to be concatenated; give every event a `time`, or sort the events"
    )]
    NotInOrder {
        /// The line of the other call.
        line: u32,
    },
    /// A queue drain has an unknown outcome.
    #[error(
        "the outcome of this drain is unknown, so any element may have been removed; delete the operations from here \
         on"
    )]
    UnknownDrain,
    /// The model does not accept an initial value.
    #[error("the model `{model}` starts {begins}, and accepts no other initial value")]
    NoInitialValue {
        /// The model.
        model: &'static str,
        /// A description of its fixed initial state.
        begins: &'static str,
    },
    /// An operation from another tool is not supported.
    #[error("`{field}` of an operation must be {what}; found {found}")]
    UnknownOperation {
        /// The field name.
        field: &'static str,
        /// What was expected.
        what: &'static str,
        /// The value found.
        found: String,
    },
    /// The history exceeds a count limit.
    #[error("more than {most} {what}: split the history by key")]
    TooMany {
        /// The limit.
        most: u64,
        /// What is counted.
        what: &'static str,
    },
}

fn functions(model: ModelName) -> String {
    let names: Vec<&str> = model.functions().iter().copied().map(Function::name).collect();
    names.join(", ")
}
