//! The reference for one key: the states that it may have, given the replies so far.
//!
//! A key has several states while its TTL may or may not have passed. After a write with an unknown outcome it keeps the states with
//! and without that write for good, and gets no further writes, because the lost one could still overwrite them.

use serde_json::Value;

use super::session::Interval;
use super::structure::{Record, Structure};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Content {
    Record(Record),
    /// A document that the migration must leave as it is.
    Blocked(Value),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) content: Content,
    /// When it expires, if it has a TTL.
    pub(super) expires: Option<Interval>,
}

/// `None` if the key has no value.
pub(super) type State = Option<Entry>;

/// What a read returned for a key: the document and its expiry time.
pub(super) type ReadResult = Option<(Value, Option<u64>)>;

impl Entry {
    pub(super) fn record(&self) -> Option<&Record> {
        match &self.content {
            Content::Record(record) => Some(record),
            Content::Blocked(_) => None,
        }
    }

    pub(super) fn document(&self, served: &Structure) -> Value {
        match &self.content {
            Content::Record(record) => served.render(record),
            Content::Blocked(document) => document.clone(),
        }
    }

    fn is(&self, (document, expires): &(Value, Option<u64>), served: &Structure) -> bool {
        let is_on_time = match (self.expires, expires) {
            (Some(Interval { from, until }), Some(expires)) => (from..=until).contains(expires),
            (expected, reported) => expected.is_none() && reported.is_none(),
        };
        is_on_time && self.document(served) == *document
    }
}

#[derive(Debug, Clone)]
pub(super) struct Key {
    states: Vec<State>,
    /// Whether a write had an unknown outcome.
    pub(super) is_frozen: bool,
}

impl Default for Key {
    fn default() -> Self {
        Self { states: vec![None], is_frozen: false }
    }
}

impl Key {
    /// The states that a request may find at some time of `during`.
    pub(super) fn states(&self, during: Interval) -> Vec<State> {
        let mut states = Vec::new();
        for state in &self.states {
            let expires = state.as_ref().and_then(|entry| entry.expires);
            states.extend(expires.is_none_or(|expires| during.from < expires.until).then(|| state.clone()));
            states.extend(expires.is_some_and(|expires| during.until >= expires.from).then_some(None));
        }
        states.dedup();
        states
    }

    pub(super) fn is_blocked(&self) -> bool {
        self.states.iter().flatten().any(|entry| entry.record().is_none())
    }

    /// Keeps the states that `next` gives for those which explain a reply. Fails if none does.
    pub(super) fn advance(&mut self, during: Interval, next: impl Fn(State) -> Option<State>) -> Result<(), String> {
        let before = self.states(during);
        let mut after: Vec<State> = before.iter().cloned().filter_map(next).collect();
        after.dedup();
        if after.is_empty() {
            return Err(format!("contradicts the possible states {before:?} at {during:?}"));
        }
        self.states = after;
        Ok(())
    }

    /// Adds the states after a write that may be applied at any time from `from` on.
    pub(super) fn freeze(&mut self, from: u64, next: impl Fn(State) -> State) {
        self.states.extend(self.states(Interval { from, until: u64::MAX }).into_iter().map(next));
        self.is_frozen = true;
    }

    /// Compares a read. In a linearizable keyspace it `decides`: a value that was seen to have expired never returns.
    pub(super) fn read(
        &mut self,
        seen: &ReadResult,
        during: Interval,
        served: &Structure,
        decides: bool,
    ) -> Result<(), String> {
        let explains = |state: &State| match (state, seen) {
            (Some(entry), Some(seen)) => entry.is(seen, served),
            (state, seen) => state.is_none() && seen.is_none(),
        };
        let before = self.states(during);
        if !before.iter().any(explains) {
            let show = |state: &State| state.as_ref().map(|entry| (entry.document(served).to_string(), entry.expires));
            let (seen, expected) =
                (seen.as_ref().map(|(document, expires)| (document.to_string(), expires)), before.iter().map(show));
            return Err(format!("returned {seen:?} at {during:?}; expected one of {:?}", Vec::from_iter(expected)));
        }
        if decides && !self.is_frozen {
            self.states = before.into_iter().filter(explains).collect();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use engine::world::Rng;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_value_must_live_until_its_expiry_must_not_outlive_it_and_must_not_return() {
        let (served, mut key) = (Structure::draw(&mut Rng::from_seed(1)), Key::default());
        let at = |time| Interval { from: time, until: time };
        let entry = Entry { content: Content::Blocked(json!(1)), expires: Some(Interval { from: 10, until: 20 }) };
        key.advance(at(0), |_| Some(Some(entry.clone()))).unwrap();
        let mut allows = |seen: ReadResult, time, decides| key.read(&seen, at(time), &served, decides).is_ok();
        let value = |number, expires| Some((json!(number), expires));
        assert!(allows(value(1, Some(12)), 15, false) && allows(None, 15, false));
        assert!(!allows(None, 9, false) && !allows(value(1, Some(12)), 20, false));
        assert!(!allows(value(2, Some(12)), 5, false) && !allows(value(1, None), 5, false));
        assert!(allows(None, 12, true) && !allows(value(1, Some(12)), 13, true));
    }
}
