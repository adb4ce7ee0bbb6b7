//! `storm replica-sets`: model-checks the replica set rules, then finds a counterexample with each rule removed.
//! The progress bar counts states, because the total is not known in advance.

use std::process::ExitCode;
use std::time::Instant;

use clap::Args;
use serde_json::json;
use stormglass_tools::replica_sets::{Rule, Scope, explore, handover};

use crate::{print, print_text, progress};

#[derive(Debug, Args)]
#[command(
    after_help = "A replica set is a few disks that hold the same rows. The model replaces some of them while clients read and write, \
    disks are lost and messages are delayed, in every possible order. No read may return less than its consistency level \
    guarantees. Each rule is then removed in turn, and a counterexample must show why it is needed.\n\n\
    Exit codes: 0 all guarantees hold and every rule is needed; 1 a guarantee is violated, or a rule is unnecessary.\n\n\
    Example:\n  \
    storm replica-sets --brief"
)]
pub(crate) struct ReplicaSets {
    /// Omit the counterexamples.
    #[arg(long)]
    brief: bool,
}

pub(crate) fn replica_sets(arguments: &ReplicaSets, json: bool) -> ExitCode {
    let (mut scopes, mut rules, mut is_good) = (Vec::new(), Vec::new(), true);
    let explored = |scope: &Scope, without, what: String| {
        let bar = progress::bar(json, None, "{spinner} {pos} states, {elapsed}, {msg}").with_message(what);
        let started = Instant::now();
        let explored = explore(scope, without, &mut |states| bar.set_position(states));
        bar.finish_and_clear();
        (explored, started.elapsed().as_secs_f64())
    };
    let at_quorum =
        Scope::ALL.iter().map(|scope| (scope.name.to_string(), explored(scope, None, scope.name.to_string())));
    let at_any_level = handover::SCOPES.iter().map(|scope| {
        let started = Instant::now();
        (scope.to_string(), (handover::explore(scope, None), started.elapsed().as_secs_f64()))
    });
    for (name, (explored, seconds)) in at_quorum.chain(at_any_level) {
        is_good &= explored.is_ok();
        match explored {
            Ok(explored) => {
                scopes.push(json!({ "scope": name, "states": explored.states, "steps": explored.steps }));
                print_text(json, &format!("holds   {name}: {} states, {seconds:.1} s", explored.states));
            }
            Err(story) => {
                scopes.push(json!({ "scope": name, "broken": story }));
                print_text(json, &format!("BROKEN  {name}\n{story}"));
            }
        }
    }
    let at_quorum = Rule::ALL.into_iter().map(|rule| {
        let scope = if rule == Rule::FilledInOneEpoch { Scope::TURNED_TWICE } else { Scope::REPLACED };
        (rule.to_string(), explored(&scope, Some(rule), format!("without: {rule}")).0.err())
    });
    let at_any_level = handover::RULES.iter().map(|rule| (rule.to_string(), handover::counterexample(*rule)));
    for (rule, story) in at_quorum.chain(at_any_level) {
        is_good &= story.is_some();
        rules.push(json!({ "rule": rule, "without_it": story }));
        if !json {
            match story {
                Some(story) if !arguments.brief => print(&format!("\nneeded  {rule}; without it:\n{story}")),
                Some(_) => print(&format!("needed  {rule}")),
                None => print(&format!("UNNEEDED  {rule}")),
            }
        }
    }
    if json {
        print(&json!({ "scopes": scopes, "rules": rules }).to_string());
    }
    ExitCode::from(u8::from(!is_good))
}
