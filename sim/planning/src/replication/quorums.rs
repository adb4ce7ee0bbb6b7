//! The replication factors and levels worth comparing, and what each guarantees.
//!
//! Guarantees follow from the real placement, for every partition and the worst choice of failures. No sample could show that.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use cluster::coordinator::Level;
use cluster::world::NodeId;
use serde::Serialize;
use stormglass_runner::scenario::{PerKind, Scenario, WorkloadKind};

use crate::file::{Domain, WorkloadFile};

/// The largest replication factor that is tried, besides the file's own.
const REPLICATION_MAX: usize = 9;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Quorums {
    pub replication: usize,
    pub read: Level,
    pub write: Level,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Guarantees {
    /// Every read meets every acknowledged write.
    pub is_fresh: bool,
    /// Reads and writes go on after any tolerated loss.
    pub is_available: bool,
    /// No tolerated loss takes an acknowledged write.
    pub is_durable: bool,
    /// No tolerated loss takes every replica of a key.
    pub keeps_a_replica: bool,
}

impl fmt::Display for Quorums {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}/{}", self.replication, self.read, self.write)
    }
}

/// The file's own setting first.
pub(super) fn candidates(file: &WorkloadFile) -> Vec<Quorums> {
    let own = Quorums::of(file);
    let centres = file.data_centres();
    let mut factors = BTreeSet::from([3.min(file.nodes()), 5, 3 * centres]);
    factors.extend(file.targets.tolerates.iter().map(|(_, count)| 2 * count + 1));
    factors.retain(|factor| *factor <= file.nodes().min(REPLICATION_MAX));
    factors.insert(own.replication);
    let mut all = vec![own];
    for replication in factors {
        let mut pairs = vec![(Level::Quorum, Level::Quorum)];
        if file.scenario.workload.target == WorkloadKind::Rows {
            pairs.extend([(Level::ONE, Level::Quorum), (Level::Quorum, Level::ONE), (Level::ONE, Level::ONE)]);
            pairs.extend([(Level::ONE, Level::All), (Level::All, Level::ONE)]);
            // With one replica in each data centre, a local quorum is `one`.
            if centres > 1 && replication >= 2 * centres {
                let local = Level::LocalQuorum;
                pairs.extend([(local, local), (local, Level::Quorum), (Level::ONE, local)]);
            }
        }
        for (read, write) in pairs {
            let quorums = Quorums { replication, read, write };
            if !all.iter().any(|other| other.counts() == quorums.counts()) {
                all.push(quorums);
            }
        }
    }
    all
}

impl Quorums {
    pub(super) fn of(file: &WorkloadFile) -> Self {
        let PerKind { read, write, .. } = file.scenario.workload.consistency;
        Self { replication: file.scenario.cluster.replication.into(), read, write }
    }

    /// Equal for settings that differ only in name.
    fn counts(self) -> (usize, [Option<usize>; 2]) {
        let count = |level: Level| level.required(self.replication).ok().filter(|_| level != Level::LocalQuorum);
        (self.replication, [self.read, self.write].map(count))
    }

    pub(super) fn apply(self, scenario: &mut Scenario) {
        scenario.cluster.replication = self.replication as u16;
        scenario.workload.consistency = PerKind { read: self.read, write: self.write, delete: self.write };
    }

    pub(super) fn guarantees(self, file: &WorkloadFile) -> Result<Guarantees, String> {
        let scenario = &file.scenario;
        let nodes: Vec<NodeId> = scenario.cluster.nodes().collect();
        let placement = file.placement(self.replication)?;
        let sets: BTreeSet<&[NodeId]> = placement.all().map(|partition| placement.replicas(partition)).collect();
        let centres: BTreeSet<&str> = nodes.iter().map(|node| scenario.data_centre(*node)).collect();
        let mut all = Guarantees { is_fresh: true, is_available: true, is_durable: true, keeps_a_replica: true };
        for replicas in sets {
            let quorums = |level| centres.iter().map(|centre| Quorum::of(level, replicas, centre, scenario)).collect();
            let reads: Vec<Quorum> = quorums(self.read);
            let writes: Vec<Quorum> = quorums(self.write);
            all.is_fresh &= reads.iter().all(|read| writes.iter().all(|write| read.meets(write)));
            all.is_available &= reads.iter().chain(&writes).all(|quorum| quorum.voters.len() >= quorum.required);
            for &(domain, count) in &file.targets.tolerates {
                let lost = |nodes: &[NodeId]| most_lost(nodes, domain, count, scenario);
                // A data centre that is lost has no coordinators left.
                let serves = |quorum: &Quorum| {
                    (quorum.is_local && domain == Domain::DataCentre)
                        || quorum.voters.len() - lost(&quorum.voters) >= quorum.required
                };
                all.is_available &= reads.iter().chain(&writes).all(serves);
                all.is_durable &= writes.iter().all(|write| lost(&write.voters) < write.required);
                all.keeps_a_replica &= lost(replicas) < replicas.len();
            }
        }
        Ok(all)
    }
}

/// The replicas that count for a request through one data centre, and how many must answer.
struct Quorum {
    voters: Vec<NodeId>,
    required: usize,
    is_local: bool,
}

impl Quorum {
    fn of(level: Level, replicas: &[NodeId], centre: &str, scenario: &Scenario) -> Self {
        let is_local = level == Level::LocalQuorum;
        let voters: Vec<NodeId> =
            replicas.iter().copied().filter(|node| !is_local || scenario.data_centre(*node) == centre).collect();
        Self { required: level.required(voters.len()).unwrap_or(usize::MAX), voters, is_local }
    }

    /// Whether any two such quorums share a replica.
    fn meets(&self, other: &Self) -> bool {
        let shared = self.voters.iter().filter(|node| other.voters.contains(node)).count();
        let among_shared = |quorum: &Self| quorum.required.saturating_sub(quorum.voters.len() - shared);
        among_shared(self).saturating_add(among_shared(other)) > shared
    }
}

/// The most of `nodes` that `count` domains hold.
fn most_lost(nodes: &[NodeId], domain: Domain, count: usize, scenario: &Scenario) -> usize {
    let mut sizes = BTreeMap::<String, usize>::new();
    nodes.iter().for_each(|node| *sizes.entry(domain.of(scenario, *node)).or_default() += 1);
    let mut sizes: Vec<usize> = sizes.into_values().collect();
    sizes.sort_unstable();
    sizes.iter().rev().take(count).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(tolerates: &str) -> WorkloadFile {
        let text = format!(
            "cluster: {{ nodes: 6, zones: {{ n1: eu/a, n2: eu/b, n3: eu/c, n4: us/a, n5: us/b, n6: us/c }} }}\n\
             workload: {{ keys: 9 }}\ntargets: {{ tolerates: {{ {tolerates} }} }}"
        );
        WorkloadFile::parse("w.yaml", &text).unwrap()
    }

    #[test]
    fn guarantees_follow_the_placement_over_zones_and_data_centres() {
        for (tolerates, setting, fresh_available_durable) in [
            ("nodes: 1", "3 quorum/quorum", [true, true, true]),
            ("nodes: 2", "3 quorum/quorum", [true, false, false]),
            ("nodes: 2", "5 quorum/quorum", [true, true, true]),
            ("nodes: 1", "3 one/all", [true, false, true]),
            ("nodes: 1", "3 one/one", [false, true, false]),
            ("zones: 1", "6 local_quorum/local_quorum", [false, true, true]),
            ("zones: 1", "5 local_quorum/local_quorum", [false, false, true]),
            ("data_centres: 1", "6 local_quorum/local_quorum", [false, true, false]),
            ("data_centres: 1", "6 quorum/quorum", [true, false, true]),
            ("data_centres: 1", "3 quorum/quorum", [true, false, false]),
        ] {
            let file = file(tolerates);
            let quorums = candidates(&file).into_iter().find(|quorums| quorums.to_string() == setting).unwrap();
            let found = quorums.guarantees(&file).unwrap();
            assert_eq!(
                [found.is_fresh, found.is_available, found.is_durable],
                fresh_available_durable,
                "{tolerates}, {setting}"
            );
        }
    }

    #[test]
    fn settings_that_differ_only_in_name_are_tried_once() {
        let file = WorkloadFile::parse("w.yaml", "cluster: { nodes: 2 }\nworkload: { keys: 9 }").unwrap();
        let names: Vec<String> = candidates(&file).iter().map(ToString::to_string).collect();
        assert_eq!(names, ["2 quorum/quorum", "2 one/quorum", "2 quorum/one", "2 one/one"]);
    }
}
