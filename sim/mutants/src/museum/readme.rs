//! Generates the tables at the end of `sim/museum/RESULTS.md` from the records, so that no score is written by hand.
//!
//! The page has one score. Searches with different limits are listed, but never added up.

use std::collections::BTreeMap;
use std::fmt::Write;

use super::generated::{Score, Totals};
use super::mutant::{CONTROL, Definition, Mutant};
use super::record::{Record, Results};

/// The text above this line is written by hand.
const MARKER: &str = "<!-- `cargo museum --readme` writes the rest of this page. -->";

/// The page with new tables.
pub(super) fn updated(page: &str, mutants: &[Mutant], results: &Results, scores: &BTreeMap<String, Score>) -> String {
    let mut page = format!("{}{MARKER}\n\n", page.split(MARKER).next().unwrap_or_default());
    let bugs: Vec<(&Mutant, Option<&Record>)> =
        mutants.iter().filter(|exhibit| exhibit.name != CONTROL).map(|bug| (bug, results.of(&bug.name))).collect();
    page.push_str(&generated_alone(mutants, scores));
    page.push_str("## Recorded cases\n\n");
    let earlier = bugs.iter().filter(|(_, record)| record.is_some_and(|record| results.is_earlier(record))).count();
    if earlier > 0 {
        put(&mut page, &format!("{earlier} mutants were last searched for in an earlier source tree."));
    }
    let is_earlier = results.of(CONTROL).is_some_and(|record| results.is_earlier(record));
    let when = if is_earlier { ", in an earlier source tree" } else { "" };
    put(&mut page, &format!("The control: {}{when}.\n", control(results.of(CONTROL))));
    put(&mut page, "| mutant | origin | found by | check | seeds | CPU s | shrunk to |");
    put(&mut page, "|---|---|---|---|--:|--:|---|");
    bugs.iter().for_each(|(bug, record)| put(&mut page, &row(bug, *record)));
    let missed: Vec<_> =
        bugs.iter().filter(|(_, record)| record.is_some_and(|record| record.case().is_none())).collect();
    if !missed.is_empty() {
        page.push_str("\n## Missed\n\n");
        for (bug, _) in missed {
            let Definition { title, mechanism, check, campaign, .. } = &bug.definition;
            let campaign = if campaign.is_empty() { String::new() } else { format!("; in `{campaign}`") };
            put(&mut page, &format!("- **{title}**: {mechanism} Expected check: {check}{campaign}."));
        }
    }
    page
}

fn control(record: Option<&Record>) -> String {
    let Some(record) = record else { return "not run yet".to_string() };
    let seconds: f64 = record.searches.iter().map(|search| search.processor_seconds).sum();
    let seeds: u64 = record.searches.iter().map(|search| search.seeds).sum();
    match record.first_found().and_then(|search| search.found.as_ref()) {
        None => format!("nothing found in {seeds} seeds and {seconds:.0} CPU s"),
        Some(found) => format!("**found {}** (`{}`): {}", found.check, found.replay, found.words),
    }
}

fn row(bug: &Mutant, record: Option<&Record>) -> String {
    let cell = |text: &str| text.replace('|', "\\|");
    let (title, origin) = (cell(&bug.definition.title), cell(&bug.definition.origin));
    let blind = if bug.definition.blind { " `blind`" } else { "" };
    let begin = format!("| [{title}]({}.yaml){blind} | {origin}", bug.name);
    let Some(record) = record else { return format!("{begin} | no record | | | | |") };
    match record.median().and_then(|search| Some((search, search.found.as_ref()?))) {
        Some((search, found)) => {
            let (check, seeds, seconds) = (cell(&found.check), found.seeds, search.processor_seconds);
            let shrunk = record.shrunk.as_ref().map(ToString::to_string).unwrap_or_default();
            format!("{begin} | {} | {check} | {seeds} | {seconds:.1} | {shrunk} |", found.finder)
        }
        None => {
            let most = record.searches.iter().map(|search| search.processor_seconds).fold(0.0, f64::max);
            match &record.directed {
                Some(case) => format!("{begin} | directed run only | {} | | > {most:.0} | |", cell(&case.check)),
                None => format!("{begin} | **missed** | | | > {most:.0} | |"),
            }
        }
    }
}

fn put(page: &mut String, line: &str) {
    writeln!(page, "{line}").expect("writing to a string cannot fail");
}

/// The score of the search that most mutants got, its misses, and the mutants that got another search.
fn generated_alone(mutants: &[Mutant], scores: &BTreeMap<String, Score>) -> String {
    let mut by_search = BTreeMap::<(u64, u64), Vec<(&Mutant, &Score)>>::new();
    for mutant in mutants {
        let Some(score) = scores.get(&mutant.name) else { continue };
        by_search.entry((score.first_seed.unwrap_or(1), score.limit as u64)).or_default().push((mutant, score));
    }
    let mut searches: Vec<_> = by_search.into_iter().collect();
    searches.sort_by_key(|(_, scored)| std::cmp::Reverse(scored.len()));
    let Some((((seed, limit), scored), others)) = searches.split_first() else { return String::new() };
    let link = |mutant: &Mutant| format!("[{}]({}.yaml)", mutant.definition.title.replace('|', "\\|"), mutant.name);

    let mut page = "## Mutation score\n\n".to_string();
    let totals = Totals::of(scored.iter().map(|(_, score)| *score)).text();
    put(&mut page, &format!("**With `--first-seed {seed} --time {limit}s`, {totals}.**"));
    let left_out = mutants.iter().filter(|mutant| !mutant.is_control()).count().saturating_sub(scored.len());
    if left_out > 0 {
        put(&mut page, &format!("The other {left_out} have no result for this search."));
    }
    put(&mut page, "\n| missed | seeds | reached in | behaved differently in |\n|---|--:|--:|--:|");
    for (mutant, Score { seeds, reached, differed, .. }) in scored.iter().filter(|(_, score)| score.detected.is_none())
    {
        put(&mut page, &format!("| {} | {seeds} | {reached} | {differed} |", link(mutant)));
    }
    if !others.is_empty() {
        put(&mut page, "\n| outside the score | `--first-seed` | `--time` | result |\n|---|--:|--:|---|");
    }
    for ((seed, limit), scored) in others {
        for (mutant, score) in scored {
            let result = if score.detected.is_some() { "detected" } else { "**missed**" };
            put(&mut page, &format!("| {} | {seed} | {limit}s | {result} |", link(mutant)));
        }
    }
    page + "\n"
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::record::tests::record;
    use super::*;

    #[test]
    fn the_page_has_one_score_and_the_misses() {
        let folder = tempfile::tempdir().expect("create a temporary directory");
        let nothing = folder.path().join("nothing");
        let mut results = Results::read(&nothing, &folder.path().join("results.jsonl")).expect("no file");
        let bug = |name: &str, title: &str| {
            let mut bug = Mutant { name: name.to_string(), ..Mutant::control() };
            bug.definition.title = title.to_string();
            bug.definition.origin = "none".to_string();
            bug
        };
        let mutants = [bug("001-a", "a | b"), bug("002-b", "late"), bug("003-c", "unseen")];
        results.add(record("001-a", &[(3.25, true)])).expect("written");
        results.add(record("002-b", &[(3.25, false)])).expect("written");
        let score = |name: &str, limit: u64, is_detected: bool| {
            let detected = is_detected.then(|| json!({ "seed": 1, "cpu_seconds": 1, "signature": "" }));
            let score = json!({
                "name": name, "patch": "", "source": "", "limit": limit, "seeds": 9, "reached": 2, "differed": 1,
                "detected": detected,
            });
            (name.to_string(), serde_json::from_value(score).expect("a score"))
        };
        let scores = BTreeMap::from([score("001-a", 30, true), score("002-b", 30, false), score("003-c", 120, true)]);
        let page = updated("# Mutants\n", &mutants, &results, &scores);
        assert!(page.starts_with("# Mutants\n") && page == updated(&page, &mutants, &results, &scores));
        assert!(page.contains("30s`, of 2 mutants: 2 reached, 2 behaved differently, 1 detected (50%)"), "{page}");
        assert_eq!(page.matches('%').count(), 1, "{page}");
        assert!(page.contains("| [unseen](003-c.yaml) | 1 | 120s | detected |"), "{page}");
        assert!(page.contains("| [a \\| b](001-a.yaml) | none | library | converged | 3 | 3.2 |  |"), "{page}");
        assert!(page.contains("| **missed** | | | > 3 | |") && page.contains("- **late**"), "{page}");
        assert!(page.contains("no record") && page.contains("control: not run yet"), "{page}");
    }
}
