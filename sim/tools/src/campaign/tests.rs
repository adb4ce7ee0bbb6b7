//! Campaigns over synthetic runs: ordering, resumption, shards, repeated runs and failure reproducers.

use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use stormglass_harness::campaign::{CaseResult, Driver, Stop};

use super::fixtures::plan;
use super::shrink::{Evidence, Trial};
use super::*;
use crate::scenario::Scenario;

/// A campaign of two scenarios.
fn campaign(runner: &(dyn Fn(&Scenario, u64) -> CaseResult + Sync)) -> ScenarioCampaign<'_> {
    ScenarioCampaign::new(Scenarios::Files(vec![plan("a.yaml", ""), plan("b.yaml", "seed: 2\n")]), runner)
}

/// A run in which every seventh seed loses a write, of scenario a only.
fn made_up(plan: &Scenario, seed: u64) -> CaseResult {
    let mut result = CaseResult::holds();
    if plan.file == "a.yaml" && seed.is_multiple_of(7) {
        result = CaseResult::fails("lost_writes", "lost_writes 1 instead of 0".to_string());
    }
    result.trace = format!("{:016x}", seed + plan.seed * 1_000);
    result.virtual_micros = 10;
    result.cpu_micros = 5;
    result.states = vec![seed as u32 % 4, 10 + plan.seed as u32];
    result
}

fn driver(seeds: RangeInclusive<u64>, jobs: usize) -> Driver {
    let mut driver = Driver::new(seeds);
    driver.jobs = jobs;
    driver
}

/// The results in a directory, without machine-dependent fields.
fn results(path: &Path) -> Vec<Outcome> {
    let text = std::fs::read_to_string(path.join("results.jsonl")).expect("readable");
    let outcomes = text.lines().map(|line| serde_json::from_str::<Outcome>(line).expect("a result"));
    outcomes.map(|outcome| Outcome { wall_micros: 0, cpu_micros: 0, ..outcome }).collect()
}

fn open(path: &Path, driver: &Driver, campaign: &ScenarioCampaign<'_>) -> Folder {
    Folder::open(path, &driver.identity(campaign, "a build".to_string()))
        .expect("the directory belongs to this campaign")
}

fn run_in(path: &Path, driver: &Driver, campaign: &ScenarioCampaign<'_>) -> Summary {
    driver.run(campaign, Some(&mut open(path, driver, campaign)), &mut |_| ()).expect("the write succeeds")
}

#[test]
fn results_stand_in_the_order_of_the_work_however_many_runs_go_at_once() {
    let folders = [1, 7].map(|jobs| {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let summary = run_in(folder.path(), &driver(1..=50, jobs), &campaign(&made_up));
        assert_eq!((summary.runs, summary.failures(), summary.states), (100, 7, 6));
        folder
    });
    let one = results(folders[0].path());
    assert_eq!(one, results(folders[1].path()));
    assert_eq!((one[0].scenario.as_str(), one[1].scenario.as_str(), one[2].seed), ("a.yaml", "b.yaml", 2));
    assert!(one.iter().any(|outcome| outcome.twice) && one.iter().any(|outcome| !outcome.twice));
}

#[test]
fn a_campaign_that_was_cut_short_anywhere_ends_as_if_it_had_not_been() {
    let driver = driver(1..=12, 2);
    let campaign = campaign(&made_up);
    let whole = tempfile::tempdir().expect("a temporary directory");
    run_in(whole.path(), &driver, &campaign);
    let bytes = std::fs::read(whole.path().join("results.jsonl")).expect("readable");
    for length in (0..bytes.len()).step_by(97) {
        let cut = tempfile::tempdir().expect("a temporary directory");
        std::fs::copy(whole.path().join("campaign.json"), cut.path().join("campaign.json")).expect("copied");
        std::fs::write(cut.path().join("results.jsonl"), &bytes[..length]).expect("written");
        let summary = run_in(cut.path(), &driver, &campaign);
        assert_eq!((summary.runs, summary.failures()), (24, 1), "cut after {length} bytes");
        assert_eq!(results(cut.path()), results(whole.path()), "cut after {length} bytes");
    }
}

#[test]
fn completed_runs_are_not_repeated() {
    let runs = AtomicU64::new(0);
    let counting = |plan: &Scenario, seed: u64| {
        runs.fetch_add(1, Ordering::SeqCst);
        made_up(plan, seed)
    };
    let driver = driver(1..=30, 2);
    let campaign = campaign(&counting);
    let folder = tempfile::tempdir().expect("a temporary directory");
    let first = run_in(folder.path(), &driver, &campaign);
    assert_eq!(runs.load(Ordering::SeqCst), 60 + first.twice);
    let second = run_in(folder.path(), &driver, &campaign);
    assert_eq!(runs.load(Ordering::SeqCst), 60 + first.twice);
    assert_eq!((second.runs, second.failures(), second.twice), (first.runs, first.failures(), first.twice));
}

#[test]
fn the_shards_of_a_campaign_make_the_runs_of_the_whole() {
    let whole = tempfile::tempdir().expect("a temporary directory");
    run_in(whole.path(), &driver(1..=25, 2), &campaign(&made_up));
    let mut parts = Vec::new();
    for number in 1..=3 {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let mut driver = driver(1..=25, 2);
        driver.shard = format!("{number}/3").parse().expect("a shard");
        run_in(folder.path(), &driver, &campaign(&made_up));
        parts.extend(results(folder.path()));
    }
    let sorted = |mut outcomes: Vec<Outcome>| {
        outcomes.iter_mut().for_each(|outcome| outcome.new_states.clear());
        outcomes.sort_by_key(|outcome| (outcome.seed, outcome.scenario.clone()));
        outcomes
    };
    assert_eq!(sorted(parts), sorted(results(whole.path())));
}

#[test]
fn a_seed_that_gives_another_trace_the_second_time_is_a_failure_of_its_own_kind() {
    let clock = AtomicU64::new(0);
    let unsteady = |plan: &Scenario, seed: u64| {
        let mut result = made_up(plan, seed);
        result.trace = clock.fetch_add(1, Ordering::SeqCst).to_string();
        result
    };
    let summary = driver(1..=100, 2).run(&campaign(&unsteady), None, &mut |_| ()).expect("no I/O without a directory");
    let cause = &summary.causes[&Signature::single("not deterministic")];
    assert_eq!((cause.count, cause.judgement), (summary.twice, Judgement::NotDeterministic));
    assert!(summary.twice > 0 && cause.unmet[0].contains("the same seed gave the traces"), "{:?}", cause.unmet);
    assert_eq!(summary.exit_code(), 1);
}

#[test]
fn a_harness_panic_is_reported_and_the_campaign_continues() {
    let breaking = |plan: &Scenario, seed: u64| {
        assert!(seed != 5, "an index is out of bounds");
        made_up(plan, seed)
    };
    let summary = driver(1..=10, 2).run(&campaign(&breaking), None, &mut |_| ()).expect("no I/O without a directory");
    let cause = &summary.causes[&Signature::single("the test harness panicked")];
    assert_eq!((summary.runs, cause.count), (20, 2));
    assert!(cause.unmet[0].contains("an index is out of bounds"), "{:?}", cause.unmet);
}

#[test]
fn when_time_is_up_nothing_more_is_begun() {
    let mut over = driver(1..=u64::MAX, 2);
    over.stop = Stop::at(Some(Instant::now()));
    let summary = over.run(&campaign(&made_up), None, &mut |_| ()).expect("no I/O without a directory");
    assert_eq!((summary.runs, summary.exit_code()), (0, 0));
}

#[test]
fn each_cause_leaves_one_pair_of_files_that_load_and_are_not_made_twice() {
    let driver = driver(1..=50, 2);
    let campaign = campaign(&made_up);
    let path = tempfile::tempdir().expect("a temporary directory");
    let summary = run_in(path.path(), &driver, &campaign);
    let tried = |plan: &Scenario| Trial {
        judgement: Judgement::Fails,
        signature: made_up(plan, plan.seed.next_multiple_of(7)).signature,
        operations: Vec::new(),
        evidence: Evidence::default(),
    };
    let shrinking = ShrinkSettings { runner: &tried, time: std::time::Duration::from_secs(60), runs: 500, jobs: 2 };
    let folder = open(path.path(), &driver, &campaign);
    let found =
        write_reproducers(&campaign, &summary, &folder, Some(&shrinking), &mut |_, _| ()).expect("the write succeeds");
    assert_eq!(found.len(), 1);
    assert_eq!(std::fs::read_dir(path.path().join("failures")).expect("the file exists").count(), 2);
    let file = folder.file(&found[0].file);
    let text = std::fs::read_to_string(&file).expect("readable");
    assert!(text.starts_with(
        "# Found by `storm fuzz` in a.yaml, seed 7; 7 runs failed this way.\n# It fails with: lost_writes\n"
    ));
    let shrunk = Scenario::load(&file).expect("the reproducer loads");
    assert!(found[0].shrunk.is_some() && shrunk.workload.duration_micros < plan("a.yaml", "").workload.duration_micros);
    let as_found = folder.file(&found[0].file.replace(".yaml", "-as-found.yaml"));
    let as_found = Scenario::load(&as_found).expect("the reproducer loads");
    assert_eq!((as_found.seed, as_found.workload), (7, plan("a.yaml", "").workload));
    let again =
        write_reproducers(&campaign, &summary, &folder, Some(&shrinking), &mut |_, _| ()).expect("the write succeeds");
    assert!(again[0].shrunk.is_none() && std::fs::read_to_string(&file).expect("readable") == text);
}
