//! Holds an idle committer back for a moment, so that the writes which one caller starts together form one group commit.
//! Otherwise the first would be synced alone, and the rest would wait for a second sync.

use std::sync::Arc;

use super::Db;
use super::commit::{self, Committer};
use super::core::Core;
use crate::erased::Opaque;

/// Gives the committer back when it is dropped, also after a panic.
struct Hold<'a> {
    core: &'a Arc<Core>,
    /// `None` if it is busy. It then takes the new writes by itself.
    committer: Opaque<Option<Box<Committer>>>,
}

impl Db {
    /// Calls `poll`, and commits the writes that it starts as one group. It must not block.
    pub fn in_one_commit<T>(&self, poll: impl FnOnce() -> T) -> T {
        let _hold = Hold::new(&self.handle.core);
        poll()
    }
}

impl<'a> Hold<'a> {
    #[inline(never)]
    fn new(core: &'a Arc<Core>) -> Self {
        Self { core, committer: Opaque::new(core.queue().committer.take()) }
    }
}

impl Drop for Hold<'_> {
    fn drop(&mut self) {
        self.committer.take().into_iter().for_each(|committer| commit::release(self.core, committer));
    }
}
