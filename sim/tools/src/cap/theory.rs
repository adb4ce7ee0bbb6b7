//! Checks a cell's runs against properties that must hold for every seed. A violation is a bug in the database, the test harness,
//! or the properties as stated here.
//!
//! | property | when | why |
//! |---|---|---|
//! | no stale read | R + W > N, and no write may be lost | read and write quorums intersect (Gifford 1979) |
//! | no acknowledged write lost | W > 1 if a disk is lost or clocks differ, which must not order the writes | writes are durable before acknowledgement, and timestamps follow real time (Lynch and Shvartsman 1997) |
//! | unavailable | on a side with fewer replicas than the level requires | a coordinator must not count unreachable replicas |
//! | available | on a side with enough replicas | the partition does not affect its quorum |
//! | stale reads at most C(N - W, R) / C(N, R) | no fault, R + W <= N | PBS (Bailis et al. 2012), equation 1 |
//! | no stale read after the write propagation time | no fault | every message is delivered |
//! | converges | always | all faults heal |
//!
//! Siblings, compare-and-set keys and Raft group settings do not use timestamps, so the first two properties hold for them even with
//! clock skew. Compare-and-set keys and group settings need not always be available: contended writes retry, and clients wait during a
//! leader election.

use cluster::coordinator::Level;
use reports::cap::{AGE_CLASSES, AGE_EDGES_MICROS, CapRun, TheoryFact};
use reports::statistics::share;

use super::cell::{Case, Condition, Keys};

/// The success rate per thousand that counts as "always available". A message can, rarely, exceed the operation timeout.
const ALWAYS_OF_THOUSAND: u64 = 999;

/// The first age bucket by which a write has propagated on a lossless network. The slowest message takes 40 ms and the slowest
/// sync 8 ms.
const SPREAD_MICROS: u64 = 100_000;

/// The properties that apply to a cell, and whether its runs satisfy them.
pub(super) fn theory(cell: &Case, runs: &[CapRun]) -> Vec<TheoryFact> {
    let ordering = if cell.write == Level::ONE || cell.fault == Condition::ClockOrder {
        "clocks are synchronized"
    } else {
        "ordering does not depend on clocks"
    };
    let mut facts = vec![rest(runs)];
    let (read, write) = cell.replicas();
    let nodes = usize::from(cell.nodes);
    if !cell.may_lose_writes() && cell.quorums_meet() {
        let (stale, reads) = sum(runs, |run| (run.stale_whole, run.examined_whole));
        facts.push(TheoryFact {
            claim: format!("no stale read: {read} + {write} > {nodes}, and {ordering}"),
            seen: format!("{stale} of {reads} reads"),
            holds: stale == 0,
        });
    }
    if !cell.may_lose_writes() {
        let (lost, kept) = sum(runs, |run| (run.lost, run.kept));
        facts.push(TheoryFact {
            claim: format!("no acknowledged write is lost: a disk that synced it survives, and {ordering}"),
            seen: format!("{lost} of {kept} writes"),
            holds: lost == 0,
        });
    }
    let waits_for_others = matches!(cell.keys, Keys::Settings | Keys::Registers);
    facts.extend(answers(cell, runs, waits_for_others));
    if cell.fault == Condition::None && !cell.quorums_meet() {
        facts.extend(bounded_staleness(cell, runs));
    }
    facts
}

fn rest(runs: &[CapRun]) -> TheoryFact {
    let restless = runs.iter().filter(|run| run.unsettled.is_some()).count();
    let first = runs.iter().find_map(|run| run.unsettled.as_deref());
    let why = first.map_or(String::new(), |reason| format!(": {reason}"));
    TheoryFact {
        claim: "the cluster converges after all faults heal".to_string(),
        seen: format!("{restless} of {} runs did not{why}", runs.len()),
        holds: restless == 0,
    }
}

fn sum<T>(items: &[T], of: impl Fn(&T) -> (u64, u64)) -> (u64, u64) {
    items.iter().map(of).fold((0, 0), |sum, (part, whole)| (sum.0 + part, sum.1 + whole))
}

/// Which coordinators must be available or unavailable, where theory predicts it. With `only_unavailable`, availability is
/// not predicted.
fn answers(cell: &Case, runs: &[CapRun], only_unavailable: bool) -> Vec<TheoryFact> {
    let (read, write) = cell.replicas();
    let mut facts = Vec::new();
    // (nodes, number of replicas they can certainly reach, whether they certainly reach no others)
    let groups: Vec<(Vec<usize>, usize, bool)> = match cell.fault {
        Condition::None
        | Condition::MinorityCutOff
        | Condition::MajoritySplit
        | Condition::OneWay
        | Condition::MovingData => cell.sides().into_iter().map(|side| (side.clone(), side.len(), true)).collect(),
        // Unaffected nodes can all reach each other.
        Condition::SlowNode | Condition::CrashLoop | Condition::LostDisk => {
            let (struck, nodes) = (cell.struck(), usize::from(cell.nodes));
            let others: Vec<usize> = (0..nodes).filter(|node| !struck.contains(node)).collect();
            vec![(others.clone(), others.len(), false)]
        }
        Condition::Flapping | Condition::SkewedClocks | Condition::ClockOrder => Vec::new(),
    };
    for (side, hears, hears_no_others) in groups {
        for (kind, required) in [("read", read), ("write", write)] {
            let of = |run: &CapRun| {
                let by_node = if kind == "read" { &run.reads } else { &run.writes };
                sum(&side, |node| by_node.get(*node).copied().unwrap_or_default())
            };
            let (ok, all) = sum(runs, of);
            let is_predicted = if required <= hears { !only_unavailable } else { hears_no_others };
            if all > 0 && is_predicted {
                facts.push(answer(&side, hears, kind, required, (ok, all)));
            }
        }
    }
    facts
}

fn answer(side: &[usize], hears: usize, kind: &str, required: usize, (ok, all): (u64, u64)) -> TheoryFact {
    let names: Vec<String> = side.iter().map(|place| format!("n{}", place + 1)).collect();
    let names = names.join(", ");
    let (claim, holds) = if required > hears {
        (format!("no {kind} is answered through {names}: it reaches {hears} replicas and needs {required}"), ok == 0)
    } else {
        let holds = ok * 1_000 >= all * ALWAYS_OF_THOUSAND;
        (format!("every {kind} is answered through {names}: it reaches {hears} replicas and needs {required}"), holds)
    };
    TheoryFact { claim, seen: format!("{ok} of {all}"), holds }
}

fn bounded_staleness(cell: &Case, runs: &[CapRun]) -> Vec<TheoryFact> {
    let (read, write) = cell.replicas();
    let bound = miss(usize::from(cell.nodes), read, write);
    let mut worst: Option<(f64, f64)> = None;
    for class in 0..AGE_CLASSES {
        let at = |counts: &[u64]| counts.get(class).copied().unwrap_or(0);
        let counted: Vec<(u64, u64)> = runs.iter().map(|run| (at(&run.stale_by_age), at(&run.reads_by_age))).collect();
        if let Some(share) = share(&counted)
            && worst.is_none_or(|(value, _)| share.value > value)
        {
            worst = Some((share.value, share.low));
        }
    }
    let spread = AGE_EDGES_MICROS.partition_point(|edge| *edge < SPREAD_MICROS) + 1;
    let old = |counts: &[u64]| counts.iter().skip(spread).sum::<u64>();
    let (late, reads) = sum(runs, |run| (old(&run.stale_by_age), old(&run.reads_by_age)));
    let (value, low) = worst.unwrap_or_default();
    vec![
        TheoryFact {
            claim: format!(
                "at most {:.1}% of reads are stale at any time after a write: C(N - W, R) / C(N, R)",
                bound * 100.0
            ),
            seen: format!("{:.1}% at the peak (at least {:.1}% with 95% confidence)", value * 100.0, low * 100.0),
            holds: low <= bound,
        },
        TheoryFact {
            claim: format!("no read is stale {} ms after the write: every message has arrived", SPREAD_MICROS / 1_000),
            seen: format!("{late} of {reads} reads"),
            holds: late == 0,
        },
    ]
}

/// The probability that R of N replicas, chosen at random, include none of W given ones.
fn miss(nodes: usize, read: usize, write: usize) -> f64 {
    (0..read).fold(1.0, |chance, place| chance * nodes.saturating_sub(write + place) as f64 / (nodes - place) as f64)
}

#[cfg(test)]
mod tests {
    use super::*;
    use cluster::coordinator::Level;

    fn run() -> CapRun {
        CapRun {
            reads: vec![(0, 50), (50, 50), (50, 50)],
            writes: vec![(0, 50), (50, 50), (50, 50)],
            examined: 150,
            examined_whole: 300,
            kept: 8,
            reads_by_age: vec![10; AGE_CLASSES],
            stale_by_age: vec![0; AGE_CLASSES],
            ..CapRun::default()
        }
    }

    fn cell(read: Level, write: Level, fault: Condition) -> Case {
        Case { nodes: 3, read, write, fault, keys: Keys::Rows }
    }

    fn contradicted(cell: &Case, run: CapRun) -> Vec<String> {
        theory(cell, &vec![run; 20]).into_iter().filter(|fact| !fact.holds).map(|fact| fact.claim).collect()
    }

    #[test]
    fn a_minority_that_answers_nothing_at_quorum_obeys() {
        let cell = cell(Level::Quorum, Level::Quorum, Condition::MinorityCutOff);
        assert_eq!(contradicted(&cell, run()), Vec::<String>::new());
        assert_eq!(theory(&cell, &[run()]).len(), 3 + 4);
    }

    #[test]
    fn each_demand_can_be_broken() {
        let quorum = cell(Level::Quorum, Level::Quorum, Condition::MinorityCutOff);
        for (broken, words) in [
            (CapRun { stale_whole: 1, ..run() }, "no stale read"),
            (CapRun { lost: 1, ..run() }, "no acknowledged write is lost"),
            (CapRun { reads: vec![(1, 50), (50, 50), (50, 50)], ..run() }, "no read is answered through n1"),
            (CapRun { writes: vec![(0, 50), (50, 50), (40, 50)], ..run() }, "every write is answered through n2, n3"),
            (CapRun { unsettled: Some("n1 does not start".to_string()), ..run() }, "converges"),
        ] {
            let found = contradicted(&quorum, broken);
            assert!(found.len() == 1 && found[0].contains(words), "{words}: {found:?}");
        }
    }

    #[test]
    fn clock_order_and_quorums_that_do_not_meet_are_free_to_be_stale() {
        let stale = CapRun { stale: 9, stale_whole: 9, lost: 3, ..run() };
        assert!(contradicted(&cell(Level::Quorum, Level::Quorum, Condition::ClockOrder), stale.clone()).is_empty());
        assert_eq!(contradicted(&cell(Level::Quorum, Level::Quorum, Condition::SkewedClocks), stale.clone()).len(), 2);
        let weak = CapRun { lost: 0, reads: vec![(50, 50); 3], writes: vec![(50, 50); 3], ..stale };
        assert!(contradicted(&cell(Level::ONE, Level::ONE, Condition::MinorityCutOff), weak).is_empty());
    }

    #[test]
    fn staleness_above_the_closed_form_or_long_after_the_write_contradicts_it() {
        let weak = cell(Level::Quorum, Level::ONE, Condition::None);
        let all = CapRun { reads: vec![(50, 50); 3], writes: vec![(50, 50); 3], ..run() };
        let at = |class: usize, stale| {
            let mut counts = vec![0; AGE_CLASSES];
            counts[class] = stale;
            CapRun { stale_by_age: counts, ..all.clone() }
        };
        // One of three is the bound.
        assert!(contradicted(&weak, at(0, 3)).is_empty());
        assert!(contradicted(&weak, at(0, 6))[0].contains("33.3%"));
        assert!(contradicted(&weak, at(AGE_CLASSES - 1, 1))[0].contains("100 ms after"));
        assert!(contradicted(&weak, at(reports::cap::age_class(99_999), 1)).is_empty());
    }
}
