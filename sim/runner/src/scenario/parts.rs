//! Splits a scenario into the parts that can be left out one by one: its faults, its clocks, and each setting that is not the default.
//!
//! The parts are entries of its YAML, so a new key needs no code here, and a part that is left out takes its default.

use super::{PerKind, Recoveries, Scenario};
use crate::yaml::{Node, field, list, load, map};

/// What a scenario keeps in any case.
const FIXED: [&str; 8] =
    ["name", "about", "seed", "generated", "expect", "at_least", "workload.duration", "workload.operations"];

/// The maps and lists whose entries are parts.
const SPLIT: [&str; 14] = [
    "cluster",
    "operator",
    "network",
    "network.links",
    "disk",
    "disk.nodes",
    "workload",
    "workload.consistency",
    "clocks",
    "faults",
    "keyspaces",
    "models",
    "components",
    "buggify_sites",
];

/// A fault or a setting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Part {
    /// Its key, or that of its list: `cluster.durability`, `faults`.
    pub key: String,
    /// In YAML's flow style.
    pub value: String,
    /// Its position among all entries.
    index: usize,
}

/// A scenario, from which others with fewer parts can be made. None of them demands a least number of operations.
#[derive(Debug)]
pub struct Parts {
    file: String,
    tree: Node,
    all: Vec<Part>,
}

impl Parts {
    pub fn of(scenario: &Scenario) -> Self {
        let scenario =
            Scenario { at_least: PerKind::default(), at_least_recoveries: Recoveries::default(), ..scenario.clone() };
        let tree = load::tree(&scenario.to_yaml(&[])).unwrap_or(Node::Null);
        let mut all = Vec::new();
        filter(&tree, "", &mut |key, node| {
            all.push(Part { key: key.to_string(), value: flow(node), index: all.len() });
            true
        });
        let mut parts = Self { file: scenario.file.clone(), tree, all };
        // Backwards, because a default follows from earlier keys.
        for position in (0..parts.all.len()).rev() {
            let part = parts.all.remove(position);
            if parts.with_only(&parts.all).as_ref() != Some(&scenario) {
                parts.all.insert(position, part);
            }
        }
        parts
    }

    /// In the order of the scenario's file.
    pub fn all(&self) -> &[Part] {
        &self.all
    }

    /// The scenario with these parts; `None` if it is invalid, because one of them needs a part that is missing.
    pub fn with_only(&self, kept: &[Part]) -> Option<Scenario> {
        let mut count = 0;
        let tree = filter(&self.tree, "", &mut |_, _| {
            count += 1;
            kept.iter().any(|part| part.index == count - 1)
        });
        let Node::Map(mut entries) = tree else { return None };
        Scenario::from_tree(&self.file, &Node::Map(entries.clone())).ok().or_else(|| {
            // An empty list of sites differs from none, but is valid only with `cluster.buggify`.
            entries.retain(|(_, node)| *node != Node::List(Vec::new()));
            Scenario::from_tree(&self.file, &Node::Map(entries)).ok()
        })
    }
}

/// A copy of the map or list at `path`, with the parts that `keep` accepts.
fn filter(node: &Node, path: &str, keep: &mut dyn FnMut(&str, &Node) -> bool) -> Node {
    match node {
        Node::List(items) => Node::List(items.iter().filter(|item| keep(path, item)).cloned().collect()),
        Node::Map(entries) => {
            let mut kept = Vec::new();
            for (name, value) in entries {
                let key = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
                if SPLIT.contains(&key.as_str()) {
                    kept.push((name.clone(), filter(value, &key, keep)));
                } else if FIXED.contains(&key.as_str()) || keep(&key, value) {
                    kept.push((name.clone(), value.clone()));
                }
            }
            Node::Map(kept)
        }
        Node::Null | Node::Scalar(_) => node.clone(),
    }
}

fn flow(node: &Node) -> String {
    match node {
        Node::Null => "~".to_string(),
        Node::Scalar(text) => text.clone(),
        Node::List(items) => list(items.iter().map(flow)),
        Node::Map(entries) => map(entries.iter().map(|(key, value)| field(key, flow(value)))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parts_are_what_differs_from_the_defaults() {
        let text = "name: a\nabout: b\ncluster: { nodes: 4, replication: 3 }\nworkload: { consistency: { write: one } }\n\
                    faults: [{ at: 1s, isolate: { node: n4 } }]\nexpect: { converged: true }";
        let parts = Parts::of(&Scenario::parse("x.yaml", text).expect("a scenario"));
        let keys: Vec<&str> = parts.all().iter().map(|part| part.key.as_str()).collect();
        assert_eq!(keys, ["cluster.nodes", "workload.consistency.write", "faults"]);
        assert_eq!(parts.with_only(&parts.all()[1..]), None, "the fault needs its node");
        assert_eq!(parts.with_only(&[]).expect("the defaults").cluster.node_count, 3);
    }

    #[test]
    fn a_generated_scenario_is_the_sum_of_its_parts() {
        for seed in 1..=20 {
            let scenario = Scenario { at_least: PerKind::default(), ..Scenario::generate(seed) };
            let parts = Parts::of(&scenario);
            assert_eq!(parts.with_only(parts.all()), Some(scenario));
        }
    }
}
