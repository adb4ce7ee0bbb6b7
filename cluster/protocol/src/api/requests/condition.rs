//! The precondition of a compare-and-set.
//!
//! ```text
//!   Absent            it has no value: never written, or deleted       Version(7@n1)   nothing was written since that version
//!   Value("milk")     it has this value
//! ```

use bytes::Bytes;
use stormglass_model::documents::{Comparison, DocumentError, Refinement};
use stormglass_model::outcome::Error;
use stormglass_model::versioning::{ReadRow, Stamp, Tagged};

use crate::wire;

/// The state of a register.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Current {
    pub value: Option<Tagged>,
    /// A tombstone has a version; a key that was never written has none.
    pub version: Option<Stamp>,
}

impl Current {
    pub fn of(row: Option<&ReadRow>) -> Self {
        let version = row.map(ReadRow::version).filter(|version| *version != Stamp::NEVER);
        Self { value: row.and_then(ReadRow::tagged), version }
    }
}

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

/// What an item of a transaction requires of its key. It includes every [`Condition`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Requirement {
    /// The key has no value.
    Absent,
    /// The key has a value.
    Present,
    /// The key has this version. A deletion has one too.
    Version(Stamp),
    /// The key has this value.
    Value(Bytes),
    /// The key has one of these versions.
    AnyVersion(Vec<Stamp>),
    /// The key has no value with one of these versions.
    NoVersion(Vec<Stamp>),
    /// The key has a document that passes this [filter](Refinement::filter): a path, a comparison and a JSON value. During a migration the
    /// path may be of either schema version.
    Field(String, Comparison, String),
}

impl From<Condition> for Requirement {
    fn from(condition: Condition) -> Self {
        match condition {
            Condition::Absent => Self::Absent,
            Condition::Version(version) => Self::Version(version),
            Condition::Value(value) => Self::Value(value),
        }
    }
}

impl Requirement {
    /// `is_value` compares the stored value with the expected one, and `with_path` converts it to the schema version of a path.
    pub fn holds(
        &self,
        current: &Current,
        is_value: impl FnOnce(&Tagged, &Bytes) -> bool,
        with_path: impl FnOnce(&Tagged, &str) -> Result<Bytes, Error>,
    ) -> Result<bool, Error> {
        let is_among = |versions: &[Stamp]| current.version.is_some_and(|version| versions.contains(&version));
        Ok(match self {
            Self::Absent => current.value.is_none(),
            Self::Present => current.value.is_some(),
            Self::Version(version) => current.version == Some(*version),
            Self::Value(value) => current.value.as_ref().is_some_and(|stored| is_value(stored, value)),
            Self::AnyVersion(versions) => is_among(versions),
            Self::NoVersion(versions) => current.value.is_none() || !is_among(versions),
            Self::Field(path, ..) => {
                let document = current.value.as_ref().map(|stored| with_path(stored, path)).transpose()?;
                document.is_some_and(|document| self.filter().is_ok_and(|filter| filter.matches(&document)))
            }
        })
    }

    /// Empty unless this is about a field.
    pub fn filter(&self) -> Result<Refinement, DocumentError> {
        match self {
            Self::Field(path, comparison, value) => Refinement::default().filter(path, *comparison, value),
            _ => Ok(Refinement::default()),
        }
    }

    pub fn bytes(&self) -> usize {
        match self {
            Self::Value(value) => value.len(),
            Self::Field(path, _, value) => path.len() + value.len(),
            _ => 0,
        }
    }
}

impl Condition {
    pub fn to_wire(&self) -> wire::ChangeCondition {
        match self {
            Self::Absent => wire::ChangeCondition::default(),
            Self::Version(version) => wire::ChangeCondition { version: Some((*version).into()), value: None },
            Self::Value(value) => wire::ChangeCondition { version: None, value: Some(value.clone()) },
        }
    }

    /// Converts from the wire format; `None` if malformed.
    pub fn from_wire(condition: wire::ChangeCondition) -> Option<Self> {
        match (condition.version, condition.value) {
            (None, None) => Some(Self::Absent),
            (Some(version), None) => Stamp::try_from(version).ok().map(Self::Version),
            (None, Some(value)) => Some(Self::Value(value)),
            (Some(_), Some(_)) => None,
        }
    }
}
