//! Computes the verdict from the scenario's expectations and the checks that apply to every run.
//!
//! ```text
//!   scenario expectations           passed │ failed │ vacuous: nothing examined │ undecided: search limit reached
//!   invariants                      no node violated one of its own (`engine::world::invariant`); shown only if one did
//!   no phantom values               no read returns a value that was never written
//!   durability                      no acknowledged write is lost without a known cause (`ledger`)
//!   files are sound                 `stormglass verify` passes on every node whose data no fault damaged
//!   refused only if need be         no operation fails while enough replicas can still answer in time
//!   comes to rest                   after healing, every node serves, every key is readable at `all`, and replicas converge;
//!                                   a node with damaged data may return errors
//!   errors have a reason            in a generated run, no request fails without one (`judge`)
//!   calm phase                      in a generated run, every request and worker works after the faults (`calm`)
//!   answers to operators            monitoring output was correct (`monitoring`), if it was queried
//!   disaster recovery               no unannounced loss in the disasters after the workload (`disasters`), if there are any
//!   backup                          a restored cluster has the expected data (`backups`), if a backup was taken
//!   fault budget                    the guarantees that remain after the damage hold (`budget`)
//!   metadata agrees                 one leader per term and one state per log index, if there is a metadata group
//!   cluster version                 every upgrade was completed (`upgrades`), if the scenario names a version
//!   enough happened                 every declared fault had hits, and every operation kind had enough successes
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use reports::facts::{AnomalyFact, ExpectationFact, Held, Verdict};
use stormglass_harness::campaign::INVARIANT;

use super::checks::{self, Context, anomaly_fact, requests};
use super::setup::DATA;
use super::{Observed, Refusal, backups, budget, ledger, monitoring, upgrades, workloads};
use crate::check::carts::Carts as SetFindings;
use crate::check::convergence::FinalRead;
use crate::check::ledger::Balance;
use crate::check::linearizable::DEFAULT_STEPS_PER_KEY;
use crate::check::lost_writes::FinalValues;
use crate::check::soundness::NodeAtRest;
use crate::check::{
    Anomaly, AnomalyKind, Findings, Index, convergence, linearizable, lost_writes, refusals, removals, replaced,
    resurrection, sessions, soundness, stale_reads,
};
use crate::history::{History, Operation, OperationKind};
use crate::scenario::{Check, KeyspaceKind, ReadBy, Scenario, time_text};
use crate::world::Violated;

pub(super) const FILES_ARE_SOUND: &str = "files are sound";
pub(super) const METADATA_AGREES: &str = "metadata agrees";

/// The results of checking a run.
pub(super) struct Judged {
    pub(super) verdict: Verdict,
    pub(super) expectations: Vec<ExpectationFact>,
    pub(super) anomalies: Vec<AnomalyFact>,
    pub(super) failure: Option<String>,
}

/// The findings of the checkers that examine every run.
pub(super) struct Found {
    /// The writes that the final reads miss.
    pub(super) lost_writes: Findings,
    pub(super) ever_lost_writes: Findings,
    /// Further writes that no disk had, but a running node may have.
    pub(super) writes_in_doubt: usize,
    /// The result of the durability ledger; `None` if the run stores no rows.
    balance: Option<Balance>,
    pub(super) stale: Findings,
    pub(super) resurrections: Findings,
    phantom: Findings,
    soundness: Findings,
    refused: Findings,
    pub(super) sessions: sessions::SessionFindings,
    /// Empty unless clients use session tokens.
    replaced: Findings,
    linearizable: linearizable::Linearizability,
    convergence: Findings,
}

pub(super) fn judge(plan: &Scenario, observed: &Observed) -> Judged {
    with_findings(plan, observed, |index, found| judge_findings(plan, observed, index, found))
}

/// Runs the checkers that examine every run, and passes their findings to `then`.
pub(super) fn with_findings<T>(plan: &Scenario, observed: &Observed, then: impl FnOnce(&Index<'_>, Found) -> T) -> T {
    let last = final_values(observed);
    let history = linearizable::with_what_swaps_saw(&observed.history, &observed.swaps);
    // Keys that are sets have checks of their own.
    let sets = workloads::of(plan).check_sets(plan, &history, &observed.rewrites, &last, observed.settled_micros);
    let empty = History::default();
    let index = Index::of(if sets.is_some() { &empty } else { &history });
    then(&index, examine(plan, observed, (&history, &index), last, sets))
}

fn judge_findings(plan: &Scenario, observed: &Observed, index: &Index<'_>, found: Found) -> Judged {
    let context = Context { plan, observed, index, found: &found };
    let mut requested = Vec::new();
    let mut expectations: Vec<_> =
        plan.expect.iter().filter_map(|check| hold(check, &context, &mut requested)).collect();
    expectations.push(no_phantoms(&found));
    expectations.extend(found.balance.as_ref().map(ledger::fact));
    expectations.push(sound(&found));
    expectations.push(patient(&found));
    expectations.push(agree(observed));
    let is_damaged = !budget::damaged(observed).is_empty();
    expectations.extend(plan.version.iter().map(|plan| upgrades::judge(plan, observed.cluster_version, is_damaged)));
    expectations.push(rest(observed, &found.convergence));
    expectations.extend(super::models::judge(plan, &observed.models));
    expectations.extend(observed.ruling.as_ref().map(super::judge::Ruling::fact));
    expectations.extend(observed.calm.as_ref().map(|calm| super::calm::judge(calm, observed.calm_successes)));
    expectations.extend(super::components::judge(plan, &observed.components));
    expectations.extend(monitoring::judge(&observed.answers));
    expectations.extend(observed.access.as_ref().map(super::access::judge));
    expectations.extend(backups::judge(plan, observed));
    expectations.extend(observed.disasters.as_ref().map(super::disasters::judge));
    let lost = if found.lost_writes.anomalies.is_empty() { &found.ever_lost_writes } else { &found.lost_writes };
    expectations.push(budget::keep(plan, observed, (lost, &found.stale, &found.replaced)));
    expectations.push(enough(plan, observed));
    expectations.splice(0..0, observed.violated.iter().map(|violated| violation(violated, observed.zero_micros)));
    let verdict = match verdict(expectations.iter().map(|expectation| expectation.held)) {
        // A generated scenario does not depend on any one fault or check.
        Verdict::Vacuous if plan.is_generated && has_judged(observed, &expectations) => Verdict::Holds,
        verdict => verdict,
    };
    let failure = (!observed.unsettled.is_empty()).then(|| observed.unsettled.join("; "));
    let mut anomalies: Vec<AnomalyFact> = found.anomalies().iter().map(anomaly_fact).chain(requested).collect();
    anomalies.sort_by_key(|anomaly| anomaly.at_micros);
    Judged { verdict, expectations, anomalies, failure }
}

/// Whether any answer was checked. The checks of files and metadata do not count, because an idle cluster passes them.
fn has_judged(observed: &Observed, expectations: &[ExpectationFact]) -> bool {
    observed.history.operations.iter().any(|operation| operation.outcome.is_ok())
        || observed.node_counters.iter().any(|(name, count)| *name == "replies compared" && *count > 0)
        || expectations.iter().any(|row| ["reference models", "components"].contains(&&*row.name) && row.examined > 0)
}

/// The overall verdict: the worst of the individual results.
pub(super) fn verdict(held: impl Iterator<Item = Held> + Clone) -> Verdict {
    let worst = |wanted| held.clone().any(|held| held == wanted);
    match () {
        () if worst(Held::No) => Verdict::Fails,
        () if worst(Held::Undecided) => Verdict::Undecided,
        () if worst(Held::Vacuous) => Verdict::Vacuous,
        () => Verdict::Holds,
    }
}

fn examine(
    plan: &Scenario,
    observed: &Observed,
    (history, index): (&History, &Index<'_>),
    last: FinalValues,
    sets: Option<SetFindings>,
) -> Found {
    let mut losses = ledger::losses(plan, observed, history);
    let balance = ledger::check(plan, observed, &last, &mut losses);
    let of_all_kinds = last.clone();
    let last = if sets.is_some() { FinalValues::new() } else { last };
    let reads = stale_reads::check(index);
    let mut lost_writes = lost_writes::check(index, &last, observed.settled_micros);
    // A phantom final value is not a lost write, and must not satisfy an expectation of lost writes.
    let is_phantom = |anomaly: &Anomaly| anomaly.kind == AnomalyKind::PhantomFinalValue;
    let phantom_finals: Vec<Anomaly> = lost_writes.anomalies.iter().filter(|one| is_phantom(one)).cloned().collect();
    lost_writes.anomalies.retain(|anomaly| !is_phantom(anomaly));
    let mut phantom = reads.phantom;
    phantom.anomalies.extend(phantom_finals);
    // Disks damaged by a fault are exempt from verification.
    let damaged = budget::damaged(observed);
    let whole: Vec<NodeAtRest> =
        observed.disks.iter().filter(|disk| !damaged.contains_key(&disk.node)).cloned().collect();
    let mut stale = reads.stale;
    let mut sessions = sessions::check(index);
    let mut resurrections = resurrection::check(index, &last, observed.settled_micros);
    if let Some(sets) = sets {
        (lost_writes, stale, phantom, resurrections) = (sets.lost, sets.stale, sets.phantom, sets.risen);
        sessions.monotonic_reads = sets.back;
    }
    let replaced = match remember_versions(plan) {
        true => replaced::check(index, &last, observed.settled_micros),
        false => Findings::default(),
    };
    losses.observe_reads(&stale, |read| ledger::is_conclusive(plan, read));
    let mut at_the_end: Vec<&Anomaly> = lost_writes.anomalies.iter().collect();
    // The cart checker reports a lost removal only as a resurrection, which in a final value has no read.
    if plan.workload.target.kind() == Some(KeyspaceKind::Siblings) {
        losses.observe_reads(&resurrections, |read| ledger::is_conclusive(plan, read));
        at_the_end.extend(resurrections.anomalies.iter().filter(|anomaly| anomaly.operations.len() == 1));
    }
    let (mut ever_lost_writes, writes_in_doubt) = losses.close(&of_all_kinds, &at_the_end);
    let budget = plan.budget();
    if budget.read + budget.write <= budget.copies {
        ever_lost_writes
            .anomalies
            .retain(|loss| !removals::may_be_undone_by_stale_read(history, &observed.rewrites, loss.operations[0]));
    }
    Found {
        ever_lost_writes,
        writes_in_doubt,
        balance,
        lost_writes,
        stale,
        resurrections,
        phantom,
        soundness: soundness::check(&whole, Path::new(DATA), observed.settled_micros),
        refused: refusals::check(&observed.history, &observed.refused_early),
        sessions,
        replaced,
        linearizable: linearizable::check_with_swaps(index, &observed.swaps, DEFAULT_STEPS_PER_KEY),
        convergence: convergence::check(&observed.at_rest, observed.settled_micros),
    }
}

/// Whether clients send session tokens with the versions they have seen. Scan pages carry none.
fn remember_versions(plan: &Scenario) -> bool {
    let are_versions = plan.workload.target.kind() == Some(KeyspaceKind::Lww);
    plan.workload.remembers && plan.workload.read_by == ReadBy::Get && are_versions
}

/// The final value of each key that could be read.
pub(super) fn final_values(observed: &Observed) -> BTreeMap<String, Option<String>> {
    let value = |(key, at_rest): (&String, &convergence::KeyAtRest)| {
        at_rest.reads.values().find_map(|read| match read {
            FinalRead::Value(value) => Some((key.clone(), Some(value.clone()))),
            FinalRead::Absent => Some((key.clone(), None)),
            FinalRead::Failed(_) => None,
        })
    };
    observed.at_rest.iter().filter_map(value).collect()
}

impl Found {
    /// Adds the losses that are not listed yet.
    fn add_losses(&mut self, lost: Findings) {
        let write = |anomaly: &Anomaly| anomaly.operations.first().copied();
        let known: BTreeSet<Option<u32>> = self.lost_writes.anomalies.iter().map(write).collect();
        self.lost_writes.anomalies.extend(lost.anomalies.into_iter().filter(|loss| !known.contains(&write(loss))));
    }

    fn anomalies(mut self) -> Vec<Anomaly> {
        for lost in [std::mem::take(&mut self.ever_lost_writes), self.balance.take().unwrap_or_default().lost] {
            self.add_losses(lost);
        }
        let all = [
            self.lost_writes,
            self.stale,
            self.resurrections,
            self.phantom,
            self.soundness,
            self.refused,
            self.sessions.monotonic_reads,
            self.sessions.read_your_writes,
            self.replaced,
            self.linearizable.findings,
            self.convergence,
        ];
        let mut anomalies: Vec<Anomaly> = all.into_iter().flat_map(|findings| findings.anomalies).collect();
        anomalies
            .sort_by(|one, other| (one.at_micros, one.kind, &one.key).cmp(&(other.at_micros, other.kind, &other.key)));
        anomalies
    }
}

/// The verdict line of a check; `None` for `recovers_within` if nothing was sampled.
fn hold(check: &Check, context: &Context<'_>, anomalies: &mut Vec<AnomalyFact>) -> Option<ExpectationFact> {
    let Context { plan, observed, found, .. } = *context;
    Some(match check {
        Check::Bound(metric, is) => checks::judge(*metric, *is, context, anomalies),
        Check::Linearizable(demanded) => linearizability(*demanded, &found.linearizable),
        Check::Converged => converged(observed, &found.convergence),
        Check::Availability { of, is } => requests::availability(of, *is, context, anomalies),
        Check::Latency { of, percentile_ppm, includes_failed, is } => {
            requests::latency(of, *percentile_ppm, *includes_failed, *is, context, anomalies)
        }
        Check::Load(check) => observed.load_rows.iter().find(|row| row.name == check.key())?.clone(),
        Check::RecoversWithin { .. } => return super::liveness::judge(plan, observed, anomalies),
    })
}

/// Whether all replicas of every key are equal. One that does not answer is not.
fn converged(observed: &Observed, findings: &Findings) -> ExpectationFact {
    let differing = findings.anomalies.iter().map(|anomaly| anomaly.explanation.clone());
    let silent = observed.refusals.iter().map(|refusal| format!("{} {}", refusal.node, refusal.reason));
    let unread = observed.unsettled.iter().filter(|_| observed.at_rest.is_empty()).cloned();
    let wrong: Vec<String> = differing.chain(silent).chain(unread).collect();
    let mut fact = row("converged", "true", ["true", "false"], findings.examined, &wrong);
    if wrong.is_empty() {
        fact.held = held(findings.examined, true);
    }
    fact
}

/// The metadata Raft group's invariants: one leader per term, one state per log index.
fn agree(observed: &Observed) -> ExpectationFact {
    let agreement = &observed.agreement;
    let agrees = agreement.broken.is_empty();
    ExpectationFact {
        name: METADATA_AGREES.to_string(),
        demanded: "true".to_string(),
        observed: agrees.to_string(),
        examined: agreement.compared,
        held: held(agreement.compared, agrees),
        note: agreement.broken.first().map(|(_, sentence)| sentence.clone()).unwrap_or_default(),
    }
}

/// The row of a check that passes unless it has found something `wrong`. `observed` has the words for a pass, and for a failure.
pub(super) fn row(name: &str, demanded: &str, observed: [&str; 2], examined: u64, wrong: &[String]) -> ExpectationFact {
    ExpectationFact {
        name: name.to_string(),
        demanded: demanded.to_string(),
        observed: observed[usize::from(!wrong.is_empty())].to_string(),
        examined,
        held: if wrong.is_empty() { Held::Yes } else { Held::No },
        note: wrong.first().cloned().unwrap_or_default(),
    }
}

pub(super) fn held(examined: u64, met: bool) -> Held {
    match (examined, met) {
        (0, _) => Held::Vacuous,
        (_, true) => Held::Yes,
        (_, false) => Held::No,
    }
}

fn fact(
    name: &str,
    demanded: String,
    observed: String,
    examined: u64,
    held: Held,
    findings: &Findings,
) -> ExpectationFact {
    let note = match (held, findings.anomalies.first()) {
        (Held::No, Some(first)) => first.explanation.clone(),
        _ => String::new(),
    };
    ExpectationFact { name: name.to_string(), demanded, observed, examined, held, note }
}

fn linearizability(demanded: bool, checked: &linearizable::Linearizability) -> ExpectationFact {
    let findings = &checked.findings;
    let violated = !findings.anomalies.is_empty();
    let (observed, held) = match (violated, checked.undecided.first()) {
        // A violation is conclusive even if other keys are undecided.
        (false, Some(undecided)) => (format!("undecided for {}", undecided.key), Held::Undecided),
        _ => ((!violated).to_string(), held(findings.examined, demanded != violated)),
    };
    fact("linearizable", demanded.to_string(), observed, findings.examined, held, findings)
}

fn no_phantoms(found: &Found) -> ExpectationFact {
    let number = found.phantom.anomalies.len();
    // `enough` already reports a run without reads.
    let held = if number == 0 { Held::Yes } else { Held::No };
    fact("phantom_reads", "0".to_string(), number.to_string(), found.phantom.examined, held, &found.phantom)
}

fn sound(found: &Found) -> ExpectationFact {
    let number = found.soundness.anomalies.len();
    let held = if number == 0 { Held::Yes } else { Held::No };
    let observed = if number == 0 { "yes".to_string() } else { format!("corrupt on {number} nodes") };
    fact(FILES_ARE_SOUND, "on undamaged disks".to_string(), observed, found.soundness.examined, held, &found.soundness)
}

fn patient(found: &Found) -> ExpectationFact {
    let number = found.refused.anomalies.len();
    let held = if number == 0 { Held::Yes } else { Held::No };
    let demanded = "only without quorum".to_string();
    fact(
        "refused only if need be",
        demanded,
        format!("{number} premature"),
        found.refused.examined,
        held,
        &found.refused,
    )
}

fn rest(observed: &Observed, convergence: &Findings) -> ExpectationFact {
    let damaged = budget::damaged(observed);
    let is_unexplained = |refusal: &&Refusal| !damaged.contains_key(&refusal.node);
    let told = |refusal: &Refusal| format!("{} {}", refusal.node, refusal.reason);
    let mut restless = observed.unsettled.clone();
    restless.extend(observed.refusals.iter().filter(is_unexplained).map(told));
    restless.extend(convergence.anomalies.iter().map(|anomaly| anomaly.explanation.clone()));
    let settled = restless.is_empty();
    let refusing: Vec<String> = observed.refusals.iter().map(|refusal| refusal.node.to_string()).collect();
    let rests = match (settled, refusing.is_empty()) {
        (false, _) => "no".to_string(),
        (true, true) => "yes".to_string(),
        (true, false) => format!("yes, without {}", refusing.join(" ")),
    };
    let refusals = || observed.refusals.iter().map(told).collect();
    let note: Vec<String> = if settled { refusals() } else { restless };
    ExpectationFact {
        name: "comes to rest".to_string(),
        demanded: "readable, replicas equal".to_string(),
        observed: rests,
        examined: observed.at_rest.len() as u64,
        held: if settled { Held::Yes } else { Held::No },
        note: note.join("; "),
    }
}

/// Whether enough happened to prove anything.
fn enough(plan: &Scenario, observed: &Observed) -> ExpectationFact {
    let mut missing = Vec::new();
    for (place, _) in plan.faults.iter().enumerate() {
        let mut injected = observed.injected.iter().filter(|injected| injected.fault == place).peekable();
        if injected.peek().is_none() {
            missing.push(format!("faults[{place}] never fired"));
        } else if injected.all(|injected| injected.met == 0) {
            missing.push(format!("faults[{place}] met no traffic"));
        }
    }
    let counters = &observed.counters;
    if plan.network.loss_ppm > 0 && counters.dropped_loss == 0 {
        missing.push("network.loss dropped no messages".to_string());
    }
    if plan.network.duplicate_ppm > 0 && counters.messages_duplicated == 0 {
        missing.push("network.duplicate duplicated no messages".to_string());
    }
    let (recoveries, demanded) = (observed.recoveries, plan.at_least_recoveries);
    if recoveries.torn_tails < demanded.torn_tails {
        missing.push(format!("{} torn tails, expected at least {}", recoveries.torn_tails, demanded.torn_tails));
    }
    if recoveries.interrupted < demanded.interrupted {
        let (number, least) = (recoveries.interrupted, demanded.interrupted);
        missing.push(format!("{number} interrupted recoveries, expected at least {least}"));
    }
    for kind in OperationKind::ALL {
        let (demanded, ok) = (plan.at_least.of(kind), acknowledged(observed, kind));
        if ok < demanded {
            missing.push(format!("{ok} ok {kind}s, expected at least {demanded}"));
        }
    }
    let all_met = missing.is_empty();
    ExpectationFact {
        name: "enough happened".to_string(),
        demanded: format!("all faults hit ({})", plan.faults.len()),
        observed: if all_met { "yes" } else { "no" }.to_string(),
        examined: observed.injected.len() as u64 + observed.history.operations.len() as u64,
        held: if all_met { Held::Yes } else { Held::Vacuous },
        note: missing.join("; "),
    }
}

fn acknowledged(observed: &Observed, kind: OperationKind) -> u64 {
    let of_kind = |operation: &&Operation| operation.kind == kind && operation.outcome.is_ok();
    observed.history.operations.iter().filter(of_kind).count() as u64
}

fn violation(violated: &Violated, zero_micros: u64) -> ExpectationFact {
    let place = violated.node.map(|node| format!("on {node} ")).unwrap_or_default();
    let time = violated.at_micros.checked_sub(zero_micros).map_or("startup".to_string(), time_text);
    ExpectationFact {
        name: format!("{INVARIANT}{}", violated.invariant),
        demanded: "holds".to_string(),
        observed: "violated".to_string(),
        examined: 1,
        held: Held::No,
        note: format!("{place}at {time}: {}", violated.detail),
    }
}
