//! Seeded draws of mechanical mutants: their selection, their listing and their result.
//!
//! A draw takes the sites whose numbers have the lowest hashes. So it contains every smaller draw of its seed, and an edit replaces few
//! of its mutants.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use reports::statistics::wilson;
use serde_json::json;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::Museum;
use super::anchor::Files;
use super::generated::Score;
use super::mutant::Mutant;
use crate::{Failed, print_as};

#[derive(Debug, Clone, Copy)]
pub(super) struct Draw {
    seed: u64,
    count: usize,
}

impl Draw {
    pub(super) fn parse(text: &str) -> Result<Self, &'static str> {
        let parse = |(seed, count): (&str, &str)| Some(Self { seed: seed.parse().ok()?, count: count.parse().ok()? });
        text.split_once(':').and_then(parse).filter(|draw| draw.count > 0).ok_or("expected SEED:N, such as 7:100")
    }
}

/// The mutants of all these draws, by number.
pub(super) fn drawn<'a>(sites: &'a [Mutant], draws: &[Draw]) -> BTreeMap<u32, &'a Mutant> {
    let of_draw = |draw: &Draw| {
        let mut sites: Vec<_> = sites.iter().map(|site| (site.number, site)).collect();
        // Hashed as text, so that no seed has the order of `--sample`.
        sites.sort_by_cached_key(|(number, _)| xxh3_64_with_seed(number.to_string().as_bytes(), draw.seed));
        sites.into_iter().take(draw.count)
    };
    draws.iter().flat_map(of_draw).collect()
}

/// The mutants of `--draw`, without those of `--except` and the harmless ones. Prints their counts.
pub(super) fn selected(
    arguments: &Museum,
    sites: &[Mutant],
    folder: &Path,
    is_json: bool,
) -> Result<Vec<Mutant>, Failed> {
    let labelled = labels(arguments.labels.as_deref().unwrap_or(&folder.join("harmless.txt")))?;
    let excepted = drawn(sites, &arguments.except);
    let mut mutants = drawn(sites, &arguments.draw);
    mutants.retain(|number, _| !excepted.contains_key(number));
    let count = mutants.len();
    mutants.retain(|number, _| !labelled.contains(number));
    let harmless = count - mutants.len();
    let text = format!("{count} of {} sites drawn; {harmless} left out as harmless", sites.len());
    print_as(is_json, json!({ "sites": sites.len(), "drawn": count, "harmless": harmless }), &text);
    Ok(mutants.into_values().cloned().collect())
}

fn labels(path: &Path) -> Result<BTreeSet<u32>, Failed> {
    let text = std::fs::read_to_string(path).map_err(|error| Failed::usage(format!("{}: {error}", path.display())))?;
    let parse = |(line, place): (&str, usize)| {
        let number = line.split_once(char::is_whitespace).and_then(|(name, _)| name.split('-').next()?.parse().ok());
        number.ok_or_else(|| Failed::usage(format!("{}:{place}: expected a number and a reason", path.display())))
    };
    text.lines()
        .map(str::trim)
        .zip(1..)
        .filter(|(line, _)| !line.is_empty() && !line.starts_with('#'))
        .map(parse)
        .collect()
}

/// Prints each mutant with `context` lines before and after it.
pub(super) fn list(mutants: &[Mutant], files: &Files, context: usize, is_json: bool) {
    for Mutant { name, number, definition, mechanical } in mutants {
        let Some(branch) = mechanical else { continue };
        let text = &files[&branch.file];
        let [first, last] = [branch.range.start, branch.range.end].map(|offset| text[..offset].matches('\n').count());
        let lines = text.lines().enumerate().take(last + context + 1).skip(first.saturating_sub(context));
        let mark = |index| if (first..=last).contains(&index) { '>' } else { ' ' };
        let code: String = lines.map(|(index, line)| format!("{} {line}\n", mark(index))).collect();
        let fields = json!({ "name": name, "number": number, "title": definition.title, "code": code });
        print_as(is_json, fields, &format!("{name}  {}\n{code}", definition.title));
    }
}

/// Prints the survivors, and the shares that were found within 10 and 100 CPU seconds and within `limit`.
pub(super) fn print_summary(mut scored: Vec<(&Mutant, Score)>, limit: f64, is_json: bool) {
    scored.sort_by_key(|(mutant, score)| (score.reached > 0, score.differed > 0, &mutant.definition.title));
    let mut lines = Vec::new();
    let mut survivors = Vec::new();
    for (Mutant { name, definition, .. }, score) in scored.iter().filter(|(_, score)| score.detected.is_none()) {
        let state = if score.reached == 0 { "unreached" } else { "reached" };
        let note = if score.reached > 0 && score.differed == 0 { " (no trace changed)" } else { "" };
        lines.push(format!("{state:9}  {name:20}  {}{note}", definition.title));
        survivors.push(json!({ "name": name, "title": definition.title, "state": state, "differed": score.differed }));
    }
    let all = scored.len();
    let mut within = Vec::new();
    for seconds in [10.0, 100.0].into_iter().filter(|seconds| *seconds < limit).chain([limit]).filter(|_| all > 0) {
        let found = scored.iter().filter(|(_, score)| score.is_found_within(seconds)).count();
        let share = found as f64 / all as f64;
        let (low, high) = wilson(share, all as f64);
        within.push(json!({ "cpu_seconds": seconds, "found": found, "share": share, "low": low, "high": high }));
        let [share, low, high] = [share, low, high].map(|share| (share * 100.0).round());
        lines.push(format!("within {seconds} CPU s: {found} of {all}, {share}% (95% interval {low}% to {high}%)"));
    }
    print_as(is_json, json!({ "bugs": all, "within": within, "survivors": survivors }), &lines.join("\n"));
}
