//! Writes a reproducer for each failure cause: a scenario file, shrunk as far as the time limit allows.
//!
//! ```text
//!   DIR/failures/lost-writes-5f0c2a11.yaml            shrunk if possible; replay it with `storm run`
//!   DIR/failures/lost-writes-5f0c2a11-as-found.yaml   the first seed with this signature, unmodified
//! ```
//!
//! There is one pair of files per cause; the other failing seeds are in `results.jsonl`. Existing files are kept, so a resumed
//! campaign does not shrink them again.

use std::time::{Duration, Instant};

use super::folder::{Folder, FolderError};
use super::outcome::Judgement;
use super::shrink::{Bounds, Shrunk, Standing, Tried, shrink};
use super::signature::Signature;
use super::summary::{Cause, Summary};
use super::{Campaign, Plan};
use crate::scenario::write;

/// Only this many of the most frequent causes get files.
const CAUSES_MAX: usize = 50;

/// How failures are shrunk.
pub struct Shrinking<'s> {
    /// Executes a run.
    pub tried: Tried<'s>,
    /// Time limit per cause.
    pub time: Duration,
    /// Run limit per cause.
    pub runs: u64,
    /// Number of parallel runs.
    pub jobs: usize,
}

/// A failure cause and its reproducer.
#[derive(Debug, Clone)]
pub struct Found {
    /// How it fails.
    pub signature: Signature,
    /// The file's path, relative to the campaign directory.
    pub file: String,
    /// The shrink result; `None` if this call did not shrink it.
    pub shrunk: Option<Shrunk>,
}

/// Writes a reproducer for each cause, and shrinks the failing ones if `shrinking` is given. `watch` receives the current cause
/// and the shrinker's progress.
pub fn write_failures(
    campaign: &Campaign<'_>,
    summary: &Summary,
    folder: &Folder,
    shrinking: Option<&Shrinking<'_>>,
    watch: &mut dyn FnMut(&Signature, &Standing),
) -> Result<Vec<Found>, FolderError> {
    let mut found = Vec::new();
    for (signature, cause) in summary.causes_by_count().into_iter().take(CAUSES_MAX) {
        let Some(first) = cause.first.first().copied() else { continue };
        let stem = signature.file_stem();
        let (file, as_found) = (format!("failures/{stem}.yaml"), format!("failures/{stem}-as-found.yaml"));
        if folder.file(&file).exists() {
            found.push(Found { signature: signature.clone(), file, shrunk: None });
            continue;
        }
        let plan = Plan { seed: first.seed, ..campaign.source.plan(first).into_owned() };
        let told = told(campaign, signature, cause, &folder.program);
        folder.write_text(&as_found, &write(&plan, &told))?;
        let shrunk = shrinking.filter(|_| cause.judgement == Judgement::Fails).and_then(|shrinking| {
            let deadline = Instant::now().checked_add(shrinking.time);
            let bounds = Bounds { runs: shrinking.runs, deadline, jobs: shrinking.jobs };
            let watch = &mut |standing: &Standing| watch(signature, standing);
            // A failure that does not reproduce is nondeterministic and is kept as found.
            shrink(&plan, first.seed, &bounds, shrinking.tried, watch).ok()
        });
        let text = match &shrunk {
            Some(shrunk) => write(&shrunk.plan, &[told, shrunk.told()].concat()),
            None => write(&plan, &told),
        };
        folder.write_text(&file, &text)?;
        found.push(Found { signature: signature.clone(), file, shrunk });
    }
    Ok(found)
}

/// The comments at the top of a cause's files.
fn told(campaign: &Campaign<'_>, signature: &Signature, cause: &Cause, program: &str) -> Vec<String> {
    let first = cause.first.first().map_or(0, |item| item.seed);
    let place = cause.first.first().map_or(0, |item| item.place);
    vec![
        format!(
            "Found by `storm fuzz` in {}, seed {first}; {} runs failed this way.",
            campaign.source.name(place),
            cause.count
        ),
        format!("It fails with: {signature}"),
        format!("Program: {program}. Another build may need another seed."),
        "Replay it with: storm run THIS-FILE".to_string(),
    ]
}
