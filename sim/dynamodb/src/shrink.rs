//! Reduces a failing run to faults of which none can be left out.
//! It removes stretches of faults, and halves their length until it is one.

use crate::faults::Fault;

/// Shrinks `run` in place, so that an error keeps the progress. `rerun` returns a run only if it fails in the same way.
///
/// # Errors
///
/// Those of `rerun`.
pub fn shrink<R, E>(
    run: &mut R,
    faults_of: impl Fn(&R) -> Vec<Fault>,
    mut rerun: impl FnMut(Vec<Fault>) -> Result<Option<R>, E>,
) -> Result<(), E> {
    let mut length = faults_of(run).len();
    let mut start = 0;
    let mut has_shrunk = false;
    loop {
        let mut faults = faults_of(run);
        let count = faults.len();
        if start >= count {
            // Without one fault, an earlier one may have become needless.
            if count == 0 || (length == 1 && !has_shrunk) {
                return Ok(());
            }
            length = length.min(count).div_ceil(2);
            start = 0;
            has_shrunk = false;
            continue;
        }
        faults.drain(start..(start + length).min(count));
        match rerun(faults)? {
            Some(smaller) if faults_of(&smaller).len() < count => {
                *run = smaller;
                has_shrunk = true;
            }
            _ => start += length,
        }
    }
}
