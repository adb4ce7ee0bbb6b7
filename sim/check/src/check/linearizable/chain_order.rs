//! Orders the chains of a register (see `chains.rs`). Between two chains, all that matters is whether the key is absent.
//!
//! A chain can come next if no other remaining chain has a call that completed before one of its own was invoked. Two rules leave only
//! a few choices at each step, however many calls overlap:
//!
//! ```text
//!   at once     a read of an absent key, or a write over a present one, changes nothing that another chain needs
//!   first due   of the chains with the same effect, take the one whose first call completes first: swapping two keeps an order valid
//! ```

use std::collections::BTreeSet;

use crate::check::models::mix;
use crate::journal::{Call, NEVER};

/// Calls that are contiguous in every linearization.
#[derive(Debug, Clone, Copy)]
pub(super) struct Chain<'c> {
    pub(super) head: &'c Call,
    /// The call that completes first.
    pub(super) ends: &'c Call,
    /// The call that is invoked last.
    pub(super) begins: &'c Call,
    pub(super) needs_absent: bool,
    pub(super) leaves_absent: bool,
    /// When calls of unknown outcome that would delete its last value have all been invoked.
    pub(super) deleted_from: Option<u32>,
}

impl<'c> Chain<'c> {
    /// A delete that may happen at any time after the invocation of a call with an unknown outcome, or never.
    pub(super) fn optional_delete(call: &'c Call) -> Self {
        Self { head: call, ends: call, begins: call, needs_absent: false, leaves_absent: true, deleted_from: None }
    }
}

/// The result of a search.
pub(super) enum Order<'c> {
    Exists,
    Undecided,
    /// Each must precede the other.
    Cycle(Chain<'c>, Chain<'c>),
    /// The first needs an absent key, but must follow the second.
    NotAbsent(Chain<'c>, Chain<'c>),
}

/// A chain to place, and whether the key is then absent.
type Move = (usize, bool);

/// Searches for an order, looking at a chain at most `steps` times.
pub(super) fn search<'c>(chains: &[Chain<'c>], steps: u64) -> Order<'c> {
    let mut search = Search { chains, by_end: BTreeSet::new(), by_begin: BTreeSet::new(), placed: Vec::new(), hash: 0 };
    (0..chains.len()).for_each(|chain| search.toggle(chain));
    // The untried moves, each with the number of moves before it.
    let (mut untried, mut visited) = (Vec::<(usize, Move)>::new(), BTreeSet::new());
    let (mut furthest, mut spent) = (None::<(u32, Order<'c>)>, 0);
    while let Some(&(due, _)) = search.by_end.first().filter(|(due, _)| *due != NEVER) {
        if spent > steps {
            return Order::Undecided;
        }
        if untried.is_empty() || visited.insert((search.hash, search.is_absent())) {
            let candidates = search.candidates();
            spent += candidates.len() as u64 + 1;
            let moves = search.moves(&candidates);
            if moves.is_empty() && furthest.as_ref().is_none_or(|(known, _)| *known < due) {
                furthest = Some((due, search.dead_end(&candidates)));
            }
            untried.extend(moves.into_iter().rev().map(|next| (search.placed.len(), next)));
        }
        let Some((before, next)) = untried.pop() else {
            return furthest.expect("every path that is not an order has a dead end").1;
        };
        for (chain, _) in search.placed.split_off(before) {
            search.toggle(chain);
        }
        search.toggle(next.0);
        search.placed.push(next);
    }
    Order::Exists
}

struct Search<'s, 'c> {
    chains: &'s [Chain<'c>],
    /// The remaining chains, by their first completion and by their last invocation.
    by_end: BTreeSet<(u32, usize)>,
    by_begin: BTreeSet<(u32, usize)>,
    placed: Vec<Move>,
    /// The Zobrist hash of the remaining chains.
    hash: u128,
}

impl<'c> Search<'_, 'c> {
    /// Removes a chain from the remaining ones, or adds it.
    fn toggle(&mut self, chain: usize) {
        let Chain { ends, begins, .. } = self.chains[chain];
        for (set, time) in [(&mut self.by_end, ends.completed), (&mut self.by_begin, begins.invoked)] {
            if !set.remove(&(time, chain)) {
                set.insert((time, chain));
            }
        }
        self.hash ^= mix(chain as u64);
    }

    fn is_absent(&self) -> bool {
        self.placed.last().is_none_or(|(_, is_absent)| *is_absent)
    }

    /// The first completion among the other remaining chains.
    fn limit(&self, chain: usize) -> u32 {
        self.by_end.iter().find(|(_, other)| *other != chain).map_or(NEVER, |(due, _)| *due)
    }

    /// The chains that real time allows to come next, the first due first.
    fn candidates(&self) -> Vec<usize> {
        let Some(&(due, first)) = self.by_end.first() else { return Vec::new() };
        let others = self.by_begin.range(..=(due, usize::MAX)).map(|(_, chain)| *chain).filter(|chain| *chain != first);
        let is_ready = self.chains[first].begins.invoked <= self.limit(first);
        let mut candidates: Vec<usize> = others.chain(is_ready.then_some(first)).collect();
        candidates.sort_by_key(|chain| (self.chains[*chain].ends.completed, *chain));
        candidates
    }

    /// The moves worth trying, the likeliest first.
    fn moves(&self, candidates: &[usize]) -> Vec<Move> {
        let (is_absent, mut effects, mut moves) = (self.is_absent(), BTreeSet::new(), Vec::new());
        for &chain in candidates {
            let Chain { ends, needs_absent, leaves_absent, deleted_from, .. } = self.chains[chain];
            if needs_absent == is_absent && leaves_absent == is_absent && deleted_from.is_none() {
                return vec![(chain, is_absent)];
            }
            if (needs_absent && !is_absent) || (is_absent && ends.completed == NEVER) {
                continue;
            }
            let may_delete = deleted_from.is_some_and(|from| from <= self.limit(chain));
            // A chain that can delete its value only later is like no other.
            let own = (deleted_from.is_some() && !may_delete).then_some(chain);
            if effects.insert((needs_absent, leaves_absent, may_delete, own)) {
                // Nothing needs a present key.
                moves.push((chain, leaves_absent || may_delete));
            }
        }
        moves
    }

    /// Why no move is possible.
    fn dead_end(&self, candidates: &[usize]) -> Order<'c> {
        if let (Some(chain), Some((last, _))) = (candidates.first(), self.placed.last())
            && !self.is_absent()
        {
            return Order::NotAbsent(self.chains[*chain], self.chains[*last]);
        }
        let mut due = self.by_end.iter().map(|(_, chain)| self.chains[*chain]);
        let mut next = || due.next().expect("a chain is held up only by another");
        Order::Cycle(next(), next())
    }
}
