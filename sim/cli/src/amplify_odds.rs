//! The output of `storm amplify --seeds`: the probability of write stalls, and the changes that would help.
//!
//! The first entry is for the unchanged configuration; each of the others is for one change.

use std::time::Duration;

use stormglass_tools::amplify::Odds;

/// Formats the stall probabilities; empty if there are none.
pub(crate) fn odds_text(odds: &[Odds]) -> String {
    let Some((now, changes)) = odds.split_first() else { return String::new() };
    let Odds { seeds, stalls, .. } = now;
    let mut text = format!("\n\nWrites stalled in {stalls} of {seeds} seeds");
    if let Some(first) = now.first_seconds_median {
        let first = humantime::format_duration(Duration::from_secs(first as u64));
        text += &format!("; median time to the first stall: {first}");
    }
    text += &match now.headroom() * 100.0 {
        left if left < 0.0 => format!(".\nThe disk never catches up: demand exceeds its bandwidth by {:.0}%.\n", -left),
        left => format!(".\nAt the normal write rate, {left:.0}% of the disk bandwidth is unused.\n"),
    };
    text += &format!("\n  {:38}{:>11}{:>13}{:>11}\n", "change", "P(stall)", "stall time", "headroom");
    for odds in odds {
        let change = if odds.change.is_empty() { "no change" } else { &odds.change };
        let [held_back, of_time, left] = [odds.probability(), odds.held_back_part, odds.headroom()].map(percent);
        text += &format!("  {change:38}{held_back:>11}{of_time:>13}{left:>11}\n");
    }
    if changes.is_empty() && *stalls > 0 {
        text += "None of the single changes tried helps.\n";
    }
    text.truncate(text.trim_end().len());
    text
}

fn percent(part: f64) -> String {
    format!("{:.1}%", part * 100.0)
}
