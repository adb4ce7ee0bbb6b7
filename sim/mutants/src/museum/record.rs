//! The result of the searches for each mutant, one JSON line each. The last line with a name counts.
//!
//! `sim/museum/results.jsonl` is what `RESULTS.md` shows; `OUT/results.jsonl` adds what runs on this machine have found since. A record is
//! current while its hashes match the mutant's edits and the source tree.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::finder::{Finding, Search};
use super::journal;
use super::mutant::{CONTROL, Mutant};
use super::shrink::Shrunk;
use crate::Failed;

/// The `--runs` and `--time` of a mutant's searches.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(super) struct Budget {
    pub(super) runs: u64,
    pub(super) seconds: f64,
}

/// The results of the searches for one mutant.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
pub(super) struct Record {
    pub(super) name: String,
    pub(super) title: String,
    /// The hash of the mutant's edits.
    pub(super) patch: String,
    /// The hash of the source tree without it.
    pub(super) source: String,
    pub(super) build_seconds: f64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) budget: Option<Budget>,
    pub(super) searches: Vec<Search>,
    /// How far the failure of the median search was shrunk.
    #[serde(default)]
    pub(super) shrunk: Option<Shrunk>,
    /// A failing case from `directed.rs`, if the searches missed the mutant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) directed: Option<Finding>,
}

impl Record {
    /// Whether searching again with `asked` would add nothing: the budget is the same, or less time was enough.
    pub(super) fn answers(&self, asked: Budget) -> bool {
        let was_enough =
            |used: Budget| used.runs == asked.runs && used.seconds < asked.seconds && self.median().is_some();
        self.budget.is_some_and(|used| used == asked || was_enough(used))
    }

    /// The median search by CPU time. Searches that found nothing count as the slowest.
    pub(super) fn median(&self) -> Option<&Search> {
        let mut sorted: Vec<&Search> = self.searches.iter().filter(|search| search.found.is_some()).collect();
        sorted.sort_by(|one, other| one.processor_seconds.total_cmp(&other.processor_seconds));
        sorted.get(self.searches.len() / 2).copied()
    }

    /// The failing case to replay.
    pub(super) fn case(&self) -> Option<&Finding> {
        self.median().and_then(|search| search.found.as_ref()).or(self.directed.as_ref())
    }

    /// Whether this is the unmutated program, in which nothing may be found.
    pub(super) fn is_control(&self) -> bool {
        self.name == CONTROL
    }

    /// Any search that found something.
    pub(super) fn first_found(&self) -> Option<&Search> {
        self.searches.iter().find(|search| search.found.is_some())
    }

    /// Whether the result is as expected: a mutant was found, or the control passed.
    pub(super) fn is_as_it_should_be(&self) -> bool {
        if self.is_control() { self.first_found().is_none() } else { self.median().is_some() }
    }
}

/// An upper bound on the median time of `all` searches, given those that `ended`. Zero if most found nothing; `None` if there is no bound
/// yet.
pub(super) fn middle_at_most(ended: &[Search], all: usize) -> Option<Duration> {
    let mut found: Vec<f64> =
        ended.iter().filter(|search| search.found.is_some()).map(|search| search.processor_seconds).collect();
    if 2 * (ended.len() - found.len()) > all {
        return Some(Duration::ZERO);
    }
    found.sort_by(f64::total_cmp);
    found.get(all / 2).map(|seconds| Duration::from_secs_f64(*seconds))
}

/// The file of results.
pub(super) struct Results {
    path: PathBuf,
    records: BTreeMap<String, Record>,
    /// The hash of the most recently searched source tree.
    source: String,
}

impl Results {
    /// Reads `kept` and then `path`, if they exist. New records go to `path`.
    pub(super) fn read(kept: &Path, path: &Path) -> Result<Self, Failed> {
        let records: Vec<Record> = journal::read(&[kept, path])?;
        let source = records.last().map(|record| record.source.clone()).unwrap_or_default();
        let records = records.into_iter().map(|record| (record.name.clone(), record)).collect();
        Ok(Self { path: path.to_path_buf(), records, source })
    }

    /// The newest record of each name as JSON lines, with those of the newest source tree last.
    pub(super) fn to_lines(&self) -> String {
        let (earlier, newest): (Vec<&Record>, Vec<&Record>) =
            self.records.values().partition(|record| self.is_earlier(record));
        journal::lines(earlier.into_iter().chain(newest))
    }

    /// Whether a record is from an earlier source tree than the most recently searched one.
    pub(super) fn is_earlier(&self, record: &Record) -> bool {
        record.source != self.source
    }

    /// The newest record of a name.
    pub(super) fn of(&self, name: &str) -> Option<&Record> {
        self.records.get(name)
    }

    /// A mutant's record, unless its edits or the source tree have changed since.
    pub(super) fn current(&self, mutant: &Mutant, source: &str) -> Option<&Record> {
        self.of(&mutant.name).filter(|record| record.source == source && record.patch == mutant.hash())
    }

    /// Appends a record.
    pub(super) fn add(&mut self, record: Record) -> Result<(), Failed> {
        journal::append(&self.path, [&record])?;
        self.source.clone_from(&record.source);
        self.records.insert(record.name.clone(), record);
        Ok(())
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use std::fs;

    use super::super::finder::{Finder, Finding};
    use super::super::mutant::Edit;
    use super::*;

    fn search(seconds: f64, is_found: bool) -> Search {
        let finding = || Finding {
            finder: Finder::Library,
            check: "converged".to_string(),
            words: String::new(),
            replay: String::new(),
            failing: None,
            seeds: 3,
        };
        Search { first_seed: 1, found: is_found.then(finding), seeds: 3, processor_seconds: seconds }
    }

    pub(in crate::museum) fn record(name: &str, searches: &[(f64, bool)]) -> Record {
        let searches = searches.iter().map(|(seconds, is_found)| search(*seconds, *is_found)).collect();
        let budget = Some(Budget { runs: 1, seconds: 20.0 });
        Record { name: name.to_string(), source: "s".to_string(), searches, budget, ..Record::default() }
    }

    #[test]
    fn the_median_takes_a_search_that_found_nothing_for_the_longest() {
        let seconds = |searches: &[(f64, bool)]| record("x", searches).median().map(|search| search.processor_seconds);
        assert_eq!(seconds(&[(9.0, true), (1.0, true), (2.0, true)]), Some(2.0));
        assert_eq!(seconds(&[(9.0, true), (1.0, true), (600.0, false)]), Some(9.0));
        assert_eq!(seconds(&[(9.0, true), (600.0, false), (600.0, false)]), None);
        assert_eq!(seconds(&[(600.0, false), (600.0, false)]), None);
        assert_eq!(seconds(&[]), None);
    }

    #[test]
    fn searches_go_on_for_as_long_as_the_one_in_the_middle_is_open() {
        let at_most =
            |ended: &[(f64, bool)], all| middle_at_most(&record("x", ended).searches, all).map(|time| time.as_secs());
        assert_eq!(at_most(&[], 3), None);
        assert_eq!(at_most(&[(9.0, true)], 3), None);
        assert_eq!(at_most(&[(9.0, true), (600.0, false)], 3), None);
        assert_eq!(at_most(&[(9.0, true), (4.0, true)], 3), Some(9));
        assert_eq!(at_most(&[(600.0, false), (600.0, false)], 3), Some(0));
        assert_eq!(at_most(&[(9.0, true), (4.0, true), (5.0, true)], 5), Some(9));
        assert_eq!(at_most(&[(9.0, true)], 1), Some(9));
    }

    #[test]
    fn a_control_is_right_when_nothing_is_found_and_a_bug_when_it_is() {
        assert!(record(CONTROL, &[(600.0, false)]).is_as_it_should_be());
        assert!(!record(CONTROL, &[(600.0, false), (3.0, true)]).is_as_it_should_be());
        assert!(record("x", &[(3.0, true)]).is_as_it_should_be());
        assert!(!record("x", &[(600.0, false)]).is_as_it_should_be());
    }

    #[test]
    fn results_are_read_back_and_a_line_that_was_cut_short_is_forgotten() {
        let folder = tempfile::tempdir().expect("create a temporary directory");
        let path = folder.path().join("results.jsonl");
        let read = |path: &Path| Results::read(&folder.path().join("nothing"), path);
        let mut results = read(&path).expect("a missing file has no results");
        results.add(record("x", &[(1.0, true)])).expect("written");
        results.add(record("x", &[(2.0, true)])).expect("written");
        let text = fs::read_to_string(&path).expect("a file");
        fs::write(&path, &text[..text.len() - 9]).expect("a file");
        let mut results = read(&path).expect("a file");
        assert_eq!(results.of("x"), Some(&record("x", &[(1.0, true)])));
        results.add(record("y", &[])).expect("written");
        assert!(read(&path).expect("whole lines").of("y").is_some());
        fs::write(&path, format!("nonsense\n{text}")).expect("a file");
        assert!(read(&path).is_err_and(|failed| failed.code == 2 && failed.message.contains(":1:")));
    }

    #[test]
    fn more_time_repeats_only_the_misses_and_other_options_repeat_everything() {
        let budgets = [(1, 20.0), (1, 300.0), (1, 5.0), (3, 20.0)].map(|(runs, seconds)| Budget { runs, seconds });
        let answers = |is_found| budgets.map(|asked| record("x", &[(9.0, is_found)]).answers(asked));
        assert_eq!((answers(true), answers(false)), ([true, true, false, false], [true, false, false, false]));
    }

    #[test]
    fn a_record_of_another_source_or_patch_does_not_hold() {
        let folder = tempfile::tempdir().expect("create a temporary directory");
        let nothing = folder.path().join("nothing");
        let mut results = Results::read(&nothing, &folder.path().join("results.jsonl")).expect("no file");
        let mut mutant = Mutant::control();
        mutant.definition.edits.push(Edit { item: "f".into(), replace: "a".into(), with: "b".into() });
        results.add(Record { patch: mutant.hash(), ..record(CONTROL, &[]) }).expect("written");
        assert!(results.current(&mutant, "s").is_some());
        assert!(results.current(&mutant, "another").is_none());
        assert!(results.current(&Mutant::control(), "s").is_none());
    }

    #[test]
    fn what_was_kept_is_there_until_it_is_found_again() {
        let folder = tempfile::tempdir().expect("create a temporary directory");
        let (kept, path) = (folder.path().join("kept.jsonl"), folder.path().join("results.jsonl"));
        let of = |source: &str, name: &str| Record { source: source.to_string(), ..record(name, &[(1.0, true)]) };
        let mut results = Results::read(&folder.path().join("nothing"), &kept).expect("no file");
        results.add(of("old", "x")).expect("written");
        results.add(of("old", "y")).expect("written");
        let mut results = Results::read(&kept, &path).expect("two files");
        results.add(of("new", "x")).expect("written");
        fs::write(&kept, results.to_lines()).expect("a file");
        let results = Results::read(&kept, &folder.path().join("nothing")).expect("one file");
        assert_eq!((results.of("x"), results.of("y")), (Some(&of("new", "x")), Some(&of("old", "y"))));
        assert!(results.is_earlier(&of("old", "y")) && !results.is_earlier(&of("new", "x")));
    }
}
