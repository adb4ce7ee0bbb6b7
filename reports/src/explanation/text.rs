//! An explanation for a terminal of 80 columns.
//!
//! ```text
//!               c  n1 n2
//!   0.412031 s  ●─▶│  │   put
//!   0.412090 s  │  ■  │   sync wal-000003.log
//! ```

use super::{Explanation, Step, time};
use crate::numbers::share;
use crate::tables::{COLUMNS, fold, labelled, plain, shortened};

const LANE: usize = 3;
const TIME: usize = 12;
const BAR: u64 = 40;

/// Of a longer history, only the lines near the violation are shown.
const HISTORY_MAX: usize = 200;
const CONTEXT: usize = 10;

impl Explanation {
    /// The whole explanation.
    pub fn text(&self) -> String {
        let mut lines = fold(&format!("FAILS  {}", plain(&self.violated)), COLUMNS);
        lines.extend(fold(&plain(&self.detail), COLUMNS));
        lines.extend(self.parts_lines());
        lines.extend(self.history_lines());
        lines.extend(self.causes_text().map(|causes| format!("\n{causes}")));
        if !self.moments.is_empty() {
            lines.push("\nReplays with other random choices from each moment on, that still fail".to_string());
            for moment in &self.moments {
                let bar = "█".repeat((moment.failing * BAR / moment.replays) as usize);
                let share = share(moment.failing, moment.replays);
                lines.push(format!(
                    "{:>TIME$}  {bar:·<width$} {share:>6}",
                    time(moment.at_micros),
                    width = BAR as usize
                ));
            }
            lines.push(String::new());
            lines.extend(fold(&plain(&self.conclusion()), COLUMNS));
        }
        lines.join("\n")
    }

    fn parts_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (introduction, parts) in self.remaining_parts() {
            lines.push(format!("  {introduction}"));
            lines.extend(parts.iter().flat_map(|part| labelled("  - ", 4, part)));
        }
        lines.extend(self.shrinking_summary().iter().flat_map(|sentence| labelled("", 2, sentence)));
        if !lines.is_empty() {
            lines.insert(0, "\nCause".to_string());
        }
        lines
    }

    fn history_lines(&self) -> Vec<String> {
        if self.history.is_empty() {
            return Vec::new();
        }
        let entries = self.history_entries();
        let mut anchors: Vec<usize> = (0..entries.len()).filter(|index| entries[*index].is_involved).collect();
        let legend = if anchors.is_empty() { "" } else { " (* shows the violation)" };
        if anchors.is_empty() {
            anchors.push(entries.len());
        }
        let is_shown = |index: usize| {
            entries.len() <= HISTORY_MAX || anchors.iter().any(|anchor| anchor.abs_diff(index) <= CONTEXT)
        };
        let mut lines = vec![
            format!("\n{}{legend}", plain(&self.history_title())),
            format!("{:>TIME$} {:>8}  client node", "began", "took"),
        ];
        for (index, entry) in entries.iter().enumerate() {
            if is_shown(index) {
                let mark = if entry.is_involved { '*' } else { ' ' };
                let began = time(entry.at_micros);
                let start =
                    format!("{began:>TIME$} {:>8}  {:6} {:4}{mark}", entry.took, entry.client, entry.coordinator);
                lines.push(format!(
                    "{start} {}",
                    shortened(&entry.text, COLUMNS.saturating_sub(start.chars().count() + 1))
                ));
            } else if index == 0 || is_shown(index - 1) {
                lines.push(format!("{:>TIME$}", "..."));
            }
        }
        if entries.len() > HISTORY_MAX {
            lines.push(format!("  --out and --json have all {} operations.", self.history.len()));
        }
        lines
    }

    /// The steps that led to the violation; `None` if they are not known.
    pub fn causes_text(&self) -> Option<String> {
        let lanes = self.lanes();
        let names: String = lanes.iter().map(|lane| format!("{lane:LANE$}")).collect();
        let head = ["What led to it".to_string(), format!("{:TIME$}  {}", "", names.trim_end())];
        let width = COLUMNS.saturating_sub(TIME + 3 + LANE * lanes.len()).max(8);
        let rows = self.steps.iter().map(|step| {
            format!("{:>TIME$}  {}{}", time(step.at_micros), drawn(step, &lanes), shortened(&step.text, width))
        });
        (!self.steps.is_empty()).then(|| head.into_iter().chain(rows).collect::<Vec<_>>().join("\n"))
    }
}

fn drawn(step: &Step, lanes: &[&str]) -> String {
    let column = |name: &str| LANE * lanes.iter().position(|lane| *lane == name).unwrap_or(0);
    let mut cells: Vec<char> = lanes.iter().flat_map(|_| ['│', ' ', ' ']).collect();
    let to = column(&step.lane);
    match step.sender().map(column).filter(|from| *from != to) {
        Some(from) => {
            cells[from.min(to) + 1..from.max(to)].fill('─');
            cells[from] = '●';
            cells[if from < to { to - 1 } else { to + 1 }] = if from < to { '▶' } else { '◀' };
        }
        None => cells[to] = step.mark(),
    }
    cells.into_iter().collect()
}
