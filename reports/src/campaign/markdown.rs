//! campaign.md: the Markdown version of the campaign page.
//!
//! ```text
//!   # Campaign        one sentence
//!   ## Failures by cause, ## Scenarios, ## Slowest runs     embeds coverage.svg and speed.svg
//! ```

use super::figures::{causes, growth, speed};
use super::page::{SLOWEST, replay, scenario_rows, slowest_rows, summary};
use super::{CampaignFacts, Extras};
use crate::numbers::count;
use crate::tables::{Column, Rows, escape};

/// Limit on the causes listed.
const CAUSES_MOST: usize = 50;

/// The report of a campaign as Markdown.
pub fn campaign_markdown(facts: &CampaignFacts) -> String {
    markdown_with(facts, &Extras::default())
}

pub(crate) fn markdown_with(facts: &CampaignFacts, Extras { matrix, probes, tally }: &Extras) -> String {
    let mut page = format!("# Campaign\n\n{}: {}\n", escape(&facts.source), summary(facts));
    page.extend(tally.notes(facts.cpu_micros()).iter().map(|note| format!("\n{note}.\n")));
    let all = causes(facts);
    if !all.is_empty() {
        let columns =
            [Column::Number("runs"), Column::Words("verdict"), Column::Words("cause"), Column::Words("replay")];
        let mut rows = Rows::new(columns.into_iter().collect());
        for cause in all.iter().take(CAUSES_MOST) {
            rows.push(vec![count(cause.runs), cause.verdict.to_string(), cause.name.clone(), replay(cause.first)]);
        }
        page.push_str(&format!("\n## Failures by cause\n\n{}", rows.markdown()));
        if all.len() > CAUSES_MOST {
            page.push_str(&format!("\nAnd {} more.\n", all.len() - CAUSES_MOST));
        }
    }
    if !tally.excused.is_empty() {
        page.push_str(&format!("\n## Excused errors\n\n{}", tally.rows().markdown()));
    }
    if let Some(matrix) = matrix {
        let notes = matrix.notes().join("\n\n");
        page.push_str(&format!("\n## Faults and features\n\n{notes}\n\n{}", matrix.rows().markdown()));
    }
    if let Some(probes) = probes {
        page.push_str(&format!("\n## Probes\n\n{}\n\n{}", probes.note(), probes.rows().markdown()));
    }
    if !growth(facts).is_empty() {
        page.push_str("\n## Coverage\n\n![Abstract states reached, over runs](coverage.svg)\n");
    }
    if !speed(facts).is_empty() {
        page.push_str("\n## Speed\n\n![Seeds per second, over CPU time](speed.svg)\n");
    }
    if !facts.runs.is_empty() {
        page.push_str(&format!("\n## Scenarios\n\n{}", scenario_rows(facts).markdown()));
        page.push_str(&format!("\n## The {SLOWEST} slowest runs\n\n{}", slowest_rows(facts).markdown()));
    }
    page
}
