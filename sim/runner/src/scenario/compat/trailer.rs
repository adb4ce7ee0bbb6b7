//! Converts between a `Scenario` and a released [`Plan`], which has no fields for newer keys.
//!
//! Programs parse a plan, edit it and run it, so the plan must carry those keys. They follow its description as JSON, in a trailer of
//! `Plan::about`. A scenario without them has no trailer. The simulator's own code never passes plans around.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use stormglass_harness::load::LoadPlan;

use super::super::validate::checks_of;
use super::super::write::check_lines;
use super::super::{ColdKeyspace, Component, DataModel, FaultEntry, OperatorPlan, Scenario, VersionPlan, WorkloadKind};
use super::types::{Expectation, Plan, Target, WorkloadPlan};

/// Separates the description from the trailer.
const SEPARATOR: &str = "\n\u{1e}extras: ";

/// Stands in a plan for a workload that `Target` lacks.
const PLACEHOLDER: Target = Target::Keyspace;

/// Whether a description could be mistaken for one with a trailer.
pub(in super::super) fn is_reserved_text(about: &str) -> bool {
    about.contains(SEPARATOR)
}

/// Releases before the key `generated` recognised a generated scenario by its name.
pub(in super::super) fn has_generated_name(name: &str) -> bool {
    name.starts_with("generated from seed ")
}

#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Trailer {
    version: Option<VersionPlan>,
    gc_grace_micros: Option<u64>,
    buggify_sites: Option<BTreeSet<String>>,
    keyspaces: Vec<ColdKeyspace>,
    operator: OperatorPlan,
    models: BTreeSet<DataModel>,
    components: BTreeSet<Component>,
    burst: Option<u32>,
    races: bool,
    /// The sections `machines` and `load`, in YAML.
    load: String,
    /// Set only if the name says otherwise.
    is_generated: Option<bool>,
    /// The name of a newer workload.
    workload: Option<String>,
    /// Newer faults in YAML, each with its position among all faults.
    faults: Vec<(usize, String)>,
    /// Newer checks, as lines below `expect`.
    checks: Vec<String>,
}

impl Plan {
    /// The text of the scenario's `about` key.
    pub fn description(&self) -> &str {
        self.about.split_once(SEPARATOR).map_or(&self.about, |(description, _)| description)
    }

    fn trailer(&self) -> Trailer {
        self.about.split_once(SEPARATOR).and_then(|(_, json)| serde_json::from_str(json).ok()).unwrap_or_default()
    }
}

impl From<&Plan> for Scenario {
    fn from(plan: &Plan) -> Self {
        let trailer = plan.trailer();
        let mut workload = plan.workload.working();
        workload.burst = trailer.burst.filter(|_| workload.operations.is_empty()).unwrap_or(1);
        workload.races = trailer.races;
        let named = WorkloadKind::ALL.iter().find(|(name, _)| trailer.workload.as_deref() == Some(name));
        if let Some((_, kind)) = named.filter(|_| plan.workload.target == PLACEHOLDER) {
            workload.target = *kind;
        }
        let mut faults: Vec<FaultEntry> = plan.faults.iter().map(FaultEntry::from).collect();
        for (position, text) in &trailer.faults {
            let position = faults.len().min(*position);
            faults.splice(position..position, FaultEntry::from_yaml(text));
        }
        let mut expect: Vec<_> = plan.expect.iter().map(Expectation::working).collect();
        for check in trailer.checks.iter().flat_map(|line| checks_of(line, &workload)) {
            let position = expect.iter().position(|later| later.rank() > check.rank()).unwrap_or(expect.len());
            expect.insert(position, check);
        }
        Self {
            name: plan.name.clone(),
            about: plan.description().to_string(),
            file: plan.file.clone(),
            seed: plan.seed,
            is_generated: trailer.is_generated.unwrap_or_else(|| has_generated_name(&plan.name)),
            cluster: plan.cluster.clone(),
            zones: plan.workload.zones.clone(),
            version: trailer.version,
            gc_grace_micros: trailer.gc_grace_micros,
            buggify_sites: trailer.buggify_sites,
            keyspaces: trailer.keyspaces,
            models: trailer.models,
            components: trailer.components,
            operator: trailer.operator,
            network: plan.network.clone(),
            disk: plan.disk.clone(),
            clocks: plan.clocks.clone(),
            workload,
            load: LoadPlan::from_yaml(&trailer.load),
            faults,
            expect,
            at_least: plan.at_least,
            at_least_recoveries: plan.at_least_recoveries,
        }
    }
}

impl Scenario {
    /// The released form, from which `Scenario::from` gives an equal scenario.
    pub fn to_plan(&self) -> Plan {
        let target = Target::of(self.workload.target);
        let newer_faults = self.faults.iter().enumerate().filter(|(_, fault)| fault.released().is_none());
        let newer_checks: Vec<_> =
            self.expect.iter().filter(|check| Expectation::of(check).is_none()).cloned().collect();
        let trailer = Trailer {
            version: self.version.clone(),
            gc_grace_micros: self.gc_grace_micros,
            buggify_sites: self.buggify_sites.clone(),
            keyspaces: self.keyspaces.clone(),
            operator: self.operator,
            models: self.models.clone(),
            components: self.components.clone(),
            burst: Some(self.workload.burst).filter(|burst| *burst > 1),
            races: self.workload.races,
            load: self.load.to_yaml(),
            is_generated: Some(self.is_generated)
                .filter(|is_generated| *is_generated != has_generated_name(&self.name)),
            workload: target.is_none().then(|| self.workload.target.name().to_string()),
            faults: newer_faults.map(|(position, fault)| (position, fault.to_yaml())).collect(),
            checks: check_lines(&newer_checks),
        };
        let mut about = self.about.clone();
        if trailer != Trailer::default() {
            about.extend([SEPARATOR, &serde_json::to_string(&trailer).expect("a trailer serializes to JSON")]);
        }
        Plan {
            name: self.name.clone(),
            about,
            file: self.file.clone(),
            seed: self.seed,
            cluster: self.cluster.clone(),
            network: self.network.clone(),
            disk: self.disk.clone(),
            clocks: self.clocks.clone(),
            workload: WorkloadPlan::of(&self.workload, target.unwrap_or(PLACEHOLDER), &self.zones),
            faults: self.faults.iter().filter_map(FaultEntry::released).collect(),
            expect: self.expect.iter().filter_map(Expectation::of).collect(),
            at_least: self.at_least,
            at_least_recoveries: self.at_least_recoveries,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::parse;
    use super::*;

    #[test]
    fn library_and_generated_scenarios_round_trip_through_a_plan() {
        let library = scenarios::LIBRARY.iter().map(|entry| Scenario::parse(entry.name, entry.text).unwrap());
        for scenario in library.chain((1..=100).map(Scenario::generate)) {
            assert_eq!(Scenario::from(&scenario.to_plan()), scenario);
        }
    }

    #[test]
    fn an_edited_plan_keeps_its_newer_keys() {
        let text = |nodes| {
            format!(
                "name: a\nabout: b\ncluster: {{ nodes: {nodes}, metadata: true, gc_grace: 5s }}\nmodels: [keys]\n\
                 expect: {{ recovers_within: 3s, converged: true }}"
            )
        };
        let mut plan = parse("x.yaml", &text(3)).unwrap();
        plan.cluster.node_count = 5;
        assert_eq!(plan.description(), "b");
        assert_eq!(Scenario::from(&plan), Scenario::parse("x.yaml", &text(5)).unwrap());
    }

    #[test]
    fn a_plan_without_newer_keys_has_no_trailer() {
        assert_eq!(parse("x.yaml", "name: a\nabout: b\nexpect: { converged: true }").unwrap().about, "b");
    }

    #[test]
    fn a_file_from_before_the_generated_key_is_recognised_by_its_name() {
        let is_generated = |lines: &str| {
            let scenario =
                Scenario::parse("x.yaml", &format!("{lines}\nabout: b\nexpect: {{ converged: true }}")).unwrap();
            assert!(scenario.is_valid());
            Scenario::from(&scenario.to_plan()).is_generated
        };
        assert!(is_generated("name: generated from seed 7") && is_generated("name: a\ngenerated: true"));
        assert!(!is_generated("name: a") && !is_generated("name: generated from seed 7\ngenerated: false"));
    }
}
