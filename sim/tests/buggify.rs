//! Every `engine::world::buggify` site fires in some run, and that run still passes.
//!
//! The sites and the probes are read from the sources, which detects unreachable sites, duplicate names and outdated lists.

use std::collections::{BTreeMap, BTreeSet};

use reports::facts::Verdict;
use sim::scenario;
use stormglass_tools::sources::is_database;

use crate::tidy::sources;

use crate::quick_or_thorough;

/// Each run enables a quarter of the sites, so half this many runs should cover all that need no other site.
const SEEDS_MAX: u64 = 120;

/// Other sites are seldom reached without these.
const SITES_ON_THE_WAY: [&str; 2] = ["claims are swept again soon", "a transaction's coordinator is taken for dead"];

/// After this many runs, the quick test enables the sites that have not fired yet instead of waiting until a seed draws them.
const SEEDS_DRAWN: u64 = 6;

const SCENARIO: &str = "
name: everything legal happens
about: Small memtables and a restart now and then, so that a short run comes by every site.
cluster: { nodes: 3, memtable_bytes: 4096, buggify: true }
network: { latency: { median: 1ms, p99: 5ms }, loss: 1% }
workload: { clients: 8, duration: 4s, rate: 300/s, value_bytes: 50..300, keys: { count: 32 } }
faults: [{ every: 500ms..1s, until: 3s, crash: { node: any, power: lost, down: 50ms..200ms } }]
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
";

#[test]
#[ignore = "slow"]
fn every_site_fires_in_some_run_and_every_run_holds() {
    // Some sites are reached only with documents, cells, wiped disks, writes without a sync or transactions.
    let documents = SCENARIO.replace("clients: 8,", "clients: 8, target: documents,");
    let cells = SCENARIO.replace("clients: 8,", "clients: 8, target: cells,").replace("linearizable: true, ", "");
    let cells = cells.replace("faults: [", "faults: [{ at: 1s, wipe: { node: any, down: 100ms } }, ");
    let unsynced = SCENARIO.replace("nodes: 3,", "nodes: 3, durability: none,").replace("power: lost", "power: kept");
    let transactions = format!("{SCENARIO}models: [transactions]\n");
    // A backup that a fault interrupts, or that outlasts a short grace period, would leave its check vacuous.
    let faults = SCENARIO.lines().find(|line| line.starts_with("faults:")).unwrap();
    let with_backups = |text: &str| {
        let text = text.replace(faults, "operator: { backups: true }").replace(", loss: 1%", "");
        text.replace("nodes: 3,", "nodes: 5, gc_grace: 1000s,")
    };
    let (held, unheld) = (with_backups(&transactions), with_backups(&documents));
    let texts = [SCENARIO.to_string(), documents, cells, unsynced, transactions, held, unheld];
    // A limit does not fire, and this scenario does not reach them all.
    let mut silent = &sites() - &names(limits_in);
    assert!(silent.len() >= 15, "only {silent:?} were found");
    for seed in 0..SEEDS_MAX {
        let mut text = texts[seed as usize % texts.len()].clone();
        if seed >= quick_or_thorough(SEEDS_DRAWN, SEEDS_MAX / 2) {
            text +=
                &format!("buggify_sites: {:?}\n", Vec::from_iter(&silent | &SITES_ON_THE_WAY.map(String::from).into()));
        }
        let run =
            scenario::Scenario::parse("everything.yaml", &text).unwrap_or_else(|error| panic!("{error}")).run(seed);
        assert_eq!(run.facts.verdict, Verdict::Holds, "seed {seed}: {:#?}", run.facts.expectations);
        for counter in run.facts.counters.iter().filter(|counter| counter.value > 0) {
            counter.name.strip_prefix("buggify: ").map(|site| silent.remove(site));
        }
        if silent.is_empty() {
            return;
        }
    }
    panic!(
        "never fired in {SEEDS_MAX} runs: {silent:#?}; extend the scenario above to reach the site, or remove the site"
    );
}

#[test]
fn scenarios_can_list_every_site_and_no_other() {
    let mut in_sources = sites();
    // The only site in the simulator itself.
    in_sources.insert("a node is of a newer build, and adds to its messages".to_string());
    assert_eq!(Vec::from_iter(in_sources), sim::world::BUGGIFY_SITES, "update sim/runner/src/world/sites.rs");
}

#[test]
fn every_probe_is_listed_and_no_other() {
    let listed: BTreeSet<String> = sim::world::PROBES.keys().cloned().collect();
    let mut in_sources = names(probes_in);
    in_sources.extend(variants("table::table! {").iter().map(|name| format!("request: {name}")));
    in_sources.extend(variants("pub enum Command {").iter().map(|name| format!("command: {name}")));
    assert_eq!(in_sources, listed, "update sim/runner/src/world/probes.yaml");
}

/// The names that begin the lines of a block, which only one file of the database has.
fn variants(opening: &str) -> Vec<String> {
    let working = sources().iter().filter(|source| is_database(&source.path));
    let files: Vec<&str> =
        working.map(|source| source.text.as_str()).filter(|text| text.lines().any(|line| line == opening)).collect();
    let [text] = files[..] else { panic!("{} files have `{opening}`", files.len()) };
    let lines = text.lines().skip_while(|line| *line != opening).take_while(|line| *line != "}");
    let entries =
        lines.filter_map(|line| line.strip_prefix("    ")).filter(|line| line.starts_with(char::is_uppercase));
    entries.map(|line| line.chars().take_while(char::is_ascii_alphanumeric).collect()).collect()
}

/// The names of all sites, limits included.
fn sites() -> BTreeSet<String> {
    names(sites_in)
}

/// The names that `find` finds in the engine and the node. Each must occur once.
fn names(find: fn(&str) -> Vec<String>) -> BTreeSet<String> {
    let mut places: BTreeMap<String, usize> = BTreeMap::new();
    for name in database().flat_map(find) {
        *places.entry(name).or_default() += 1;
    }
    let twice: Vec<&String> = places.iter().filter(|(_, places)| **places > 1).map(|(name, _)| name).collect();
    assert!(twice.is_empty(), "duplicate names: {twice:?}");
    places.into_keys().collect()
}

/// The text of each source file of the database.
fn database() -> impl Iterator<Item = &'static str> {
    sources().iter().filter(|source| is_database(&source.path)).map(|source| source.text.as_str())
}

/// The name in each call of `probe`. Other functions of that name do not begin with a string.
fn probes_in(text: &str) -> Vec<String> {
    let literals = text.split("probe(").skip(1).filter_map(|arguments| arguments.trim_start().strip_prefix('"'));
    literals.filter_map(|literal| Some(literal.split_once('"')?.0.to_string())).collect()
}

fn sites_in(text: &str) -> Vec<String> {
    first_strings(text, &[".fires(", ".fires_one_in(", "linger(", ".stall(", "Limit::new("])
}

fn limits_in(text: &str) -> Vec<String> {
    first_strings(text, &["Limit::new("])
}

/// The first string in the arguments of each of these calls.
fn first_strings(text: &str, calls: &[&str]) -> Vec<String> {
    let calls = calls.iter().flat_map(|call| text.split(*call).skip(1));
    let named = calls.filter_map(|arguments| {
        let (before, rest) = arguments.split_once('"')?;
        (!before.contains([')', ';'])).then(|| rest.split('"').next().unwrap_or_default().to_string())
    });
    named.collect()
}

#[test]
fn sites_are_found_however_the_call_is_broken() {
    let text = "if x.buggify().fires(\"a\") {}\nlinger(\n    &core.world,\n    \"b\",\n).await;\nb.fires_one_in(5, \"c\");\nfires(site); \"d\"";
    assert_eq!(sites_in(text), ["a", "c", "b"]);
    assert_eq!(sites_in("const E: Limit<u8> =\n    Limit::new(\"e\", 9, 1);"), ["e"]);
}
