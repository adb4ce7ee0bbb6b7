//! Validates the `expect` section, rejecting expectations that are vacuous or contradict each other.
//!
//! An expectation is useful only if a run could fail it, so always-true comparisons are rejected, as are expectations about
//! operations that the mix never sends. The result is in reporting order.

use serde::de::DeserializeOwned;

use super::super::checks::{Check, Metric};
use super::super::comparison::{Comparison, Selection, Unit};
use super::super::raw;
use super::super::workload::PerKind;
use super::Validator;
use super::truth;
use crate::history::OperationKind;
use crate::yaml::{self, Contradiction, FieldPath, MapOrList, Node, Text, TextMapOrList, units};

const IS_PURPOSE: &str = "the required bound, e.g. \">= 60%\" or \"<= 30ms\" (in quotes)";

/// The entries under `expect`.
type Entries<'e> = [&'e (String, Node)];

impl Validator {
    pub(super) fn expect(&mut self, node: &Node, mix: PerKind<u32>) -> Vec<Check> {
        let notes_before = self.notes.len();
        let path = FieldPath::root().key("expect");
        let entries = &yaml::entries(node, &path, &Check::keys(), &mut self.notes);
        let mut expect = Vec::new();
        let linearizable = self.entry(entries, "linearizable");
        let linearizable = self.optional(&linearizable, truth);
        if linearizable == Some(false) && mix.write == 0 && mix.delete == 0 {
            self.refuse(path.key("linearizable"), Contradiction::NothingToViolate);
        }
        expect.extend(linearizable.map(Check::Linearizable));
        for metric in Metric::ALL {
            expect.extend(self.bound(entries, *metric, linearizable == Some(true), mix));
        }
        let converged = self.entry(entries, "converged");
        match self.optional(&converged, truth) {
            Some(true) => expect.push(Check::Converged),
            Some(false) => self.refuse(path.key("converged"), Contradiction::ConvergedFalse),
            None => {}
        }
        match self.entry(entries, "availability") {
            None => {}
            Some(TextMapOrList::Text(text)) => {
                let is = self.comparison(&Some(text), Unit::Share);
                expect.extend(is.map(|is| Check::Availability { of: Selection::default(), is }));
            }
            Some(TextMapOrList::Map(raw)) => expect.extend(self.availability(&raw, &path.key("availability"), mix)),
            Some(TextMapOrList::List(demands)) => {
                for (position, raw) in demands.iter().enumerate() {
                    expect.extend(self.availability(raw, &path.key("availability").index(position), mix));
                }
            }
        }
        match self.entry(entries, "latency") {
            None => {}
            Some(MapOrList::Map(raw)) => expect.extend(self.latency_demand(&raw, &path.key("latency"), mix)),
            Some(MapOrList::List(demands)) => {
                for (position, raw) in demands.iter().enumerate() {
                    expect.extend(self.latency_demand(raw, &path.key("latency").index(position), mix));
                }
            }
        }
        let recovers_within = self.entry(entries, "recovers_within");
        expect.extend(self.optional(&recovers_within, units::time).map(|micros| Check::RecoversWithin { micros }));
        expect.extend(self.load_checks(entries).into_iter().map(Check::Load));
        if expect.is_empty() && self.notes.len() == notes_before {
            self.refuse(path, Contradiction::NothingExpected);
        }
        expect.sort_by_cached_key(Check::rank);
        expect
    }

    /// The value of a key under `expect`; `None` if it is missing or null.
    fn entry<T: DeserializeOwned>(&mut self, entries: &Entries<'_>, key: &str) -> Option<T> {
        let (_, node) = entries.iter().find(|(name, node)| name == key && *node != Node::Null)?;
        yaml::value(node, &FieldPath::root().key("expect").key(key), &mut self.notes)
    }

    fn bound(
        &mut self,
        entries: &Entries<'_>,
        metric: Metric,
        is_linearizable: bool,
        mix: PerKind<u32>,
    ) -> Option<Check> {
        let declared = metric.declaration();
        let text: Text = self.entry(entries, declared.key)?;
        let check = Check::Bound(metric, self.comparison(&Some(text.clone()), declared.unit)?);
        for kind in declared.needs {
            self.must_be_sent(*kind, &text.path, mix);
        }
        if is_linearizable && check.demands_anomalies() {
            self.refuse(text.path, Contradiction::AnomalyOfALinearizableRun { demand: check.to_string() });
        }
        Some(check)
    }

    fn availability(&mut self, raw: &raw::Availability, path: &FieldPath, mix: PerKind<u32>) -> Option<Check> {
        let of = self.selection(&raw.kind, &raw.during, &raw.through, path, mix);
        Some(Check::Availability { of, is: self.comparison_required(&raw.is, Unit::Share, path)? })
    }

    fn latency_demand(&mut self, raw: &raw::LatencyDemand, path: &FieldPath, mix: PerKind<u32>) -> Option<Check> {
        let purpose = "read, write or delete; their latencies are measured separately";
        self.refuse_if_missing(&raw.kind, path, "kind", purpose);
        let purpose = "the latency percentile, e.g. p99 or max";
        self.refuse_if_missing(&raw.percentile, path, "percentile", purpose);
        let of = self.selection(&raw.kind, &raw.during, &raw.through, path, mix);
        let percentile = self.optional(&raw.percentile, units::percentile);
        let includes_failed = self.optional(&raw.include_failed, truth).unwrap_or(true);
        let is = self.comparison_required(&raw.is, Unit::Time, path)?;
        Some(Check::Latency { of, percentile_ppm: percentile?, includes_failed, is })
    }

    fn selection(
        &mut self,
        kind: &Option<Text>,
        during: &Option<Text>,
        through: &Option<Vec<Text>>,
        path: &FieldPath,
        mix: PerKind<u32>,
    ) -> Selection {
        let named = self.kind(kind);
        if let (Some(named), Some(text)) = (named, kind) {
            self.must_be_sent(named, &text.path, mix);
        }
        if through.as_ref().is_some_and(Vec::is_empty) {
            self.refuse(path.key("through"), Contradiction::GroupEmpty);
        }
        let mut nodes = Vec::new();
        for text in through.as_deref().unwrap_or_default() {
            let Some(node) = self.node(text) else { continue };
            if nodes.contains(&node) {
                self.refuse(text.path.clone(), Contradiction::NodeDescribedTwice { node: node.to_string() });
            }
            nodes.push(node);
        }
        Selection { kind: named, during: self.window(during), through: nodes }
    }

    fn must_be_sent(&mut self, kind: OperationKind, path: &FieldPath, mix: PerKind<u32>) {
        if mix.of(kind) == 0 {
            self.refuse(path.clone(), Contradiction::KindAbsent { kind: kind.name() });
        }
    }

    fn comparison_required(&mut self, text: &Option<Text>, unit: Unit, path: &FieldPath) -> Option<Comparison> {
        self.refuse_if_missing(text, path, "is", IS_PURPOSE);
        self.comparison(text, unit)
    }

    fn comparison(&mut self, text: &Option<Text>, unit: Unit) -> Option<Comparison> {
        self.optional(text, |text| {
            let comparison = Comparison::parse(text, unit)?;
            match comparison.trivial() {
                None => Ok(comparison),
                Some(holds) => {
                    let always = if holds { "always" } else { "never" };
                    Err(Contradiction::Trivial { comparison: comparison.to_string(), always }.into())
                }
            }
        })
    }
}
