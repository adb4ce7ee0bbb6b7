//! Generates `sim/museum/README.md` from the records, so that no score is written by hand.
//!
//! The score counts every mutant, also those without a record.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use super::generated::{Score, Totals};
use super::mutant::{CONTROL, Definition, Mutant};
use super::record::{Record, Results};

const HEAD: &str = "\
# Mutants

Each file here is a known bug: one that another database had, or one that this design invites. `storm museum` builds the mutants into a
scratch copy of the source tree and searches for each as for an unknown bug. The share that it finds is the simulator's score.

Nearly all mutants share one program, in which the environment variable `STORM_MUTANT` switches one on by its number. The production
source has no such switch. A mutant that changes a constant, a type or a signature gets a build of its own.

Every mutant gets the same search. The scenario library (`storm run`) has five shares of the CPU time, and generated scenarios
(`storm fuzz swarm`) have two; crash states and disk faults (`storm crashes`), `storm transactions`, `storm consensus` and `storm threads` have one each.
A campaign that never executes the mutated files is left out. The unchanged program (`control`) must pass.
An interrupted run resumes, and a longer `--time` repeats only the searches that found nothing.

If the search misses a mutant, a *directed run* tries its previous failing case and the campaign that its file names. That shows that a
check detects the bug, but does not count in the score. `storm museum --replay` runs only the failing case that is recorded for each
mutant. A change of timing or of the generator can make such a case pass; search for that mutant again then.

- **seeds**: how many the successful campaign had tried, in the median search.
- **CPU s**: the time of all campaigns together until then.
- **shrunk to**: what `storm shrink` leaves in 20 seconds of the first failing generated scenario with twenty faults or more, or else of
  the scenario that the search found.

The checks have been adapted to many of these mutants, including those marked `blind`, so the score is a regression check. The benchmarks give
its [time limits](../docs/benchmarks.md#mutation-score), and the results for [held-out mutants](../docs/benchmarks.md#held-out-mutants).

";

const GENERATED: &str = "\
## Score of the generated campaign alone

`storm museum --generated` gives each mutant the seeds of `storm fuzz swarm` from `--first-seed` on. A mutant is *reached* in a seed that executes the
block around its edits, *behaves differently* if that seed's traces change, and is *detected* if the seed fails.

";

const TAIL: &str = "
## Adding a mutant

1. Choose a mistake in `engine/src` or `cluster/node/src` that a reviewer could miss.
2. Copy a file here to `NNN-name.yaml` with a new number. Fill in `title`, `origin`, `mechanism`, `check` and `campaign`; `blind: true`
   marks a held-out mutant. Each edit names an `item` (`function`, `CONSTANT`, `Type` or `Type::method`), the code to `replace`, and what
   to replace it `with`. Both need balanced brackets, and the code must occur once in items of that name. The file, layout and comments do
   not matter. Write full paths instead of adding imports.
3. `storm museum --check` verifies that it applies, and `storm museum --only 'NNN*'` searches for it. If it compiles alone but not behind
   the switch, add `own_build: true`. If it is missed, the simulator lacks a check or a scenario.
4. `storm museum --readme` writes this page and `results.jsonl`.

Renaming an item or changing the replaced code makes a mutant stale. `storm museum --check` then names it, and the edit to update.
";

/// The page.
pub(super) fn page(mutants: &[Mutant], results: &Results, scores: &BTreeMap<String, Score>) -> String {
    let mut page = HEAD.to_string();
    let bugs: Vec<(&Mutant, Option<&Record>)> =
        mutants.iter().filter(|exhibit| exhibit.name != CONTROL).map(|bug| (bug, results.of(&bug.name))).collect();
    let is_blind = |(bug, _): &&(&Mutant, Option<&Record>)| bug.definition.blind;
    let all: Vec<_> = bugs.iter().collect();
    let blind: Vec<_> = bugs.iter().filter(is_blind).collect();
    page.push_str(&generated_alone(mutants, scores));
    page.push_str("## Score of all campaigns together\n\n");
    put(&mut page, &format!("- {}", score("all mutants", &all)));
    let records = || all.iter().filter_map(|(_, record)| *record);
    let directed = records().filter(|record| record.directed.is_some()).count();
    if directed > 0 {
        put(&mut page, &format!("- {directed} more fail in a directed run"));
    }
    let earlier = all.iter().filter(|(_, record)| record.is_some_and(|record| results.is_earlier(record))).count();
    if earlier > 0 {
        put(&mut page, &format!("- {earlier} were last searched for in an earlier source tree"));
    }
    if !blind.is_empty() {
        let of = "mutants marked `blind`";
        put(&mut page, &format!("- {}", score(of, &blind)));
    }
    let is_earlier = results.of(CONTROL).is_some_and(|record| results.is_earlier(record));
    let when = if is_earlier { ", in an earlier source tree" } else { "" };
    put(&mut page, &format!("- control: {}{when}", control(results.of(CONTROL))));
    page.push_str("\n## Mutants\n\n");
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
    page + TAIL
}

/// How many were found, and how fast most of them were.
fn score(of: &str, bugs: &[&(&Mutant, Option<&Record>)]) -> String {
    let looked_for: Vec<&Record> = bugs.iter().filter_map(|(_, record)| *record).collect();
    if looked_for.is_empty() {
        return format!("{of}: none of {} scored yet", bugs.len());
    }
    let found: Vec<_> = looked_for.iter().filter_map(|record| record.median()).collect();
    let percent = found.len() * 100 / bugs.len().max(1);
    let mut seeds: Vec<u64> = found.iter().filter_map(|search| Some(search.found.as_ref()?.seeds)).collect();
    let mut seconds: Vec<f64> = found.iter().map(|search| search.processor_seconds).collect();
    seeds.sort_unstable();
    seconds.sort_by(f64::total_cmp);
    let middle = found.len() / 2;
    let how_fast = match (seeds.get(middle), seconds.get(middle), seconds.last()) {
        (Some(seeds), Some(seconds), Some(most)) => {
            format!("; half of them within {seeds} seeds and {seconds:.1} CPU s, the slowest took {most:.0} CPU s")
        }
        _ => String::new(),
    };
    let waiting = bugs.len() - looked_for.len();
    let waiting = if waiting == 0 { String::new() } else { format!("; {waiting} not scored yet") };
    format!("{of}: found {} of {} ({percent}%){how_fast}{waiting}", found.len(), bugs.len())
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
    let begin = format!("| [{title}]({}.yaml) | {origin}", bug.name);
    let Some(record) = record else { return format!("{begin} | not scored yet | | | | |") };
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

/// The totals for each first seed and time limit, and the mutants that were missed.
fn generated_alone(mutants: &[Mutant], scores: &BTreeMap<String, Score>) -> String {
    let scored: Vec<(&Mutant, &Score)> = mutants.iter().filter_map(|it| Some((it, scores.get(&it.name)?))).collect();
    if scored.is_empty() {
        return String::new();
    }
    let mut page = GENERATED.to_string();
    let search = |score: &Score| (score.first_seed.unwrap_or(1), score.limit as u64);
    for (seed, limit) in scored.iter().map(|(_, score)| search(score)).collect::<BTreeSet<_>>() {
        let totals = Totals::of(scored.iter().map(|(_, score)| *score).filter(|score| search(score) == (seed, limit)));
        put(&mut page, &format!("- from seed {seed}, in {limit} CPU s each, {}", totals.text()));
    }
    put(&mut page, "\n| missed | seeds | reached in | behaved differently in |\n|---|--:|--:|--:|");
    for (mutant, Score { seeds, reached, differed, .. }) in scored.iter().filter(|(_, score)| score.detected.is_none())
    {
        let title = mutant.definition.title.replace('|', "\\|");
        put(&mut page, &format!("| [{title}]({}.yaml) | {seeds} | {reached} | {differed} |", mutant.name));
    }
    page + "\n"
}

#[cfg(test)]
mod tests {
    use super::super::finder::{Finder, Finding, Search};
    use super::*;

    #[test]
    fn the_page_has_the_score_and_the_misses_in_it() {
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
        let finding = Finding {
            finder: Finder::Library,
            check: "lost_writes".to_string(),
            words: String::new(),
            replay: String::new(),
            failing: None,
            seeds: 17,
        };
        for (name, found) in [("001-a", Some(finding)), ("002-b", None)] {
            let search = Search { first_seed: 1, found, seeds: 170, processor_seconds: 3.25 };
            let (name, text) = (name.to_string(), String::new);
            let record = Record {
                name,
                title: text(),
                patch: text(),
                source: text(),
                build_seconds: 1.0,
                shrunk: None,
                directed: None,
                budget: None,
                searches: vec![search],
            };
            results.add(record).expect("written");
        }
        let page = page(&mutants, &results, &BTreeMap::new());
        assert!(page.contains("all mutants: found 1 of 3 (33%); half of them within 17 seeds and 3.2 CPU s"), "{page}");
        assert!(page.contains("| [a \\| b](001-a.yaml) | none | library | lost_writes | 17 | 3.2 |  |"), "{page}");
        assert!(page.contains("| **missed** | | | > 3 | |") && page.contains("- **late**"), "{page}");
        assert!(page.contains("not scored yet") && page.contains("control: not run yet"), "{page}");
    }
}
