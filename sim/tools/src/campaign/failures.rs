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

use super::shrink::{Bounds, Minimized, Standing, TrialRunner, minimize};
use super::{Folder, FolderError, Judgement, ScenarioCampaign, Signature, Summary};

/// Only this many of the most frequent causes get files.
const CAUSES_MAX: usize = 50;

/// How failures are shrunk. The limits apply to each cause.
pub struct ShrinkSettings<'s> {
    pub runner: TrialRunner<'s>,
    pub time: Duration,
    pub runs: u64,
    pub jobs: usize,
}

/// A failure cause and its file.
#[derive(Debug, Clone)]
pub struct Reproducer {
    pub signature: Signature,
    /// The file's path, relative to the campaign directory.
    pub file: String,
    /// `None` if this call did not shrink it.
    pub shrunk: Option<Minimized>,
}

/// Writes a reproducer for each cause, and shrinks the failing ones if `shrinking` is given. `watch` receives the current cause
/// and the shrinker's progress.
pub fn write_reproducers(
    campaign: &ScenarioCampaign<'_>,
    summary: &Summary,
    folder: &Folder,
    shrinking: Option<&ShrinkSettings<'_>>,
    watch: &mut dyn FnMut(&Signature, &Standing),
) -> Result<Vec<Reproducer>, FolderError> {
    let mut reproducers = Vec::new();
    for (signature, cause) in summary.causes_by_count().into_iter().take(CAUSES_MAX) {
        let Some(first) = cause.first.first().copied() else { continue };
        let stem = signature.file_stem();
        let file = format!("failures/{stem}.yaml");
        if folder.file(&file).exists() {
            reproducers.push(Reproducer { signature: signature.clone(), file, shrunk: None });
            continue;
        }
        let scenario = campaign.failing(first);
        let seed = first.seed;
        let name = campaign.scenarios.name(first.place);
        let comments = vec![
            format!("Found by `storm fuzz` in {name}, seed {seed}; {} runs failed this way.", cause.count),
            format!("It fails with: {signature}"),
            format!("Program: {}. Another build may need another seed.", folder.program()),
            "Replay it with: storm run THIS-FILE".to_string(),
        ];
        folder.write_text(&format!("failures/{stem}-as-found.yaml"), &scenario.to_yaml(&comments))?;
        let shrunk = shrinking.filter(|_| cause.judgement == Judgement::Fails).and_then(|shrinking| {
            let deadline = Instant::now().checked_add(shrinking.time);
            let bounds = Bounds { runs: shrinking.runs, deadline, jobs: shrinking.jobs };
            let watch = &mut |standing: &Standing| watch(signature, standing);
            // A failure that does not reproduce is nondeterministic and is kept as found.
            minimize(&scenario, seed, &bounds, shrinking.runner, watch).ok()
        });
        let text = match &shrunk {
            Some(shrunk) => shrunk.scenario.to_yaml(&[comments, shrunk.comments()].concat()),
            None => scenario.to_yaml(&comments),
        };
        folder.write_text(&file, &text)?;
        reproducers.push(Reproducer { signature: signature.clone(), file, shrunk });
    }
    Ok(reproducers)
}
