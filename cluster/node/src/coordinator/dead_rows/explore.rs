//! Explores every order of writes, reads and skipping scans for one key on three replicas.
//!
//! Versions alternate: the even ones are tombstones. No read or scan may show a version older than one that was acknowledged or shown
//! before, so an absent key must have a tombstone that is at least as new, on a majority.

use stormglass_world::search::check_states;

const VERSIONS: u8 = 4;
const QUORUMS: [[usize; 2]; 3] = [[0, 1], [0, 2], [1, 2]];

/// What a quorum must report for the coordinator to skip the key.
#[derive(Clone, Copy)]
enum Rule {
    SameDigest,
    SameDigestOnOne,
    NoLiveRow,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    held: [u8; 3],
    issued: u8,
    /// The tombstone in the coordinator's run.
    run: Option<u8>,
    /// The newest version that a client knows of.
    shown: u8,
    is_stale: bool,
}

impl State {
    fn show(self, version: u8) -> Self {
        Self { shown: self.shown.max(version), is_stale: version < self.shown, ..self }
    }

    fn successors(self, rule: Rule) -> Vec<Self> {
        let mut all = vec![Self { issued: (self.issued + 1).min(VERSIONS), ..self }];
        for (replica, version) in (0..3).flat_map(|replica| (1..=self.issued).map(move |version| (replica, version))) {
            let mut next = self;
            next.held[replica] = version.max(self.held[replica]);
            all.push(next);
        }
        for quorum in QUORUMS {
            let [one, other] = quorum.map(|replica| self.held[replica]);
            // Otherwise a read writes the newer version back first, which is one of the steps above.
            if one == other {
                all.push(Self { run: if one % 2 == 0 { Some(one) } else { self.run }, ..self.show(one) });
            }
            let Some(run) = self.run else { continue };
            match rule {
                Rule::SameDigest if one == run && other == run => all.push(self.show(run)),
                Rule::SameDigestOnOne if one == run => all.push(self.show(run)),
                Rule::NoLiveRow if one % 2 == 0 && other % 2 == 0 => all.push(self.show(one.max(other))),
                _ => {}
            }
        }
        all
    }
}

fn is_safe(rule: Rule) -> bool {
    let mut has_longest_run = false;
    let is_fresh = |state: &State| {
        has_longest_run |= state.run == Some(VERSIONS);
        !state.is_stale
    };
    let is_safe = check_states(State::default(), |state| state.successors(rule), is_fresh).is_ok();
    assert!(has_longest_run || !is_safe);
    is_safe
}

#[test]
fn only_equal_digests_from_a_whole_quorum_may_be_skipped() {
    assert_eq!([Rule::SameDigest, Rule::SameDigestOnOne, Rule::NoLiveRow].map(is_safe), [true, false, false]);
}
