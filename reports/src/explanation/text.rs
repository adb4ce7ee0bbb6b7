//! An explanation for a terminal of 80 columns.
//!
//! ```text
//!               c  n1 n2
//!   0.412031 s  ●─▶│  │   client put
//!   0.412090 s  │  ■  │   sync wal-000003.log
//! ```

use super::{Explanation, Step, time};
use crate::numbers::share;
use crate::tables::{COLUMNS, fold, plain, shortened};

const LANE: usize = 3;
const TIME: usize = 12;
const BAR: u64 = 40;

impl Explanation {
    /// The whole explanation.
    pub fn text(&self) -> String {
        let mut lines = fold(&format!("FAILS  {}", plain(&self.violated)), COLUMNS);
        lines.extend(fold(&plain(&self.detail), COLUMNS));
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
