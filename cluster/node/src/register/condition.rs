//! The precondition of a compare-and-set.
//!
//! ```text
//!   Absent            it has no value: never written, or deleted       Version(7@n1)   nothing was written since that version
//!   Value("milk")     it has this value
//! ```

use bytes::Bytes;

use super::Current;
use crate::versioning::{Stamp, Tagged};
use crate::wire;

/// The condition under which a write or delete is applied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Condition {
    /// The key has no value.
    Absent,
    /// The key has this version, as returned by a read or write.
    Version(Stamp),
    /// The key has this value.
    Value(Bytes),
}

impl Condition {
    /// `is_value` compares the stored value with the expected one, which may be in another schema version.
    pub(crate) fn holds(&self, current: &Current, is_value: impl FnOnce(&Tagged, &Bytes) -> bool) -> bool {
        match self {
            Self::Absent => current.value.is_none(),
            Self::Version(version) => current.version == Some(*version),
            Self::Value(value) => current.value.as_ref().is_some_and(|stored| is_value(stored, value)),
        }
    }

    pub(crate) fn to_wire(&self) -> wire::ChangeCondition {
        match self {
            Self::Absent => wire::ChangeCondition::default(),
            Self::Version(version) => wire::ChangeCondition { version: Some((*version).into()), value: None },
            Self::Value(value) => wire::ChangeCondition { version: None, value: Some(value.clone()) },
        }
    }

    /// Converts from the wire format; `None` if malformed.
    pub(crate) fn from_wire(condition: wire::ChangeCondition) -> Option<Self> {
        match (condition.version, condition.value) {
            (None, None) => Some(Self::Absent),
            (Some(version), None) => Stamp::try_from(version).ok().map(Self::Version),
            (None, Some(value)) => Some(Self::Value(value)),
            (Some(_), Some(_)) => None,
        }
    }
}
