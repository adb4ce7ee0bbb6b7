//! The campaign directory: stores the campaign's identity and results, and supports resuming after an interruption.
//!
//! ```text
//!   DIR/campaign.json     identity: scenarios, seeds, shard, build; another campaign's directory is rejected
//!   DIR/results.jsonl     one line per run, in work order: always a prefix of the full campaign
//!   DIR/junit.xml         the same results for CI, written when the campaign ends
//!   DIR/failures/         with `storm fuzz`, scenario files for each cause, original and shrunk
//! ```
//!
//! After an interruption, the results file holds a prefix of the runs and possibly a partial line, which is truncated. On resume,
//! each line is checked against the run expected at that position, to reject results from another campaign. The file is read line
//! by line, so memory use is bounded even for a long campaign or a corrupt file.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::outcome::{Outcome, Record};

/// Maximum length of a result line.
const LINE_BYTES_MAX: u64 = 1024 * 1024;

/// The properties that identify a campaign.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The build that ran it, so that results from two builds are not mixed.
    pub program: String,
    /// The scenario names, as given.
    pub scenarios: Vec<String>,
    /// A hash of the scenarios' contents.
    pub fingerprint: String,
    /// The first seed and the last.
    pub seeds: String,
    /// The shard.
    pub shard: String,
}

/// Why a directory cannot be used for a campaign.
#[derive(Debug, thiserror::Error)]
pub enum FolderError {
    /// It belongs to another campaign. Name another folder, or remove this one.
    #[error("{folder}: belongs to another campaign ({difference}); use another directory, or remove this one")]
    OtherCampaign {
        /// The folder.
        folder: String,
        /// What differs.
        difference: String,
    },
    /// It contains an invalid results file. Use another directory, or remove this one.
    #[error("{file}:{line}: {problem}; use another directory, or remove this one")]
    NotResults {
        /// The file.
        file: String,
        /// The line number, from 1.
        line: u64,
        /// What is wrong with it.
        problem: String,
    },
    /// Another process uses it.
    #[error("{folder}: locked by another campaign that is still running; wait for it, or use another directory")]
    InUse {
        /// The folder.
        folder: String,
    },
    /// An I/O error.
    #[error("{path}: {source}")]
    System {
        /// The file or folder.
        path: String,
        /// The underlying error.
        source: io::Error,
    },
}

impl FolderError {
    /// Whether the user named the wrong folder; otherwise the environment failed.
    pub fn is_usage(&self) -> bool {
        !matches!(self, Self::System { .. })
    }
}

fn at(path: &Path) -> impl Fn(io::Error) -> FolderError + use<> {
    let path = path.display().to_string();
    move |source| FolderError::System { path: path.clone(), source }
}

/// A campaign directory, locked by this process.
#[derive(Debug)]
pub struct Folder {
    path: PathBuf,
    results: File,
    /// The build that runs the campaign.
    program: String,
}

impl Folder {
    /// Opens or creates the campaign directory.
    pub fn open(path: &Path, identity: &Identity) -> Result<Self, FolderError> {
        fs::create_dir_all(path).map_err(at(path))?;
        let results_path = path.join("results.jsonl");
        let results = OpenOptions::new().read(true).append(true).create(true).open(&results_path);
        let results = results.map_err(at(&results_path))?;
        match results.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Err(FolderError::InUse { folder: path.display().to_string() }),
            Err(TryLockError::Error(source)) => return Err(at(&results_path)(source)),
        }
        let folder = Self { path: path.to_path_buf(), results, program: identity.program.clone() };
        folder.identify(identity)?;
        Ok(folder)
    }

    /// Checks `identity` against `campaign.json`, or creates that file.
    fn identify(&self, identity: &Identity) -> Result<(), FolderError> {
        let path = self.path.join("campaign.json");
        let other = |difference| FolderError::OtherCampaign { folder: self.path.display().to_string(), difference };
        match fs::read_to_string(&path) {
            Ok(text) => {
                let found =
                    serde_json::from_str(&text).map_err(|_| other("its campaign.json cannot be read".into()))?;
                difference(identity, &found).map(other).map_or(Ok(()), Err)
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                if self.results.metadata().map_err(at(&path))?.len() > 0 {
                    return Err(other("it has results but no campaign.json".into()));
                }
                let text = serde_json::to_string_pretty(identity).expect("serializes to JSON");
                self.write_whole("campaign.json", |file| writeln!(file, "{text}"))
            }
            Err(error) => Err(at(&path)(error)),
        }
    }

    /// Passes every stored result to `each`, truncates a trailing partial line, and returns the number of results. `each` returns
    /// an error for a result that does not belong at its position.
    pub fn resume(&mut self, mut each: impl FnMut(u64, Outcome) -> Result<(), String>) -> Result<u64, FolderError> {
        self.resume_records(&mut |number, record| each(number, record.outcome))
    }

    pub(super) fn resume_records(
        &mut self,
        each: &mut dyn FnMut(u64, Record) -> Result<(), String>,
    ) -> Result<u64, FolderError> {
        let path = self.path.join("results.jsonl");
        let mut whole_bytes = 0;
        let mut lines = 0;
        let problem = |line: u64, problem: String| FolderError::NotResults {
            file: path.display().to_string(),
            line: line + 1,
            problem,
        };
        self.results.seek(SeekFrom::Start(0)).map_err(at(&path))?;
        let mut reader = BufReader::new(&self.results);
        let mut line = Vec::new();
        loop {
            line.clear();
            reader.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line).map_err(at(&path))?;
            if line.last() != Some(&b'\n') {
                if line.len() as u64 == LINE_BYTES_MAX {
                    return Err(problem(lines, "the line is too long for a result".to_string()));
                }
                break;
            }
            let record =
                serde_json::from_slice(&line).map_err(|error| problem(lines, format!("not a result: {error}")))?;
            each(lines, record).map_err(|wrong| problem(lines, wrong))?;
            whole_bytes += line.len() as u64;
            lines += 1;
        }
        drop(reader);
        self.results.set_len(whole_bytes).map_err(at(&path))?;
        Ok(lines)
    }

    /// Iterates over the stored results.
    pub fn outcomes(&self) -> Result<impl Iterator<Item = io::Result<Outcome>> + use<>, FolderError> {
        let path = self.path.join("results.jsonl");
        let lines = BufReader::new(File::open(&path).map_err(at(&path))?).lines();
        Ok(lines.map(|line| serde_json::from_str(&line?).map_err(io::Error::other)))
    }

    /// Adds a result.
    pub fn add(&mut self, outcome: &Outcome) -> Result<(), FolderError> {
        self.add_record(&Record { outcome: outcome.clone(), details: serde_json::Map::new() })
    }

    pub(super) fn add_record(&mut self, record: &Record) -> Result<(), FolderError> {
        let mut line = serde_json::to_vec(record).expect("serializes to JSON");
        line.push(b'\n');
        // A single write, so that a kill leaves at most one partial line.
        self.results.write_all(&line).map_err(at(&self.path.join("results.jsonl")))
    }

    /// Atomically replaces a file in this directory.
    pub fn write_whole(
        &self,
        name: &str,
        write: impl FnOnce(&mut io::BufWriter<File>) -> io::Result<()>,
    ) -> Result<(), FolderError> {
        let path = self.path.join(name);
        let mut new = path.clone().into_os_string();
        new.push(".new");
        let written = path.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| {
            let mut file = io::BufWriter::new(File::create(&new)?);
            write(&mut file)?;
            file.flush()?;
            fs::rename(&new, &path)
        });
        written.map_err(at(&path))
    }

    /// Atomically replaces a text file in this directory.
    pub fn write_text(&self, name: &str, text: &str) -> Result<(), FolderError> {
        self.write_whole(name, |file| file.write_all(text.as_bytes()))
    }

    /// The build that runs the campaign.
    pub fn program(&self) -> &str {
        &self.program
    }

    /// The path of a file of this folder.
    pub fn file(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }
}

/// The first thing in which two campaigns differ.
fn difference(wanted: &Identity, found: &Identity) -> Option<String> {
    let Identity { program, scenarios, fingerprint, seeds, shard } = found;
    let differ = |what: &str, found: &str, wanted: &str| {
        (found != wanted).then(|| format!("{what} {found} in the directory, {what} {wanted} requested"))
    };
    let listed = |scenarios: &[String]| match scenarios {
        [one] => one.clone(),
        several => format!("{} files", several.len()),
    };
    differ("seeds", seeds, &wanted.seeds)
        .or_else(|| differ("shard", shard, &wanted.shard))
        .or_else(|| differ("scenarios", &listed(scenarios), &listed(&wanted.scenarios)))
        .or_else(|| (scenarios != &wanted.scenarios).then(|| "other scenarios".to_string()))
        .or_else(|| {
            (fingerprint != &wanted.fingerprint)
                .then(|| "its scenarios or their selection have changed since".to_string())
        })
        .or_else(|| (program != &wanted.program).then(|| "it was run by another build".to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::campaign::fixtures::outcome;

    fn identity() -> Identity {
        Identity {
            program: "storm 1".to_string(),
            scenarios: vec!["a.yaml".to_string()],
            fingerprint: "ff".to_string(),
            seeds: "1..9".to_string(),
            shard: "1/1".to_string(),
        }
    }

    /// The seeds of the stored results.
    fn resumed(path: &Path) -> Result<Vec<u64>, FolderError> {
        let mut seeds = Vec::new();
        let count = Folder::open(path, &identity())?.resume(|number, outcome| {
            seeds.push(outcome.seed);
            if outcome.seed == number + 1 { Ok(()) } else { Err(format!("not the run of seed {}", number + 1)) }
        })?;
        assert_eq!(count, seeds.len() as u64);
        Ok(seeds)
    }

    fn filled(path: &Path, seeds: std::ops::RangeInclusive<u64>) {
        let mut folder = Folder::open(path, &identity()).expect("the directory belongs to this campaign");
        seeds.for_each(|seed| folder.add(&outcome(seed)).expect("the write succeeds"));
    }

    #[test]
    fn a_truncated_file_resumes_after_its_last_complete_line() {
        let scratch = tempfile::tempdir().expect("a temporary directory");
        filled(scratch.path(), 1..=3);
        let file = scratch.path().join("results.jsonl");
        let whole = fs::read(&file).expect("readable");
        for length in 0..=whole.len() {
            fs::write(&file, &whole[..length]).expect("written");
            let lines = whole[..length].iter().filter(|byte| **byte == b'\n').count() as u64;
            assert_eq!(
                resumed(scratch.path()).expect("the campaign resumes"),
                (1..=lines).collect::<Vec<_>>(),
                "{length} bytes"
            );
            // The next result is appended on its own line.
            filled(scratch.path(), lines + 1..=3);
            assert_eq!(fs::read(&file).expect("readable"), whole, "cut after {length} bytes");
        }
    }

    #[test]
    fn another_campaigns_directory_is_rejected_with_the_difference() {
        let scratch = tempfile::tempdir().expect("a temporary directory");
        filled(scratch.path(), 1..=1);
        for (other, difference) in [
            (Identity { seeds: "1..10".into(), ..identity() }, "seeds 1..9 in the directory, seeds 1..10 requested"),
            (Identity { shard: "1/2".into(), ..identity() }, "shard 1/1 in the directory"),
            (Identity { scenarios: vec!["b.yaml".into()], ..identity() }, "scenarios a.yaml in the directory"),
            (Identity { fingerprint: "00".into(), ..identity() }, "have changed since"),
            (Identity { program: "storm 2".into(), ..identity() }, "another build"),
        ] {
            let error = Folder::open(scratch.path(), &other).expect_err("another campaign");
            assert!(error.is_usage() && error.to_string().contains(difference), "{error}");
        }
        fs::remove_file(scratch.path().join("campaign.json")).expect("the file exists");
        let error = Folder::open(scratch.path(), &identity()).expect_err("whose results are these?");
        assert!(error.is_usage() && error.to_string().contains("no campaign.json"), "{error}");
    }

    #[test]
    fn results_of_other_runs_and_garbage_are_refused_with_their_line() {
        let scratch = tempfile::tempdir().expect("a temporary directory");
        filled(scratch.path(), 1..=2);
        filled(scratch.path(), 7..=7);
        let error = resumed(scratch.path()).expect_err("seed 7 is in the place of seed 3");
        assert!(error.to_string().contains("results.jsonl:3: not the run of seed 3"), "{error}");
        let file = scratch.path().join("results.jsonl");
        fs::write(&file, "garbage\n").expect("written");
        assert!(resumed(scratch.path()).expect_err("garbage").to_string().contains("results.jsonl:1: not a result"));
        fs::write(&file, vec![b'x'; 5 << 20]).expect("written");
        assert!(resumed(scratch.path()).expect_err("garbage").to_string().contains("too long"));
    }

    #[test]
    fn two_campaigns_in_one_folder_are_refused() {
        let scratch = tempfile::tempdir().expect("a temporary directory");
        let first = Folder::open(scratch.path(), &identity()).expect("the directory is unlocked");
        let error = Folder::open(scratch.path(), &identity()).expect_err("the directory is locked");
        assert!(matches!(error, FolderError::InUse { .. }), "{error}");
        drop(first);
        Folder::open(scratch.path(), &identity()).expect("the lock was released");
    }

    #[test]
    fn an_unwritable_directory_is_an_environment_failure() {
        let error = Folder::open(Path::new("/proc/nowhere/out"), &identity()).expect_err("no such place");
        assert!(!error.is_usage(), "{error}");
    }
}
