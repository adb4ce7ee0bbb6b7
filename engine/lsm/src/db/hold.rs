//! Holds an idle committer back for a moment, so that the writes which one caller starts together form one group commit.
//! Otherwise the first would be synced alone, and the rest would wait for a second sync.

use std::sync::Arc;

use super::Db;
use super::commit::{self, Committer};
use super::core::Core;
use crate::world::World;

/// Gives the committer back when it is dropped, also after a panic.
struct Hold<'a, W: World> {
    core: &'a Arc<Core<W>>,
    /// `None` if it is busy. It then takes the new writes by itself.
    committer: Option<Box<Committer<W>>>,
}

impl<W: World> Db<W> {
    /// Calls `poll`, and commits the writes that it starts as one group. It must not block.
    #[doc(hidden)]
    pub fn in_one_commit<T>(&self, poll: impl FnOnce() -> T) -> T {
        let committer = self.core.queue().committer.take();
        let _hold = Hold { core: &self.core, committer };
        poll()
    }
}

impl<W: World> Drop for Hold<'_, W> {
    fn drop(&mut self) {
        self.committer.take().into_iter().for_each(|committer| commit::release(self.core, committer));
    }
}
