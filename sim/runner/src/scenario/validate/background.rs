//! The keys `cluster.gc_grace`, `buggify_sites`, `keyspaces`, `models`, `components` and `operator`.
//!
//! A key that could have no effect in its scenario is refused.

use std::collections::BTreeSet;

use super::super::background::{ColdKeyspace, Component, DataModel, KeyspaceKind, OperatorPlan};
use super::super::plan::ClusterPlan;
use super::super::raw;
use super::Validator;
use super::truth;
use crate::scenario::{Condition, Cue, FaultEntry, Start};
use crate::world::BUGGIFY_SITES;
use crate::world::PROBES;
use crate::yaml::{Contradiction, FieldPath, Flaw, Text, units, word};

/// Each keyspace adds a client, and rows to every disk image of the ledger.
const KEYSPACES_MAX: usize = 16;

impl Validator {
    /// A fault at a probe that the code does not have would never begin.
    pub(super) fn known_probes(&mut self, faults: &[FaultEntry]) {
        let known: Vec<_> = PROBES.keys().map(|name| (name.as_str(), ())).collect();
        for (position, fault) in faults.iter().enumerate() {
            if let Start::When(Condition { what: Cue::Probe { probe, .. }, .. }) = fault.times
                && let Err(flaw) = word(probe, &known)
            {
                self.refuse(FieldPath::root().key("faults").index(position).key("when").key("probe"), flaw);
            }
        }
    }

    pub(super) fn models(&mut self, names: &[Text]) -> BTreeSet<DataModel> {
        let known = [&DataModel::ALL[..], &[DataModel::TABLES]].concat();
        names.iter().filter_map(|name| self.parsed(name, |text| word(text, &known))).collect()
    }

    pub(super) fn components(&mut self, names: &[Text]) -> BTreeSet<Component> {
        names.iter().filter_map(|name| self.parsed(name, |text| word(text, &Component::ALL))).collect()
    }

    pub(super) fn gc_grace(&mut self, text: &Option<Text>, cluster: &ClusterPlan) -> Option<u64> {
        self.optional(text, |text| match units::time(text)? {
            micros if micros / 4 >= cluster.coordinator_timeout_micros => Ok(micros),
            _ => Err(Flaw::NotUnderstood {
                text: text.to_string(),
                expected: "at least four times the cluster's timeout",
            }),
        })
    }

    pub(super) fn buggify_sites(&mut self, sites: &[Text], cluster: &ClusterPlan) -> BTreeSet<String> {
        if !cluster.buggify {
            let (key, reason) = ("buggify_sites", "no site is active without `cluster: { buggify: true }`");
            self.refuse(FieldPath::root().key(key), Contradiction::MeansNothing { key, reason });
        }
        let known: Vec<_> = BUGGIFY_SITES.iter().map(|site| (*site, *site)).collect();
        let read = |text: &str| match text {
            "the protocol version of clients" => {
                Err(Flaw::NotUnderstood { text: text.to_string(), expected: "a site of this build; remove this one" })
            }
            _ => word(text, &known),
        };
        let sites = sites.iter().filter_map(|site| self.parsed(site, read));
        sites.map(String::from).collect()
    }

    pub(super) fn cold_keyspaces(&mut self, raw: &[raw::Keyspace], cluster: &ClusterPlan) -> Vec<ColdKeyspace> {
        let path = FieldPath::root().key("keyspaces");
        if raw.len() > KEYSPACES_MAX {
            let text = format!("{} keyspaces", raw.len());
            self.refuse(path.clone(), Flaw::NotUnderstood { text, expected: "a list of at most 16" });
        }
        let keyspace = |(position, raw): (usize, &raw::Keyspace)| {
            let (path, nodes) = (path.index(position), u64::from(cluster.node_count));
            let purpose = "lww, siblings, linearizable, document or wide";
            self.refuse_if_missing(&raw.kind, &path, "kind", purpose);
            let number = |text: &str| units::whole_number(text, 1, u64::from(u16::MAX));
            let replication = self.value(&raw.replication, u64::from(cluster.replication), number);
            if replication > nodes {
                self.refuse(path.key("replication"), Contradiction::ReplicationExceedsNodes { replication, nodes });
            }
            let kind = self.value(&raw.kind, KeyspaceKind::Lww, |text| word(text, &KeyspaceKind::ALL));
            ColdKeyspace { kind, replication: replication as u16 }
        };
        raw.iter().enumerate().map(keyspace).collect()
    }

    pub(super) fn operator(&mut self, raw: &raw::Operator, cluster: &ClusterPlan) -> OperatorPlan {
        let operator = OperatorPlan {
            backups: self.optional(&raw.backups, truth),
            foreign_node: self.value(&raw.foreign_node, false, truth),
            accepts_loss: self.value(&raw.accepts_loss, false, truth),
            reopens: self.value(&raw.reopens, false, truth),
            clone: self.value(&raw.clone, false, truth),
            swaps_addresses: self.value(&raw.swap_addresses, false, truth),
            access: self.value(&raw.access, false, truth),
            disasters: self.value(&raw.disasters, false, truth),
            skips_chores: !self.value(&raw.chores, true, truth),
            feed: self.value(&raw.feed, false, truth),
            joins_micros: self.optional(&raw.joins_at, crate::yaml::units::time),
        };
        if let Some((text, micros)) = raw.joins_at.as_ref().zip(operator.joins_micros) {
            self.before_the_end(micros, text);
            if operator.backups != Some(false) || cluster.partition_count <= cluster.node_count.into() {
                let reason = "it needs more partitions than nodes, and `backups: false`";
                self.refuse(text.path.clone(), Contradiction::MeansNothing { key: "joins_at", reason });
            }
        }
        let path = FieldPath::root().key("operator");
        if operator.uses_addresses() && cluster.node_count < 3 {
            let key = if operator.clone { "clone" } else { "swap_addresses" };
            self.refuse(path.key(key), Contradiction::MeansNothing { key, reason: "it needs at least three nodes" });
        }
        if operator.disasters && !operator.allows_disasters(cluster) {
            let reason = "it needs three nodes, `durability: always` and `backups: false`, and rules out `access`";
            self.refuse(path.key("disasters"), Contradiction::MeansNothing { key: "disasters", reason });
        }
        if raw.chores.is_some() && !cluster.buggify {
            let reason = "only a cluster with `buggify` has chores";
            self.refuse(path.key("chores"), Contradiction::MeansNothing { key: "chores", reason });
        }
        if operator.foreign_node && operator.backups != Some(true) {
            let (key, reason) = ("foreign_node", "it affects only backups; set `backups: true`");
            self.refuse(path.key(key), Contradiction::MeansNothing { key, reason });
        }
        operator
    }
}
