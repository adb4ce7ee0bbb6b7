//! Validates a raw scenario and converts it to a `Scenario`, collecting all errors.
//!
//! Every reader returns a value: the file's, the default if it is absent, or a harmless placeholder if it is invalid, in which case
//! an error is recorded. One error therefore hides no other, and a plan is returned only if there were none. This file has the entry
//! point and shared readers; each submodule handles its own sections of the format.

mod background;
mod cluster;
mod expect;
mod operations;
mod version;
mod workload;

use std::ops::{Deref, DerefMut};

use ::cluster::metadata::WriteOrder;

use super::plan::Scenario;
use super::plan::has_generated_name;
use super::workload::Window;
use super::{Check, KeyspaceKind, WorkloadKind, raw};
use crate::history::OperationKind;
use crate::yaml::{Checker, Contradiction, FieldPath, Flaw, Note, Text, units, word};

const NAME_PURPOSE: &str = "the property or bug that the scenario demonstrates, as a sentence";
const ABOUT_PURPOSE: &str = "a description of the scenario, in a few sentences";
const EXPECT_PURPOSE: &str = "the conditions for passing, e.g. `expect: { linearizable: true }`";

/// Builds the scenario, or returns all validation errors.
pub(super) fn scenario(file: &str, raw: &raw::Scenario) -> Result<Scenario, Vec<Note>> {
    let mut checker = Validator::default();
    let root = FieldPath::root();
    let name = checker.required(&raw.name, &root, "name", NAME_PURPOSE);
    let about = checker.required(&raw.about, &root, "about", ABOUT_PURPOSE);
    let is_generated = checker.value(&raw.generated, has_generated_name(&name), truth);
    let seed = checker.value(&raw.seed, 1, |text| units::whole_number(text, 0, u64::MAX));

    let cluster = checker.cluster(&raw.cluster.clone().unwrap_or_default());
    let raw_workload = raw.workload.clone().unwrap_or_default();
    checker.has_metadata = true;
    let mut workload = checker.workload(&raw_workload, cluster.replication, cluster.node_count);
    checker.node_count = cluster.node_count;
    checker.client_count = workload.client_count;
    checker.duration_micros = workload.duration_micros;
    checker.list_operations(&raw_workload, &mut workload);

    let zones = checker.zones(&raw.cluster.clone().unwrap_or_default());
    let network = checker.network(&raw.network.clone().unwrap_or_default(), &zones);
    let disk = checker.disk(&raw.disk.clone().unwrap_or_default());
    let clocks = checker.clocks(raw.clocks.as_deref().unwrap_or_default());
    let faults = checker.faults(raw.faults.as_deref().unwrap_or_default());
    checker.known_probes(&faults);
    let gc_grace_micros = raw.cluster.as_ref().and_then(|raw| checker.gc_grace(&raw.gc_grace, &cluster));
    let buggify_sites = raw.buggify_sites.as_ref().map(|sites| checker.buggify_sites(sites, &cluster));
    let keyspaces = checker.cold_keyspaces(raw.keyspaces.as_deref().unwrap_or_default(), &cluster);
    let operator = checker.operator(&raw.operator.clone().unwrap_or_default(), &cluster);
    let models = checker.models(raw.models.as_deref().unwrap_or_default());
    let components = checker.components(raw.components.as_deref().unwrap_or_default());
    let version = raw.cluster.as_ref().and_then(|raw| checker.version(raw));
    let at_least = raw.at_least.clone().unwrap_or_default();
    let at_least_recoveries = checker.at_least_recoveries(&at_least);
    let at_least = checker.at_least(&at_least, &workload);
    checker.refuse_if_missing(&raw.expect, &root, "expect", EXPECT_PURPOSE);
    let expect = raw.expect.as_ref().map(|expect| checker.expect(expect, workload.mix)).unwrap_or_default();

    let load = checker.load(&raw.machines, &raw.load);
    if checker.notes.is_empty() {
        let checks: Vec<_> = expect.iter().filter_map(Check::of_load).collect();
        checker.suit_load(&checks, &load, !faults.is_empty());
    }
    if raw.load.is_some() && !workload.operations.is_empty() {
        checker.refuse(root.key("load"), Contradiction::DrawnBesideListed { key: "load" });
    }
    if operator.feed && !matches!(workload.target.kind(), Some(KeyspaceKind::Linearizable | KeyspaceKind::Document)) {
        let reason = "it needs the target `registers` or `documents`";
        checker.refuse(root.key("operator").key("feed"), Contradiction::MeansNothing { key: "feed", reason });
    }
    let has_orders = version.as_ref().is_none_or(|version| ::cluster::Feature::WriteOrders.is_in(version.start));
    if cluster.order == WriteOrder::Clock && !(has_orders && workload.target == WorkloadKind::Keyspace) {
        let reason = "it needs the target `keyspace`, and cluster version 6";
        checker.refuse(root.key("cluster").key("order"), Contradiction::MeansNothing { key: "order", reason });
    }
    if !checker.notes.is_empty() {
        return Err(checker.0.notes);
    }
    Ok(Scenario {
        name,
        about,
        file: file.to_string(),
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
        at_least,
        at_least_recoveries,
    })
}

/// A [`Checker`] that also reads the sections of this database's scenarios.
#[derive(Default)]
struct Validator(Checker);

impl Deref for Validator {
    type Target = Checker;

    fn deref(&self) -> &Checker {
        &self.0
    }
}

impl DerefMut for Validator {
    fn deref_mut(&mut self) -> &mut Checker {
        &mut self.0
    }
}

impl Validator {
    /// A window of the workload's time.
    fn window(&mut self, text: &Option<Text>) -> Option<Window> {
        let range = self.optional(text, units::time_range)?;
        let window = Window { from_micros: range.least_micros, until_micros: range.most_micros };
        if window.from_micros == window.until_micros || window.until_micros > self.duration_micros {
            let path = text.as_ref().map(|text| text.path.clone()).unwrap_or_default();
            let end = units::time_text(self.duration_micros);
            self.refuse(path, Contradiction::WindowOutside { window: window.to_string(), end });
        }
        Some(window)
    }

    fn kind(&mut self, text: &Option<Text>) -> Option<OperationKind> {
        self.optional(text, |text| word(text, &OperationKind::ALL.map(|kind| (kind.name(), kind))))
    }
}

fn truth(text: &str) -> Result<bool, Flaw> {
    word(text, &[("true", true), ("false", false)])
}
