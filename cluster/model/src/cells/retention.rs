//! The retention of a wide keyspace over time. When a family's limits are raised, the former limits still apply to the cells that were
//! written before, so that no expired cell returns.
//!
//! ```text
//!   versions=1 ─▶ versions=5 at 13:12       13:20  13:15 │ 13:10  13:05  13:00
//!                                           kept   kept  │ kept   expired under the former limit
//! ```
//!
//! The former limit counts only cells from before the change. If a client replaces or deletes such a cell before the expired ones
//! are reclaimed, the next one takes its place: the alternative would let a new write displace a cell that the new limit keeps.

use serde::{Deserialize, Serialize};

use super::key::Scopes;
use super::layout::{Family, Layout, VERSIONS_MAX};
use crate::versioning::Stamp;

/// The most former limits that are remembered for a family. Cells that expired under earlier ones have long been reclaimed.
const FORMER_MAX: usize = 8;

/// The base of the current limit's count in a paging token.
const BASE: u32 = VERSIONS_MAX + 1;

/// The limits that a family had until they were raised.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Former {
    pub family: String,
    pub until_micros: u64,
    #[serde(flatten)]
    pub limits: Family,
}

impl Former {
    /// The limits that a change raises or removes; `None` if there are none.
    pub fn of_change(family: &str, before: Family, after: Family, at_micros: u64) -> Option<Self> {
        let limits = Family {
            versions: before.versions.filter(|before| after.versions.is_none_or(|after| after > *before)),
            age_micros: before.age_micros.filter(|before| after.age_micros.is_none_or(|after| after > *before)),
        };
        (limits != Family::default()).then(|| Self { family: family.to_string(), until_micros: at_micros, limits })
    }

    /// Appends this to a history, and forgets the family's oldest limits if there are too many for a paging token.
    pub fn add_to(self, history: &mut Vec<Self>) {
        let family = self.family.clone();
        history.push(self);
        loop {
            let mut own = history.iter().filter(|former| former.family == family);
            let is_short = own.clone().count() <= FORMER_MAX;
            if is_short && own.try_fold(BASE, |product, former| product.checked_mul(former.base())).is_some() {
                return;
            }
            let Some(oldest) = history.iter().position(|former| former.family == family) else { return };
            history.remove(oldest);
        }
    }

    /// The number of values that its count can have.
    fn base(&self) -> u32 {
        self.limits.versions.map_or(1, |versions| versions.saturating_add(1))
    }
}

/// The layout of a wide keyspace with the former limits of its families, oldest first.
#[derive(Debug, Clone, Default)]
pub struct Retention {
    pub layout: Layout,
    pub history: Vec<Former>,
}

/// What the former limits decide for a cell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Kept,
    TooOld,
    /// Displaced by newer cells, the earliest of which has this stamp, if it is known.
    Displaced(Option<Stamp>),
}

/// For each former limit of a family, the cells of one column that it has counted, and the earliest of their stamps.
#[derive(Debug, Default)]
pub(super) struct Counts([(u32, Option<Stamp>); FORMER_MAX]);

impl Retention {
    fn of<'r>(&'r self, family: &'r str) -> impl Iterator<Item = &'r Former> {
        self.history.iter().filter(move |former| former.family == family).take(FORMER_MAX)
    }

    /// Whether the key's family has or had a version limit, so that newer cells affect the visibility of older ones.
    pub fn counts(&self, key: &[u8]) -> bool {
        let family = Scopes::of(key).family_name(key);
        self.layout.family(family).versions.is_some() || self.had_version_limit(family)
    }

    fn had_version_limit(&self, family: &str) -> bool {
        self.of(family).any(|former| former.limits.versions.is_some())
    }

    /// Applies the former limits to the next cell of a column, newest first.
    pub(super) fn judge(&self, family: &str, (timestamp, stamp): (u64, Stamp), counts: &mut Counts) -> Verdict {
        for (Former { until_micros, limits, .. }, (count, earliest)) in self.of(family).zip(&mut counts.0) {
            if stamp.wall_micros() >= *until_micros {
                continue;
            }
            if limits.age_micros.is_some_and(|age| timestamp.saturating_add(age) <= *until_micros) {
                return Verdict::TooOld;
            }
            match limits.versions {
                Some(versions) if *count >= versions => return Verdict::Displaced(*earliest),
                Some(_) => (*count, *earliest) = (*count + 1, Some(earliest.map_or(stamp, |other| other.min(stamp)))),
                None => {}
            }
        }
        Verdict::Kept
    }

    /// Packs the counts of a column into the one number that a paging token has for them. The current count is the lowest digit.
    pub(super) fn pack(&self, family: &str, newer: u32, counts: &Counts) -> u32 {
        if !self.had_version_limit(family) {
            return newer;
        }
        let digits = self.of(family).zip(&counts.0);
        let add = |(packed, unit): (u32, u32), (former, (count, _)): (&Former, &(u32, _))| {
            (packed.saturating_add(unit.saturating_mul(*count)), unit.saturating_mul(former.base()))
        };
        digits.fold((newer.min(VERSIONS_MAX), BASE), add).0
    }

    /// The inverse of [`Retention::pack`].
    pub(super) fn unpack(&self, family: &str, packed: u32) -> (u32, Counts) {
        let (mut counts, mut rest) = (Counts::default(), packed / BASE);
        if !self.had_version_limit(family) {
            return (packed, counts);
        }
        for (former, (count, _)) in self.of(family).zip(&mut counts.0) {
            (*count, rest) = (rest % former.base(), rest / former.base());
        }
        (packed % BASE, counts)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use bytes::Bytes;
    use proptest::prelude::*;
    use stormglass_world::NodeId;

    use super::*;
    use crate::cells::{Address, Picked, Picker, Reclaimer, Resume, Selection};

    const SECOND: u64 = 1_000_000;

    #[derive(Debug, Clone)]
    enum Event {
        /// Writes a cell this many seconds in the past.
        Write(u64),
        Alter(Option<u32>, Option<u64>),
    }

    fn events() -> impl Strategy<Value = Vec<Event>> {
        let alter = (prop::option::of(1..5u32), prop::option::of(1..12u64));
        let event =
            prop_oneof![4 => (0..10u64).prop_map(Event::Write), 1 => alter.prop_map(|(v, a)| Event::Alter(v, a))];
        prop::collection::vec(event, 0..20)
    }

    fn key(timestamp: u64) -> Bytes {
        Address { row: "r".into(), family: "f".to_string(), qualifier: "q".into(), timestamp }.key()
    }

    /// Reads the cells, each on a page of its own.
    fn read(retention: &Retention, cells: &[(u64, Stamp)], now: u64) -> Vec<u64> {
        let (mut selection, mut taken) = (Selection::default(), Vec::new());
        for (timestamp, stamp) in cells {
            let mut picker = Picker::new(&selection, retention, now, false);
            taken.extend((picker.pick(&key(*timestamp), *stamp, false) == Picked::Taken).then_some(*timestamp));
            let key = key(timestamp - 1);
            let (newer, taken) = picker.counted_before(&key);
            selection = selection.after(Resume { key, newer, taken });
        }
        taken
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..Default::default() })]

        /// The model erases a cell as soon as it expires. Limits are only raised: a lowered one hides cells whenever they were written.
        #[test]
        fn a_cell_that_has_expired_never_returns(events in events()) {
            let mut family = Family { versions: Some(1), age_micros: Some(3 * SECOND) };
            let (mut history, mut stored, mut model, mut now) = (Vec::new(), Vec::new(), Vec::new(), 100 * SECOND);
            let expire = |model: &mut Vec<u64>, family: Family, now: u64| {
                model.sort_by(|one, other| other.cmp(one));
                model.retain(|timestamp| family.age_micros.is_none_or(|age| timestamp + age > now));
                model.truncate(family.versions.map_or(usize::MAX, |versions| versions as usize));
            };
            for (number, event) in (0..).zip(events) {
                now += SECOND;
                expire(&mut model, family, now);
                match event {
                    Event::Write(ago) => {
                        let timestamp = now - ago * SECOND - 2 * number;
                        stored.push((timestamp, Stamp { time: Stamp::time_of_wall(now), node: NodeId(1) }));
                        model.push(timestamp);
                    }
                    Event::Alter(versions, age) => {
                        let after = Family {
                            versions: family.versions.zip(versions).map(|(before, after)| before.max(after)),
                            age_micros: family.age_micros.zip(age).map(|(before, after)| before.max(after * SECOND)),
                        };
                        Former::of_change("f", family, after, now).into_iter().for_each(|former| former.add_to(&mut history));
                        family = after;
                    }
                }
            }
            expire(&mut model, family, now);
            stored.sort_by(|one, other| other.cmp(one));
            let layout = Layout { families: [("f".to_string(), family)].into(), splits: Vec::new() };
            let retention = Retention { layout, history };
            prop_assert_eq!(&read(&retention, &stored, now), &model);

            // Once every replica has all writes, only the cells within the grace period of the age limit remain hidden.
            let mut reclaimer = Reclaimer::new(Arc::new(retention.clone()), now, (u64::MAX, u64::MAX));
            stored.iter().for_each(|(timestamp, stamp)| reclaimer.see(&key(*timestamp), *timestamp, *stamp, false));
            let gone: Vec<u64> = reclaimer.take_gone().into_iter().map(|(_, timestamp)| timestamp).collect();
            stored.retain(|(timestamp, _)| !gone.contains(timestamp));
            prop_assert_eq!(&read(&retention, &stored, now), &model);
            prop_assert_eq!(&read(&Retention { history: Vec::new(), ..retention }, &stored, now), &model);
        }
    }

    #[test]
    fn a_history_always_fits_a_paging_token() {
        let former = |family: &str, versions| Former {
            family: family.to_string(),
            until_micros: 1,
            limits: Family { versions: Some(versions), age_micros: None },
        };
        let mut history = vec![former("g", 1)];
        [1, 9_000, 9_999].into_iter().for_each(|versions| former("f", versions).add_to(&mut history));
        assert_eq!(history, [former("g", 1), former("f", 9_999)]);
        (0..20).for_each(|_| former("g", 1).add_to(&mut history));
        assert_eq!(history.len(), 1 + FORMER_MAX);
    }
}
