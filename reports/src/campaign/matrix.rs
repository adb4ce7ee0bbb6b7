//! The matrix of faults against features: how many runs of a campaign combined each pair.
//!
//! An empty cell either has a reason why the pair cannot occur, or is a gap in the campaign.

use std::collections::BTreeSet;

use crate::numbers::count;
use crate::tables::{Column, Rows};

/// A number of runs, and the reason if the pair cannot occur.
type Cell = (u64, Option<&'static str>);

/// The runs in which a fault was active together with a feature.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OverlapMatrix {
    features: Vec<&'static str>,
    faults: Vec<(&'static str, Vec<Cell>)>,
}

impl OverlapMatrix {
    /// A matrix with these columns and no rows.
    pub fn new(features: Vec<&'static str>) -> Self {
        Self { features, faults: Vec::new() }
    }

    /// Adds a row: for each feature the number of runs, and the reason if the pair cannot occur.
    pub fn push(&mut self, fault: &'static str, mut cells: Vec<(u64, Option<&'static str>)>) {
        cells.resize(self.features.len(), (0, None));
        self.faults.push((fault, cells));
    }

    /// The runs that combined a pair.
    pub fn runs(&self, fault: &str, feature: &str) -> u64 {
        self.cells().find(|(row, column, _)| (*row, *column) == (fault, feature)).map_or(0, |(.., (runs, _))| runs)
    }

    /// The pairs of a fault and a feature that could occur, and did not.
    pub fn gaps(&self) -> Vec<(&'static str, &'static str)> {
        self.cells().filter(|(.., cell)| *cell == (0, None)).map(|(fault, feature, _)| (fault, feature)).collect()
    }

    fn cells(&self) -> impl Iterator<Item = (&'static str, &'static str, Cell)> {
        self.faults
            .iter()
            .flat_map(|(fault, row)| self.features.iter().zip(row).map(|(feature, cell)| (*fault, *feature, *cell)))
    }

    fn reasons(&self) -> Vec<&'static str> {
        let reasons: BTreeSet<_> =
            self.cells().filter_map(|(.., (runs, reason))| reason.filter(|_| runs == 0)).collect();
        reasons.into_iter().collect()
    }

    pub(super) fn rows(&self) -> Rows {
        let features = self.features.iter().map(|feature| Column::Number(feature));
        let (mut rows, reasons) =
            (Rows::new([Column::Words("fault")].into_iter().chain(features).collect()), self.reasons());
        let text = |(runs, reason): &Cell| match reasons.iter().position(|known| *runs == 0 && Some(*known) == *reason)
        {
            Some(place) => mark(place),
            None => count(*runs),
        };
        for (fault, cells) in &self.faults {
            rows.push([fault.to_string()].into_iter().chain(cells.iter().map(text)).collect());
        }
        rows
    }

    /// The paragraphs below the table.
    pub(super) fn notes(&self) -> Vec<String> {
        let (gaps, all) = (self.gaps().len(), self.cells().count());
        let summary = format!(
            "Runs in which the fault had an effect while the feature was active. {gaps} of {all} pairs could occur and did \
             not; filling them takes some thousand generated runs. scenarios/FAULTS.md describes the faults."
        );
        let reasons = self
            .reasons()
            .into_iter()
            .enumerate()
            .map(|(place, reason)| format!("{} Never generated: {reason}.", mark(place)));
        [summary].into_iter().chain(reasons).collect()
    }
}

/// The footnote mark of a reason.
fn mark(place: usize) -> String {
    "†".repeat(place + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_cell_is_a_gap_unless_it_has_a_reason() {
        let mut matrix = OverlapMatrix::new(vec!["move", "backup", "repair"]);
        matrix.push("crash", vec![(1_200, Some("unused")), (0, Some("it cannot be")), (0, None)]);
        assert_eq!(matrix.rows().cells(), [["crash", "1,200", "†", "0"]]);
        assert_eq!(matrix.gaps(), [("crash", "repair")]);
        assert_eq!(matrix.notes()[1..], ["† Never generated: it cannot be."]);
    }
}
