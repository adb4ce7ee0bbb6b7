//! The smallest scopes in full; the others are explored by `storm replica-sets`.

use sim::replica_sets::{Rule, Scope, explore, handover};

#[test]
fn no_promise_is_broken_while_a_disk_is_replaced() {
    for scope in [Scope::REPLACED, Scope::ALL[1]] {
        let explored = explore(&scope, None, &mut |_| {}).unwrap_or_else(|story| panic!("{}:\n{story}", scope.name));
        assert!(explored.states > 1_000 && explored.steps > explored.states, "{explored:?}");
    }
}

#[test]
fn removing_any_rule_violates_a_guarantee() {
    for rule in Rule::ALL.into_iter().filter(|rule| *rule != Rule::FilledInOneEpoch) {
        let story = explore(&Scope::REPLACED, Some(rule), &mut |_| {}).expect_err(&rule.to_string());
        assert!(story.contains("the client receives: nothing"), "{rule}:\n{story}");
    }
}

#[test]
#[ignore = "slow"]
fn hand_over_keeps_every_write() {
    for scope in handover::SCOPES {
        handover::explore(scope, None).unwrap_or_else(|steps| panic!("{scope}:\n{steps}"));
    }
}

/// Later rules need larger scopes to fail, so only `.ci/night`, which sets `THOROUGH`, tries them all.
#[test]
fn hand_over_needs_each_of_its_rules() {
    let count = if std::env::var_os("THOROUGH").is_some() { handover::RULES.len() } else { 3 };
    for rule in &handover::RULES[..count] {
        assert!(handover::counterexample(*rule).is_some(), "{rule}");
    }
}
