//! The terminal report, in 80 columns.
//! Paths are never broken, so that they can be copied.

use super::facts::{Finding, Report};
use crate::describe::printable;

const COLUMNS: usize = 80;

impl Report {
    /// The report for a terminal, without a final newline.
    pub fn text(&self) -> String {
        let verdict = format!("{}  ", self.verdict.word());
        let mut lines = wrap(&verdict, &self.headline());
        for (label, value) in self.scope() {
            lines.extend(labelled(label, &value));
        }
        for (finding, number) in self.findings.iter().zip(1..) {
            lines.push(String::new());
            lines.extend(wrap(&format!("{number}. "), &finding.cause));
            lines.push(finding.text());
        }
        if !self.notes.is_empty() {
            lines.extend([String::new(), "Notes".into()]);
            lines.extend(self.notes.iter().flat_map(|note| wrap(" - ", note)));
        }
        if let Some(out) = &self.out {
            lines.extend([String::new(), format!("report: {}/report.html", printable(out))]);
        }
        lines.join("\n")
    }
}

impl Finding {
    pub(super) fn text(&self) -> String {
        let mut lines: Vec<String> = self.details().iter().flat_map(|(label, value)| labelled(label, value)).collect();
        let printed = self.workload_output.lines().last();
        lines.extend(labelled("output", &printed.map_or("none yet".into(), |line| format!("ends with \"{line}\""))));
        lines.extend(labelled("check", &self.ending()));
        lines.extend(self.check_output.lines().flat_map(|line| wrap(&format!("{:13}| ", ""), line)));
        lines.push(format!("   {:10}{}/replay", "replay", printable(&self.kept)));
        lines.join("\n")
    }
}

fn labelled(label: &str, value: &str) -> Vec<String> {
    wrap(&format!("   {label:10}"), value)
}

/// Fills lines with words. The first starts with `prefix`, and the others are indented to match.
fn wrap(prefix: &str, text: &str) -> Vec<String> {
    let (mut lines, mut line, mut is_fresh) = (Vec::new(), prefix.to_string(), true);
    for word in printable(text).split(' ').filter(|word| !word.is_empty()) {
        if !is_fresh && line.chars().count() + 1 + word.chars().count() > COLUMNS {
            lines.push(std::mem::replace(&mut line, " ".repeat(prefix.len())));
        } else if !is_fresh {
            line.push(' ');
        }
        line.push_str(word);
        is_fresh = false;
    }
    lines.push(line);
    lines
}
