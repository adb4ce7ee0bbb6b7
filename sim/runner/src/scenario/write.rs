//! Serializes a scenario as a file that loads back to an equal scenario. Used to save generated and shrunk scenarios.
//!
//! ```text
//!   # comment lines: seed, signature, how to replay
//!   name, about, seed
//!   cluster, network, disk, clocks                 a line each; every value stated, none left to a default
//!   workload, operations, faults, expect           a line for each item
//!   at_least
//! ```
//!
//! Every `match` here is exhaustive, so a new action, expectation or setting does not compile until it can be written. The tests
//! check the round trip.
//!
//! The output does not preserve the original file's comments or omitted defaults.

use std::collections::BTreeMap;
use std::fmt::Write;

use cluster::world::NodeId;

use super::background::{ColdKeyspace, OperatorPlan};
use super::checks::Check;
use super::comparison::{Comparison, Operator, Selection, Unit};
use super::plan::has_generated_name;
use super::plan::{
    ClockPlan, ClusterPlan, Compaction, DiskPlan, Durability, NetworkPlan, Recoveries, Scenario, Survival,
};
use super::version::{Upgrade, VersionPlan};
use super::workload::{Coordinators, KeyDistribution, ListedOperation, PerKind, ReadBy, WorkloadSettings};
use crate::history::OperationKind;
use crate::yaml::{Latency, WHOLE_PPM, decimal_text, field, list, map, share_text, time_signed_text, time_text};

#[cfg(test)]
mod tests;

/// The wrap width of long text.
const LINE_LETTERS_MAX: usize = 110;

impl Scenario {
    /// Its YAML, with `comments` at the top. Loading that gives an equal scenario, except for the file name.
    pub fn to_yaml(&self, comments: &[String]) -> String {
        file_text(self, comments)
    }
}

fn file_text(plan: &Scenario, comments: &[String]) -> String {
    // `file` is not written: it is set when the file is loaded.
    let Scenario {
        name,
        about,
        file: _,
        seed,
        is_generated,
        cluster,
        zones,
        version,
        gc_grace_micros,
        buggify_sites,
        keyspaces,
        models,
        components,
        operator,
        network,
        disk,
        clocks,
        workload,
        load,
        faults,
        expect,
        at_least: PerKind { read, write, delete },
        at_least_recoveries: Recoveries { torn_tails, interrupted },
    } = plan;
    let mut text = String::new();
    for line in comments.iter().flat_map(|comment| comment.lines()) {
        let line: String = line.chars().map(|letter| if is_plain(letter) { letter } else { '?' }).collect();
        let _ = writeln!(text, "# {line}");
    }
    let _ = writeln!(text, "name: {}", quoted(name));
    let _ = writeln!(text, "about: {}", running_text(about));
    let _ = writeln!(text, "seed: {seed}");
    if *is_generated || has_generated_name(name) {
        let _ = writeln!(text, "generated: {is_generated}");
    }
    let _ = writeln!(text, "cluster: {}", self::cluster(cluster, zones, version.as_ref(), *gc_grace_micros));
    if let Some(sites) = buggify_sites {
        text.push_str(if sites.is_empty() { "buggify_sites: []\n" } else { "buggify_sites:\n" });
        sites.iter().for_each(|site| _ = writeln!(text, "  - {}", quoted(site)));
    }
    if !keyspaces.is_empty() {
        let _ = writeln!(text, "keyspaces: {}", list(keyspaces.iter().map(cold_keyspace)));
    }
    if !models.is_empty() {
        let _ = writeln!(text, "models: {}", list(models.iter().map(|model| model.name().to_string())));
    }
    if !components.is_empty() {
        let _ = writeln!(text, "components: {}", list(components.iter().map(|part| part.name().to_string())));
    }
    if *operator != OperatorPlan::default() {
        let _ = writeln!(text, "operator: {}", self::operator(*operator));
    }
    let _ = writeln!(text, "network: {}", self::network(network));
    let _ = writeln!(text, "disk: {}", self::disk(disk));
    if !clocks.is_empty() {
        let _ = writeln!(text, "clocks: {}", list(clocks.iter().map(clock)));
    }
    let _ = writeln!(text, "workload:{}", self::workload(workload));
    text.push_str(&load.to_yaml());
    if !faults.is_empty() {
        text.push_str("faults:\n");
        for planned in faults {
            let _ = writeln!(text, "  - {}", planned.to_yaml());
        }
    }
    text.push_str("expect:\n");
    for line in check_lines(expect) {
        let _ = writeln!(text, "  {line}");
    }
    let at_least = [
        field("read", read),
        field("write", write),
        field("delete", delete),
        field("torn_tails", torn_tails),
        field("interrupted_recoveries", interrupted),
    ];
    let _ = writeln!(text, "at_least: {}", map(at_least));
    text
}

/// Characters that need no escaping in YAML comments and text. Excludes control characters, line breaks and the byte order mark.
fn is_plain(letter: char) -> bool {
    matches!(letter, ' '..='~' | '\u{a0}'..='\u{2027}' | '\u{202a}'..='\u{d7ff}' | '\u{e000}'..='\u{fefe}'
        | '\u{ff00}'..='\u{fffd}' | '\u{10000}'..)
}

/// A double-quoted, escaped YAML string.
fn quoted(text: &str) -> String {
    let mut quoted = String::from("\"");
    for letter in text.chars() {
        match letter {
            '"' | '\\' => quoted.extend(['\\', letter]),
            letter if is_plain(letter) => quoted.push(letter),
            letter => {
                let _ = write!(quoted, "\\U{:08x}", u32::from(letter));
            }
        }
    }
    quoted.push('"');
    quoted
}

/// Writes long text as a folded block if that is lossless (single spaces, plain characters); otherwise quotes it.
fn running_text(text: &str) -> String {
    let foldable = !text.is_empty() && text.chars().all(is_plain) && !text.split(' ').any(str::is_empty);
    if !foldable {
        return quoted(text);
    }
    let mut folded = String::from(">-");
    let mut room = 0;
    for word in text.split(' ') {
        let letters = word.chars().count();
        if room < letters + 1 {
            folded.push_str("\n  ");
            room = LINE_LETTERS_MAX;
        } else {
            folded.push(' ');
        }
        folded.push_str(word);
        room = room.saturating_sub(letters + 1);
    }
    folded
}

fn cold_keyspace(ColdKeyspace { kind, replication }: &ColdKeyspace) -> String {
    map([field("kind", kind.name()), field("replication", replication)])
}

fn operator(
    OperatorPlan {
        backups,
        foreign_node,
        accepts_loss,
        reopens,
        clone,
        swaps_addresses,
        access,
        disasters,
        skips_chores,
        feed,
        joins_micros,
    }: OperatorPlan,
) -> String {
    let backups = backups.map(|backups| field("backups", backups));
    let rare = [
        ("reopens", reopens),
        ("clone", clone),
        ("swap_addresses", swaps_addresses),
        ("access", access),
        ("disasters", disasters),
        ("feed", feed),
    ];
    let rare = rare.into_iter().filter(|(_, is_set)| *is_set).map(|(key, _)| field(key, true));
    map(backups
        .into_iter()
        .chain([field("foreign_node", foreign_node), field("accepts_loss", accepts_loss)])
        .chain(rare)
        .chain(joins_micros.map(|micros| field("joins_at", time_text(micros))))
        .chain(skips_chores.then(|| field("chores", false))))
}

fn cluster(
    cluster: &ClusterPlan,
    zones: &BTreeMap<NodeId, String>,
    version: Option<&VersionPlan>,
    gc_grace_micros: Option<u64>,
) -> String {
    let ClusterPlan {
        node_count,
        replication,
        partition_count,
        durability,
        max_clock_offset_micros,
        coordinator_timeout_micros,
        wal_segment_bytes,
        memtable_bytes,
        memory_bytes,
        compaction,
        order,
        buggify,
    } = cluster;
    let compaction = match compaction {
        Compaction::Mixed => "mixed",
        Compaction::Leveled => "leveled",
        Compaction::Tiered => "tiered",
        Compaction::LazyLeveled => "lazy_leveled",
    };
    let durability = match durability {
        Durability::Always => "always".to_string(),
        Durability::Interval { micros } => format!("interval {}", time_text(*micros)),
        Durability::None => "none".to_string(),
    };
    let mut fields = vec![
        field("nodes", node_count),
        field("replication", replication),
        field("partitions", partition_count),
        field("durability", durability),
        field("max_clock_offset", time_text(*max_clock_offset_micros)),
        field("timeout", time_text(*coordinator_timeout_micros)),
        field("wal_segment_bytes", wal_segment_bytes),
        field("memtable_bytes", memtable_bytes),
        field("memory_bytes", memory_bytes),
        field("compaction", compaction),
        field("buggify", buggify),
    ];
    if *order == cluster::metadata::WriteOrder::Clock {
        fields.push(field("order", "clock"));
    }
    if let Some(VersionPlan { start, upgrades }) = version {
        fields.push(field("version", start));
        if !upgrades.is_empty() {
            let upgrade =
                |Upgrade { at_micros, to }: &Upgrade| map([field("at", time_text(*at_micros)), field("to", to)]);
            fields.push(field("upgrades", list(upgrades.iter().map(upgrade))));
        }
    }
    fields.extend(gc_grace_micros.map(|micros| field("gc_grace", time_text(micros))));
    if !zones.is_empty() {
        fields.push(field("zones", map(zones.iter().map(|(node, zone)| field(&node.to_string(), quoted(zone))))));
    }
    map(fields)
}

fn latency(latency: Latency) -> String {
    let Latency { median_micros, p99_micros } = latency;
    if median_micros == p99_micros {
        return time_text(median_micros);
    }
    map([field("median", time_text(median_micros)), field("p99", time_text(p99_micros))])
}

/// The latency, loss and duplication fields that are set.
fn weather(latency_given: Option<Latency>, loss_ppm: Option<u32>, duplicate_ppm: Option<u32>) -> Vec<String> {
    let fields = [
        latency_given.map(|given| field("latency", latency(given))),
        loss_ppm.map(|ppm| field("loss", share_text(ppm))),
        duplicate_ppm.map(|ppm| field("duplicate", share_text(ppm))),
    ];
    fields.into_iter().flatten().collect()
}

fn network(network: &NetworkPlan) -> String {
    let NetworkPlan { latency, loss_ppm, duplicate_ppm, links } = network;
    let mut fields = weather(Some(*latency), Some(*loss_ppm), Some(*duplicate_ppm));
    if !links.is_empty() {
        let links = links.iter().map(|link| {
            let ends = [field("from", list(&link.from)), field("to", list(&link.to))];
            map(ends.into_iter().chain(weather(link.latency, link.loss_ppm, link.duplicate_ppm)))
        });
        fields.push(field("links", list(links)));
    }
    map(fields)
}

fn disk(disk: &DiskPlan) -> String {
    let DiskPlan { latency: own, nodes, survival } = disk;
    let survival = match survival {
        Survival::Random => "random",
        Survival::Nothing => "nothing",
        Survival::Everything => "everything",
    };
    let mut fields = vec![field("latency", latency(*own)), field("survival", survival)];
    if !nodes.is_empty() {
        let nodes = nodes.iter().map(|(node, own)| map([field("node", node), field("latency", latency(*own))]));
        fields.push(field("nodes", list(nodes)));
    }
    map(fields)
}

fn clock(clock: &ClockPlan) -> String {
    let ClockPlan { node, skew_micros, drift_ppm } = clock;
    let (skew, drift) = (time_signed_text(*skew_micros), format!("{drift_ppm}ppm"));
    map([field("node", node), field("skew", skew), field("drift", drift)])
}

/// The lines below `workload:`.
fn workload(workload: &WorkloadSettings) -> String {
    let WorkloadSettings {
        client_count,
        duration_micros,
        operations_per_second,
        client_timeout_micros,
        key_count,
        distribution,
        mix,
        consistency,
        value_bytes_least,
        value_bytes_most,
        compressible,
        coordinators,
        target,
        read_by,
        read_all_one_in,
        remembers,
        burst,
        races,
        operations,
    } = workload;
    let levels = ["read", "write", "delete"].into_iter().zip([consistency.read, consistency.write, consistency.delete]);
    let mut fields = vec![
        field("clients", client_count),
        field("duration", time_text(*duration_micros)),
        field("timeout", time_text(*client_timeout_micros)),
        field("consistency", map(levels.map(|(kind, level)| field(kind, level)))),
    ];
    if !target.is_default_keyspace() {
        fields.push(field("target", target.name()));
    }
    if *read_by == ReadBy::Scan {
        fields.push(field("read_by", "scan"));
    }
    if *remembers {
        fields.push(field("remembers", true));
    }
    if *burst > 1 {
        fields.push(field("burst", burst));
    }
    if *races {
        fields.push(field("races", true));
    }
    if *read_all_one_in > 0 {
        fields.push(field("read_all_one_in", read_all_one_in));
    }
    if !compressible {
        fields.push(field("compressible", compressible));
    }
    // Validation rejects the random-workload keys when operations are listed.
    if operations.is_empty() {
        let distribution = match distribution {
            KeyDistribution::Uniform => "uniform".to_string(),
            KeyDistribution::Zipf { exponent_thousandths } => {
                map([field("zipf", decimal_text(u64::from(*exponent_thousandths), 1_000))])
            }
        };
        let coordinators = match coordinators {
            Coordinators::Any => "any",
            Coordinators::Owners => "owners",
            Coordinators::Outsiders => "outsiders",
        };
        let weights = [field("read", mix.read), field("write", mix.write), field("delete", mix.delete)];
        fields.extend([
            field("rate", format!("{operations_per_second}/s")),
            field("keys", map([field("count", key_count), field("distribution", distribution)])),
            field("mix", map(weights)),
            field("value_bytes", format!("{value_bytes_least}..{value_bytes_most}")),
            field("coordinators", coordinators),
        ]);
    } else {
        fields.push(field("keys", map([field("count", key_count)])));
        fields.push("operations:".to_string());
    }
    let mut text = String::new();
    for field in fields {
        let _ = write!(text, "\n  {field}");
    }
    for operation in operations {
        let _ = write!(text, "\n    - {}", listed(operation));
    }
    text
}

fn listed(operation: &ListedOperation) -> String {
    let ListedOperation { at_micros, client, kind, key, value_bytes, through } = operation;
    let mut fields = vec![
        field("at", time_text(*at_micros)),
        field("client", format!("c{client}")),
        field("kind", kind.name()),
        field("key", format!("k{key}")),
    ];
    if *kind == OperationKind::Write {
        fields.push(field("bytes", value_bytes));
    }
    fields.extend(through.map(|node| field("through", node)));
    map(fields)
}

/// The lines below `expect:`. Checks with the same key form one list.
fn check_lines(expectations: &[Check]) -> Vec<String> {
    let mut lines = Vec::new();
    let mut availability = Vec::new();
    let mut latencies = Vec::new();
    let mut recovery = None;
    for expectation in expectations {
        match expectation {
            Check::Bound(_, is) => lines.push(field(expectation.key(), comparison(*is))),
            Check::Linearizable(is) => lines.push(field(expectation.key(), is)),
            Check::Load(check) => lines.push(field(check.key(), check)),
            Check::Converged => lines.push(field(expectation.key(), true)),
            Check::Availability { of, is } => {
                availability.push(map(selection(of).into_iter().chain([field("is", comparison(*is))])));
            }
            Check::Latency { of, percentile_ppm, includes_failed, is } => {
                let percentile = match *percentile_ppm {
                    WHOLE_PPM => "max".to_string(),
                    ppm => format!("p{}", decimal_text(u64::from(ppm), 10_000)),
                };
                let mut demand = vec![field("percentile", percentile), field("is", comparison(*is))];
                if !includes_failed {
                    demand.push(field("include_failed", false));
                }
                latencies.push(map(selection(of).into_iter().chain(demand)));
            }
            Check::RecoversWithin { micros } => recovery = Some(field(expectation.key(), time_text(*micros))),
        }
    }
    for (name, demands) in [("availability", availability), ("latency", latencies)] {
        if !demands.is_empty() {
            lines.push(field(name, list(demands)));
        }
    }
    lines.extend(recovery);
    lines
}

fn selection(of: &Selection) -> Vec<String> {
    let Selection { kind, during, through } = of;
    let mut fields: Vec<String> = kind.iter().map(|kind| field("kind", kind.name())).collect();
    fields.extend(during.map(|window| field("during", window)));
    if !through.is_empty() {
        fields.push(field("through", list(through.iter().map(ToString::to_string))));
    }
    fields
}

/// Quoted unless it is a plain number, because `>` starts a block scalar in YAML.
fn comparison(is: Comparison) -> String {
    match (is.operator, is.unit) {
        (Operator::Equal, Unit::Count) => is.to_string(),
        (Operator::Equal | Operator::AtLeast | Operator::AtMost | Operator::MoreThan | Operator::LessThan, _) => {
            quoted(&is.to_string())
        }
    }
}
