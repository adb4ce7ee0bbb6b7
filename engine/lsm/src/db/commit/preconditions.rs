//! Reads what the preconditions of a commit group refer to: the state of each key, and the newest change in each range.
//!
//! It decides nothing: `group` evaluates the preconditions.

use crate::db::batch::{Looked, Requirement};
use crate::db::core::Core;
use crate::db::group::StateBefore;
use crate::db::read;
use crate::db::recent::Recent;
use crate::db::request::WriteRequest;
use crate::world::probe;

/// Reads the state that the group's preconditions refer to. A request whose lookup fails gets the error at once and leaves
/// the group.
pub(super) async fn look_up(
    core: &Core,
    recent: &Recent,
    group: Vec<WriteRequest>,
) -> (StateBefore, Vec<WriteRequest>) {
    let mut before = StateBefore::default();
    let mut readable = Vec::with_capacity(group.len());
    'next: for request in group {
        for requirement in &request.batch.requirements {
            let looked_up = match requirement {
                Requirement::Key { key, .. } if before.keys.contains_key(key) => Ok(()),
                Requirement::Key { key, .. } => read::key_state(core, key).await.map(|state| {
                    before.keys.insert(key.clone(), state);
                }),
                Requirement::RangeUnchanged { start, end, looked: Looked { change, at }, .. } => {
                    let change = match change.map(Some).or_else(|| recent.change(start, end, *at)) {
                        Some(change) => Ok(change),
                        None => read::change_since(core, start, end, *at).await.map(|(change, _)| change),
                    };
                    change.map(|change| before.note_range(start, end, change))
                }
            };
            if let Err(error) = looked_up {
                probe("commit: a precondition cannot be read");
                let _ = request.reply.send(Err(error));
                continue 'next;
            }
        }
        readable.push(request);
    }
    // Read after the last view was used, so the bound covers every compaction that those views reflect.
    before.remembered_from = core.remembered_from();
    (before, readable)
}
