//! The schema versions of a document keyspace: which one a stored or written document has, and how it reaches the one that is served.
//!
//! ```text
//!   stored    tagged with the migration: new version      otherwise: old version       converted when read, and by the backfill
//!   written   the version that the writer states          otherwise inferred from the content, or refused as ambiguous
//! ```
//!
//! A migration that began below cluster version 3 has no tag, so the version of its stored documents is inferred too.

use bytes::Bytes;

use crate::data_model::{Definition, Stated};
use crate::documents::{Conversion, DocumentError, Inferred, Modification, Side, Syntax, are_same};
use crate::metadata::{Migration, MigrationOrigin};
use crate::outcome::{Error, ErrorCode};
use crate::register::{Rejection, Written};
use crate::versioning::Tagged;

/// See the module.
#[derive(Debug, Clone)]
pub(crate) struct SchemaVersions {
    /// `None` unless a migration is open.
    conversion: Option<Conversion>,
    /// The version that is served.
    pub(crate) target: Side,
    tag: Option<u64>,
    /// The numbers of the old and the new version.
    numbers: (u32, u32),
}

impl SchemaVersions {
    pub(crate) fn of(Definition { name, catalog }: Definition<'_>) -> Self {
        let Some((migration, origin)) = catalog.last_migration(name) else {
            return Self { conversion: None, target: Side::Old, tag: None, numbers: (0, 0) };
        };
        Self::of_migration(migration, origin)
    }

    pub(crate) fn of_migration(migration: &Migration, origin: Option<MigrationOrigin>) -> Self {
        let syntax = if origin.is_some() { Syntax::Arrays } else { Syntax::Plain };
        Self {
            conversion: (!migration.changes.is_empty()).then(|| Conversion::with_syntax(&migration.changes, syntax)),
            target: if migration.is_undone { Side::Old } else { Side::New },
            tag: origin.map(|origin| origin.tag),
            numbers: (migration.old_version(origin), migration.number),
        }
    }

    pub(crate) fn number(&self, side: Side) -> u32 {
        if side == Side::Old { self.numbers.0 } else { self.numbers.1 }
    }

    /// Whether a writer may state this version.
    pub(crate) fn accepts(&self, number: u32) -> bool {
        self.stated_side(Stated::Version(number)).is_ok()
    }

    /// The document that clients see, and its version if that would not be inferred when it is written again.
    pub(crate) fn serve_with_side(&self, stored: Tagged) -> (Bytes, Option<Side>) {
        let Some(conversion) = &self.conversion else { return (stored.value, None) };
        let (side, value) = match self.migrate(&stored) {
            Ok(converted) => (self.target, converted.unwrap_or(stored).value),
            Err(_) => (self.side_of(conversion, &stored).unwrap_or(self.target), stored.value),
        };
        let is_evident = [Inferred::Either, Inferred::Is(side)].contains(&conversion.infer(&value));
        (value, (!is_evident).then_some(side))
    }

    /// Converts a stored document to the served version; `None` if it needs no conversion. The error says why it must stay as it is.
    pub(crate) fn migrate(&self, stored: &Tagged) -> Result<Option<Tagged>, String> {
        let Some(conversion) = &self.conversion else { return Ok(None) };
        match self.side_of(conversion, stored) {
            Some(side) if side == self.target => Ok(None),
            Some(_) => {
                let converted = conversion.convert(&stored.value, self.target)?;
                Ok(converted.map(|value| Tagged { expires: stored.expires, ..self.tagged(value, self.target) }))
            }
            None => Err("its content fits both schema versions, or neither".to_string()),
        }
    }

    /// The document that clients see.
    pub(crate) fn serve(&self, stored: Tagged) -> Bytes {
        self.migrate(&stored).ok().flatten().unwrap_or(stored).value
    }

    /// The document in the version that has the path of a condition. If the path names a different field in each, that is the served one.
    pub(super) fn with_path(&self, stored: &Tagged, path: &str, stated: Stated) -> Result<Bytes, Error> {
        let stated = self.stated_side(stated)?;
        let Some(conversion) = &self.conversion else { return Ok(stored.value.clone()) };
        let side = match conversion.infer_path(path) {
            Inferred::Is(side) => side,
            Inferred::Ambiguous if stated == Some(self.target.other()) => {
                let served = self.number(self.target);
                let reason = format!(
                    "`{path}` names a different field in each version of the open migration; write the item in schema version {served}"
                );
                return Err(Error::invalid(ErrorCode::AmbiguousSchemaVersion, reason));
            }
            Inferred::Ambiguous => self.target,
            Inferred::Either => return Ok(self.serve(stored.clone())),
        };
        if self.side_of(conversion, stored).is_none_or(|own| own == side) {
            return Ok(stored.value.clone());
        }
        let converted = conversion.convert(&stored.value, side).map_err(|reason| self.inconvertible(side, &reason))?;
        Ok(converted.unwrap_or(stored.value.clone()))
    }

    /// The same document in the version that it is not stored in, if it differs there.
    pub(super) fn other_form(&self, stored: &Tagged) -> Option<Bytes> {
        let conversion = self.conversion.as_ref()?;
        conversion.convert(&stored.value, self.side_of(conversion, stored)?.other()).ok().flatten()
    }

    /// What to store for a whole document from a client.
    pub(super) fn write(&self, document: Bytes, stated: Stated) -> Result<Written, Error> {
        let side = match (self.stated_side(stated)?, &self.conversion) {
            (Some(side), _) => side,
            (None, None) => self.target,
            (None, Some(conversion)) => match conversion.infer(&document) {
                Inferred::Is(side) => side,
                Inferred::Either => self.target,
                Inferred::Ambiguous => return Err(self.ambiguous("document")),
            },
        };
        Ok(self.store(self.tagged(document, side)))
    }

    /// What to store for a patch or an increment.
    pub(super) fn modify(
        &self,
        current: Option<&Tagged>,
        modification: &Modification,
        stated: Stated,
    ) -> Result<Written, Rejection> {
        let apply = |document: Option<&[u8]>| modification.apply(document).map_err(Rejection::Inapplicable);
        let side = self.stated_side(stated).map_err(Rejection::Invalid)?;
        let Some(current) = current else { return self.write(apply(None)?, stated).map_err(Rejection::Invalid) };
        let in_place = || Ok(self.store(Tagged { value: apply(Some(&current.value))?, ..*current }));
        // The tag is kept even without an open migration, which this node may be about to learn of.
        let Some(conversion) = &self.conversion else { return in_place() };
        let Some(own) = self.side_of(conversion, current) else { return in_place() };
        let other = conversion.convert(&current.value, own.other()).map(|other| other.unwrap_or(current.value.clone()));
        match (side, other) {
            (Some(side), Ok(other)) if side != own => Ok(self.store(self.tagged(apply(Some(&other))?, side))),
            (Some(side), Err(reason)) if side != own => Err(Rejection::Invalid(self.inconvertible(side, &reason))),
            (Some(_), _) | (None, Err(_)) => in_place(),
            (None, Ok(other)) => {
                let (served, unserved) =
                    if own == self.target { (&current.value, &other) } else { (&other, &current.value) };
                let results = [served, unserved].map(|document| modification.apply(Some(document)));
                let value = self.choose_reading(conversion, results)?;
                Ok(Written { value: Some(self.tagged(value, self.target)), warnings: Vec::new() })
            }
        }
    }

    /// Chooses between the results of a modification in the served version and in the other one.
    fn choose_reading(
        &self,
        conversion: &Conversion,
        [served, unserved]: [Result<Bytes, DocumentError>; 2],
    ) -> Result<Bytes, Rejection> {
        // A reading counts only if its result is a proper document of its version.
        let first = served.as_ref().ok().filter(|result| conversion.convert(result, self.target.other()).is_ok());
        let converted = |result: &Bytes| Some(conversion.convert(result, self.target).ok()?.unwrap_or(result.clone()));
        let second = unserved.as_ref().ok().and_then(converted);
        match (first.cloned(), second, served) {
            (Some(first), Some(second), _) if are_same(&first, &second) => Ok(first),
            (.., Err(error)) if unserved.is_err() => Err(Rejection::Inapplicable(error)),
            _ if !conversion.is_self_describing() => Err(Rejection::Invalid(self.ambiguous("change"))),
            (Some(only), None, _) | (None, Some(only), _) => Ok(only),
            // They differ in the removal of a member that only one version has. The other reading ignored that.
            (Some(first), Some(second), _) if is_reduction(&first, &second) => Ok(first),
            (Some(first), Some(second), _) if is_reduction(&second, &first) => Ok(second),
            _ => Err(Rejection::Invalid(self.ambiguous("change"))),
        }
    }

    /// `None` if the content must decide, and does not.
    fn side_of(&self, conversion: &Conversion, stored: &Tagged) -> Option<Side> {
        match self.tag {
            Some(tag) => Some(if stored.migration == tag { Side::New } else { Side::Old }),
            None => match conversion.infer(&stored.value) {
                Inferred::Is(side) => Some(side),
                Inferred::Either => Some(self.target),
                Inferred::Ambiguous => None,
            },
        }
    }

    fn tagged(&self, value: Bytes, side: Side) -> Tagged {
        Tagged { migration: self.tag.filter(|_| side == Side::New).unwrap_or(0), ..Tagged::plain(value) }
    }

    /// Converts a document if that loses nothing, and otherwise keeps it with a warning.
    fn store(&self, document: Tagged) -> Written {
        match self.migrate(&document) {
            Ok(converted) => Written { value: converted.or(Some(document)), warnings: Vec::new() },
            Err(reason) => {
                let version = self.number(self.target);
                let warning = format!("the document was not converted to schema version {version}: {reason}");
                Written { value: Some(document), warnings: vec![warning] }
            }
        }
    }

    fn stated_side(&self, stated: Stated) -> Result<Option<Side>, Error> {
        let Stated::Version(number) = stated else { return Ok(None) };
        let other = self.conversion.as_ref().map(|_| self.target.other());
        let side = [Some(self.target), other].into_iter().flatten().find(|side| self.number(*side) == number);
        side.map(Some).ok_or_else(|| {
            let accepted = match other {
                Some(_) => format!("versions {} and {}", self.numbers.0, self.numbers.1),
                None => format!("only version {}", self.number(self.target)),
            };
            Error::invalid(
                ErrorCode::SchemaVersionMismatch,
                format!("invalid schema version {number}: the keyspace accepts {accepted}"),
            )
        })
    }

    fn inconvertible(&self, wanted: Side, reason: &str) -> Error {
        let has = self.number(wanted.other());
        let wanted = self.number(wanted);
        let reason = format!("the document has schema version {has} and cannot be converted to {wanted}: {reason}");
        Error::invalid(ErrorCode::SchemaVersionMismatch, reason)
    }

    fn ambiguous(&self, what: &str) -> Error {
        let (old, new) = self.numbers;
        let reason = format!("the {what} is ambiguous during the open migration; state schema version {old} or {new}");
        Error::invalid(ErrorCode::AmbiguousSchemaVersion, reason)
    }
}

/// Whether `smaller` is `larger` without some of its members.
fn is_reduction(smaller: &[u8], larger: &[u8]) -> bool {
    fn is_within(smaller: &serde_json::Value, larger: &serde_json::Value) -> bool {
        let Some((smaller, larger)) = smaller.as_object().zip(larger.as_object()) else { return smaller == larger };
        smaller.iter().all(|(name, value)| larger.get(name).is_some_and(|other| is_within(value, other)))
    }
    let parse = |document| serde_json::from_slice::<serde_json::Value>(document).ok();
    parse(smaller).zip(parse(larger)).is_some_and(|(smaller, larger)| is_within(&smaller, &larger))
}

#[cfg(test)]
#[path = "versions_tests.rs"]
mod tests;
