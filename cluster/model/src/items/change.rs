//! A write in the form that is sent to the proposer of its item: the JSON of its draft, and of the keys of the table's indexes.
//!
//! Nodes of different builds exchange it, so the names of the fields and variants within a [`Draft`] must not change.
//! The endpoint decides by itself on a write that exceeds the limits here.

use std::io;

use bytes::Bytes;

use super::draft::Draft;
use super::keys::KeySchema;
use super::value;

/// Enough for the largest item.
const BYTES_MAX: usize = 1 << 20;
/// Limits the operators and operands, each of which may look at the whole item. The parser of JSON limits their nesting.
const OBJECTS_MAX: usize = 4_096;

/// See the module.
#[derive(Debug)]
pub struct Change {
    draft: Draft,
    indexes: Vec<(String, KeySchema)>,
}

/// What a change makes of an item.
#[derive(Debug, PartialEq, Eq)]
pub enum Decision {
    /// `None` deletes it.
    Write(Option<Bytes>),
    Keep,
    /// Its condition does not hold, or its update does not apply. The endpoint finds the reason from the item.
    Fail,
}

/// Stops an expression that uses a large value hundreds of times.
struct Limited(Vec<u8>);

impl io::Write for Limited {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.len() + bytes.len() > BYTES_MAX {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// `None` if a proposer would refuse it.
pub fn encode(draft: &Draft, indexes: &[(String, KeySchema)]) -> Option<Bytes> {
    let mut encoded = Limited(Vec::with_capacity(512));
    serde_json::to_writer(&mut encoded, &(draft, indexes)).ok()?;
    Change::decode(&encoded.0).map(|_| encoded.0.into())
}

impl Change {
    /// `None` if it is malformed, or exceeds a limit.
    pub fn decode(encoded: &[u8]) -> Option<Self> {
        if encoded.len() > BYTES_MAX || memchr::memchr_iter(b'{', encoded).count() > OBJECTS_MAX {
            return None;
        }
        let (draft, indexes): (Draft, _) = serde_json::from_slice(encoded).ok()?;
        draft.update.check_disjoint().and_then(|()| draft.check_size()).ok()?;
        Some(Self { draft, indexes })
    }

    pub fn decide(&self, stored: Option<&[u8]>) -> Decision {
        match self.draft.decide(stored, &self.indexes) {
            Ok(images) if images.old == images.new => Decision::Keep,
            Ok(images) => Decision::Write(images.new.as_ref().map(value::encode)),
            Err(_) => Decision::Fail,
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test that fails to unwrap has failed")]

    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};
    use serde_json::json;

    use super::*;
    use crate::items::draft::Verb;
    use crate::items::request::Members;
    use crate::items::value::Dialect;

    /// The encoding of [`count_up`], which every later build must read.
    const COUNT_UP: &str = r#"[{"verb":"Update","given":{"id":"AFMBYQ"},"update":{"actions":[[{"attribute":"n","steps":[]},{"Add":"AE4DgYIL"}]],"is_legacy":false},"condition":{"Any":[{"Exists":[{"attribute":"n","steps":[]},false]},{"Compare":[{"Path":{"attribute":"n","steps":[]}},"AtMost",{"Value":"AE4DgYIL"}]}]},"returns_old_on_failure":false,"is_insert":false},[]]"#;

    fn draft(condition: &str) -> Draft {
        let request = json!({
            "Key": { "id": { "S": "a" } }, "UpdateExpression": "ADD n :one", "ConditionExpression": condition,
            "ExpressionAttributeValues": { ":one": { "N": "1" } },
        });
        Draft::read(Verb::Update, Members::of(&request).unwrap(), Dialect::Single).unwrap()
    }

    fn count_up() -> Draft {
        draft("attribute_not_exists(n) OR n <= :one")
    }

    #[test]
    fn a_proposer_decides_as_the_endpoint_would() {
        assert_eq!(encode(&count_up(), &[]).unwrap(), COUNT_UP);
        let change = Change::decode(COUNT_UP.as_bytes()).unwrap();
        let mut stored = None;
        for _ in 0..2 {
            let new = count_up().decide(stored.as_deref(), &[]).unwrap().new.as_ref().map(value::encode);
            assert_eq!(change.decide(stored.as_deref()), Decision::Write(new.clone()));
            stored = new;
        }
        assert_eq!(change.decide(stored.as_deref()), Decision::Fail);
    }

    #[test]
    fn a_change_beyond_the_limits_is_not_encoded() {
        assert_eq!(encode(&draft(&format!("{}n = :one{}", "NOT (".repeat(140), ")".repeat(140))), &[]), None);
        let action = r#"[{"attribute":"n","steps":[]},{"Add":"AE4DgYIL"}]"#;
        assert!(Change::decode(COUNT_UP.replace(action, &[action, action].join(",")).as_bytes()).is_none());
    }

    proptest! {
        #![proptest_config(Config { cases: 2_000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

        #[test]
        fn a_damaged_change_is_refused_or_decided(place in 0..COUNT_UP.len(), byte in 0x20_u8..0x7f) {
            let mut damaged = COUNT_UP.as_bytes().to_vec();
            damaged[place] = byte;
            if let Some(Decision::Write(Some(item))) = Change::decode(&damaged).map(|change| change.decide(None)) {
                prop_assert!(value::decode(&item).is_ok());
            }
        }
    }
}
