//! Generates `sim/museum/README.md` from the records, so that no score is written by hand.
//!
//! The page has one score. Searches with different limits are listed, but never added up.

use std::collections::BTreeMap;
use std::fmt::Write;

use super::generated::{Score, Totals};
use super::mutant::{CONTROL, Definition, Mutant};
use super::record::{Record, Results};

const HEAD: &str = "\
# Mutants

Each file here is a known bug: one that another database had, or one that this design invites. `storm museum` builds the mutants into a
scratch copy of the source tree and searches for each as for an unknown bug.

Nearly all mutants share one program, in which the environment variable `STORM_MUTANT` switches one on by its number. The production
source has no such switch. A mutant that changes a constant, a type or a signature gets a build of its own.

";

const RECORDED: &str = "\
## Recorded cases

Without `--generated`, all campaigns search, and the failing case is recorded. The records are from searches of different lengths, so they
do not add up to a score.

The scenario library (`storm run`) has five shares of the CPU time, and generated scenarios
(`storm fuzz swarm`) have two; crash states and disk faults (`storm crashes`), `storm transactions`, `storm consensus` and `storm threads` have one each.
A campaign that never executes the mutated files is left out. The unchanged program (`control`) must pass.
An interrupted run resumes, and a longer `--time` repeats only the searches that found nothing. The library's share of `--time` must cover
one pass of it, whose cost `storm fuzz --seeds 1..1 --json` prints.

If the search misses a mutant, a *directed run* tries its previous failing case and the campaign that its file names. That shows that a
check detects the bug. `storm museum --replay` runs only the failing case that is recorded for each
mutant. A change of timing or of the generator can make such a case pass; search for that mutant again then.

- **seeds**: how many the successful campaign had tried, in the median search.
- **CPU s**: the time of all campaigns together until then.
- **shrunk to**: what `storm shrink` leaves in 20 seconds of the first failing generated scenario with twenty faults or more, or else of
  the scenario that the search found.

";

const GENERATED: &str = "\
## Mutation score

`storm museum --generated` gives each mutant the seeds of `storm fuzz swarm` from `--first-seed` on. A mutant is *reached* in a seed that executes the
block around its edits, *behaves differently* if that seed's traces change, and is *detected* if the seed fails. On a 2 GHz Xeon, a CPU
second is about two seeds. Each result is from the source tree in which that mutant was last searched for.

The checks and the generator have been adapted to many of these mutants, including those marked `blind`, so the score is a regression check.
[Held-out mutants](../docs/benchmarks.md#held-out-mutants) are found less often.

";

const TAIL: &str = "
## Adding a mutant

1. Choose a mistake in the engine, the node or a package below the node that a reviewer could miss.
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
    page.push_str(&generated_alone(mutants, scores));
    page.push_str(RECORDED);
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
    page + TAIL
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

    let mut page = GENERATED.to_string();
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

    use super::super::finder::{Finder, Finding, Search};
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
        let score = |name: &str, limit: u64, is_detected: bool| {
            let detected = is_detected.then(|| json!({ "seed": 1, "cpu_seconds": 1, "signature": "" }));
            let score = json!({
                "name": name, "patch": "", "source": "", "limit": limit, "seeds": 9, "reached": 2, "differed": 1,
                "detected": detected,
            });
            (name.to_string(), serde_json::from_value(score).expect("a score"))
        };
        let scores = BTreeMap::from([score("001-a", 30, true), score("002-b", 30, false), score("003-c", 120, true)]);
        let page = page(&mutants, &results, &scores);
        assert!(page.contains("30s`, of 2 mutants: 2 reached, 2 behaved differently, 1 detected (50%)"), "{page}");
        assert_eq!(page.matches('%').count(), 1, "{page}");
        assert!(page.contains("| [unseen](003-c.yaml) | 1 | 120s | detected |"), "{page}");
        assert!(page.contains("| [a \\| b](001-a.yaml) | none | library | lost_writes | 17 | 3.2 |  |"), "{page}");
        assert!(page.contains("| **missed** | | | > 3 | |") && page.contains("- **late**"), "{page}");
        assert!(page.contains("no record") && page.contains("control: not run yet"), "{page}");
    }
}
