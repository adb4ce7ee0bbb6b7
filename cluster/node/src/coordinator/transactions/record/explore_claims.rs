//! Explores every order in which two documents take and give up one value of a unique index, beside its build and its sweep.
//!
//! ```text
//!   once the index is built, at most one document has the value
//! ```
//!
//! Transactions are atomic here; `explore.rs` shows that they are. The look at a claim's owner is no part of one.
//! Each rule is also left out in turn, which must yield a counterexample.

use stormglass_world::search::check_states;

/// The writes of the claim.
const VERSIONS_MAX: u8 = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Rule {
    /// A transaction has an intent on the claim while it looks at the owner.
    TakerHoldsClaim,
    /// A claim is free only if its owner lacks the value.
    TakerChecksOwner,
    /// That includes an owner that the transaction has read before the index existed.
    TakerChecksReadOwner,
    BuildChecksOwner,
    SweepChecksOwner,
    /// A transaction writes the claim even if that names its document already.
    TakerRewritesClaim,
    /// The build and the sweep write the claim only if it is as they have read it.
    BuildIsConditional,
    SweepIsConditional,
    /// A pass that finds a duplicate does not finish the build.
    DuplicateBlocksBuild,
}

/// Its owner and its version.
type Claim = (Option<usize>, u8);

/// Where an actor is between reading the claim and writing it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    #[default]
    Idle,
    Read(Claim),
    Free(Claim),
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    has_value: [bool; 2],
    claim: Claim,
    takers: [Step; 2],
    /// Whether the transaction of document 1 has had an intent on document 0, without a write, since before the index.
    reads_other: bool,
    /// The document that the build is at; 2 once the index is built, and the sweep has begun.
    built: usize,
    worker: Step,
}

struct Model(Option<Rule>);

impl Model {
    fn keeps(&self, rule: Rule) -> bool {
        self.0 != Some(rule)
    }

    fn is_held(&self, state: &State) -> bool {
        state.takers != [Step::Idle; 2] && self.keeps(Rule::TakerHoldsClaim)
    }

    fn is_taken(&self, state: &State, (owner, _): Claim, rule: Rule) -> bool {
        owner.is_some_and(|owner| state.has_value[owner]) && self.keeps(rule)
    }

    fn write(&self, mut state: State, own: usize) -> Option<State> {
        match std::mem::take(&mut state.takers[own]) {
            Step::Idle if own == 0 && state.reads_other => return None,
            Step::Idle if state.has_value[own] => state.has_value[own] = false,
            Step::Idle if self.is_held(&state) => return None,
            Step::Idle => state.takers[own] = Step::Read(state.claim),
            Step::Read(claim) if state.reads_other && !self.keeps(Rule::TakerChecksReadOwner) => {
                state.takers[own] = Step::Free(claim)
            }
            Step::Read(claim) if self.is_taken(&state, claim, Rule::TakerChecksOwner) => state.reads_other = false,
            Step::Read(claim) => state.takers[own] = Step::Free(claim),
            Step::Free(claim) => {
                state.has_value[own] = true;
                state.reads_other = false;
                if claim.0 != Some(own) || self.keeps(Rule::TakerRewritesClaim) {
                    state.claim = (Some(own), state.claim.1 + 1);
                }
            }
        }
        Some(state)
    }

    fn build(&self, mut state: State) -> Option<State> {
        let own = state.built;
        match std::mem::take(&mut state.worker) {
            Step::Idle if state.has_value[own] => state.worker = Step::Read(state.claim),
            Step::Idle => state.built += 1,
            Step::Read((owner, _)) if owner == Some(own) => state.built += 1,
            Step::Read(claim) if self.is_taken(&state, claim, Rule::BuildChecksOwner) => {
                let is_blocked = state.has_value[own] && self.keeps(Rule::DuplicateBlocksBuild);
                state.built = if is_blocked { 0 } else { own + 1 };
            }
            Step::Read(claim) => state.worker = Step::Free(claim),
            Step::Free(_) if self.is_held(&state) => return None,
            Step::Free(claim) if claim != state.claim && self.keeps(Rule::BuildIsConditional) => {}
            Step::Free(_) => (state.claim, state.built) = ((Some(own), state.claim.1 + 1), own + 1),
        }
        Some(state)
    }

    fn sweep(&self, mut state: State) -> Option<State> {
        match std::mem::take(&mut state.worker) {
            Step::Idle => state.worker = Step::Read(state.claim),
            Step::Read(claim) if claim.0.is_none() || self.is_taken(&state, claim, Rule::SweepChecksOwner) => {}
            Step::Read(claim) => state.worker = Step::Free(claim),
            Step::Free(_) if self.is_held(&state) => return None,
            Step::Free(claim) if claim != state.claim && self.keeps(Rule::SweepIsConditional) => {}
            Step::Free(_) => state.claim = (None, state.claim.1 + 1),
        }
        Some(state)
    }

    fn explore(&self) -> Result<usize, Box<State>> {
        let successors = |state: &State| {
            let worker = if state.built < 2 { self.build(*state) } else { self.sweep(*state) };
            let all = [self.write(*state, 0), self.write(*state, 1), worker].into_iter().flatten();
            all.filter(|next| next.claim.1 <= VERSIONS_MAX).collect()
        };
        let is_safe = |state: &State| state.built < 2 || state.has_value != [true; 2];
        check_states(State { has_value: [true, false], reads_other: true, ..State::default() }, successors, is_safe)?;
        // Both had the value before the index, and either may give it up.
        check_states(State { has_value: [true; 2], ..State::default() }, successors, is_safe)
    }
}

#[test]
fn a_built_index_has_no_duplicate_in_any_order_of_events() {
    let states = Model(None).explore().unwrap_or_else(|state| panic!("{state:#?}"));
    assert!(states > 500, "only {states} states");
}

#[test]
fn each_rule_is_needed() {
    use Rule::*;
    let rules = [
        TakerHoldsClaim,
        TakerChecksOwner,
        TakerChecksReadOwner,
        BuildChecksOwner,
        SweepChecksOwner,
        TakerRewritesClaim,
        BuildIsConditional,
        SweepIsConditional,
        DuplicateBlocksBuild,
    ];
    assert_eq!(Vec::from_iter(rules.into_iter().filter(|rule| Model(Some(*rule)).explore().is_ok())), []);
}
