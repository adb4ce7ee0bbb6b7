//! cap.md: the Markdown version of the CAP report.
//!
//! ```text
//!   # CAP report   findings      ## pictures      ## In sentences      ## Against theory      ## Every figure
//! ```

use super::CapFacts;
use super::figures::figures;
use super::heat::Picture;
use super::page::{KINDS, findings, is_typical, kinds, opening, rows};
use super::sentences::sentence;
use crate::tables::{Column, Rows, escape};

/// Renders the CAP report as Markdown. It embeds the four heat maps from the same directory.
pub fn cap_markdown(facts: &CapFacts) -> String {
    let mut page = format!("# CAP report: guarantees and costs of each quorum\n\n{}\n\n", escape(&opening(facts)));
    page.push_str(&format!("{}\n\n", escape(&facts.setting)));
    for finding in findings(facts) {
        page.push_str(&format!("- {}\n", escape(&finding)));
    }
    for picture in Picture::ALL {
        let (title, caption) = (picture.title(), picture.caption());
        page.push_str(&format!("\n## {title}\n\n![{title}]({})\n\n{}\n", picture.file(), escape(caption)));
    }
    let kinds = kinds(facts);
    if !kinds.cells().is_empty() {
        page.push_str(&format!("\n## Other keyspace kinds\n\n{KINDS}\n\n{}", kinds.markdown()));
    }
    page.push_str("\n## Summary by fault\n");
    for fault in &facts.faults {
        page.push_str(&format!("\n### {}\n\n{}\n\n", escape(&fault.title), escape(&fault.about)));
        for cell in facts.cells.iter().filter(|cell| cell.fault == fault.key && is_typical(cell)) {
            page.push_str(&format!("- {}\n", escape(&sentence(cell, fault, &figures(cell)))));
        }
    }
    page.push_str(&format!("\n## Comparison with theory\n\n{}", theory(facts)));
    page.push_str("\n## Full results\n");
    for fault in &facts.faults {
        page.push_str(&format!("\n### {}\n\n{}", escape(&fault.title), rows(facts, fault).markdown()));
    }
    page.push_str(&format!("\n## How to reproduce\n\n```sh\n{}\n```\n", facts.command.replace('`', "")));
    page
}

fn theory(facts: &CapFacts) -> String {
    let demands: usize = facts.cells.iter().map(|cell| cell.theory.len()).sum();
    let mut against = Rows::new(vec![Column::Words("cell"), Column::Words("theory"), Column::Words("seen")]);
    for cell in &facts.cells {
        for fact in cell.theory.iter().filter(|fact| !fact.holds) {
            against.push(vec![cell.key.clone(), fact.claim.clone(), fact.seen.clone()]);
        }
    }
    match against.cells().len() {
        0 => format!("{demands} theoretical predictions, none contradicted.\n"),
        number => format!("{number} of {demands} theoretical predictions are contradicted:\n\n{}", against.markdown()),
    }
}
