//! An exhaustive search over the states of a small model.
//! The explorers of transactions, unique indexes and change feeds share it.

use std::collections::BTreeSet;

/// The number of reachable states, or one that is not safe.
pub(crate) fn search<S: Ord + Clone>(
    start: S,
    successors: impl Fn(&S) -> Vec<S>,
    is_safe: impl Fn(&S) -> bool,
) -> Result<usize, Box<S>> {
    let (mut seen, mut open) = (BTreeSet::new(), vec![start]);
    while let Some(state) = open.pop() {
        if !is_safe(&state) {
            return Err(Box::new(state));
        }
        open.extend(successors(&state).into_iter().filter(|next| seen.insert(next.clone())));
    }
    Ok(seen.len())
}
