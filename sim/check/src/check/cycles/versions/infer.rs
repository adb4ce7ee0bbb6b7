//! Infers version orders from the edges that are certain, until nothing new follows.
//!
//! ```text
//!   T1: w x 1 ──▶ ... ──▶ T3: r x 2        1 precedes 2, or else T3 would not have read 2
//! ```
//!
//! The path may use reads, earlier inferences, and the session or real-time edges that the level guarantees.
//! Reachability is computed for 64 chains at a time, one bit each, over the span of the graph in which their key is used.

use super::polygraph::{Basis, CERTAIN, Lemma, Polygraph, Precedes};
use super::{Budget, Stop};

/// The steps charged for storing an inferred order.
const STEPS_PER_ORDER: usize = 50;
/// A sweep reads consecutive memory, so it visits this many edges in the time that the search needs for one.
const EDGES_PER_STEP: usize = 8;

/// Adds the orders that follow from the graph. They remain valid if the steps run out.
pub(super) fn saturate(graph: &mut Polygraph<'_>, budget: &mut Budget) -> Result<(), Stop> {
    let chains: Vec<u32> = (0..graph.chains.len() as u32).collect();
    loop {
        let sweep = Sweep::new(graph)?;
        budget.spend(sweep.sources.len())?;
        let mut orders = Vec::new();
        let mut keys =
            chains.chunk_by(|one, other| graph.chains[*one as usize].key == graph.chains[*other as usize].key);
        let round = keys.try_for_each(|chains| {
            chains.chunks(64).try_for_each(|batch| budget.spend(sweep.infer(graph, batch, chains, &mut orders)))
        });
        if orders.is_empty() {
            return round;
        }
        for order in orders {
            graph.links(order, Basis::Lemma(graph.lemmas.len() as u32), CERTAIN).for_each(|link| graph.add(link));
            graph.lemmas.push(Lemma { order, assumptions: Vec::new(), cycle: Vec::new() });
        }
    }
}

/// The graph with its nodes renumbered by topological rank.
struct Sweep {
    ranks: Vec<u32>,
    /// The sources of the edges into rank `r` are `sources[starts[r]..starts[r + 1]]`.
    starts: Vec<usize>,
    sources: Vec<u32>,
}

impl Sweep {
    fn new(graph: &Polygraph<'_>) -> Result<Self, Stop> {
        let mut sorted = graph.sorted()?;
        let mut ranks = vec![0; sorted.len()];
        // Move each expiry up to its last reader, so that the span of a key ends with its last use.
        for (rank, &node) in (0..).zip(&sorted) {
            let last_source = graph.incoming[node as usize].iter().map(|link| ranks[link.from as usize]).max();
            ranks[node as usize] = last_source.filter(|_| node >= graph.expiry(0)).unwrap_or(rank);
        }
        sorted.sort_by_key(|node| ranks[*node as usize]);
        let (mut starts, mut sources) = (vec![0], Vec::new());
        for (rank, &node) in (0..).zip(&sorted) {
            ranks[node as usize] = rank;
            sources.extend(graph.incoming[node as usize].iter().map(|link| ranks[link.from as usize]));
            starts.push(sources.len());
        }
        Ok(Self { ranks, starts, sources })
    }

    /// Finds which chains of `batch` must precede which of `chains`. Returns the steps taken.
    fn infer(&self, graph: &Polygraph<'_>, batch: &[u32], chains: &[u32], orders: &mut Vec<Precedes>) -> usize {
        if chains.len() < 2 {
            return 0;
        }
        let chain = |number: &u32| &graph.chains[*number as usize];
        let rank = |node: u32| self.ranks[node as usize] as usize;
        let start = batch.iter().map(|number| rank(chain(number).first_begin)).min().unwrap_or(0);
        let end = chains.iter().map(|number| rank(chain(number).expiry) + 1).max().unwrap_or(start);
        let at = |masks: &[u64], node: u32| rank(node).checked_sub(start).map_or(0, |offset| masks[offset]);
        let [mut committed, mut begun, mut implied] = [(); 3].map(|()| vec![0_u64; end - start]);
        for (bit, chain) in batch.iter().map(chain).enumerate() {
            committed[rank(chain.first_commit) - start] |= 1 << bit;
            begun[rank(chain.first_begin) - start] |= 1 << bit;
            implied[rank(chain.expiry) - start] |= 1 << bit;
        }
        self.propagate(start, &mut committed);
        if graph.is_snapshot() {
            self.propagate(start, &mut begun);
        }
        let predecessors = |later: &u32| {
            let itself = batch.binary_search(later).map_or(0, |bit| 1 << bit);
            (at(&committed, chain(later).expiry) | at(&begun, chain(later).last_commit)) & !itself
        };
        // Skip the orders that follow by transitivity: there are quadratically many.
        for later in chains {
            if let Some(offset) = rank(chain(later).first_commit).checked_sub(start) {
                implied[offset] |= predecessors(later);
            }
        }
        self.propagate(start, &mut implied);
        let known = orders.len();
        for later in chains {
            let mut new = predecessors(later) & !self.inherited(start, &implied, rank(chain(later).first_commit));
            while new != 0 {
                orders.push(Precedes(batch[new.trailing_zeros() as usize], *later));
                new &= new - 1;
            }
        }
        let visits = end - start + self.starts[end] - self.starts[start];
        visits / EDGES_PER_STEP + chains.len() + (orders.len() - known) * STEPS_PER_ORDER
    }

    /// Spreads each bit to all nodes that it can reach. `masks[0]` belongs to rank `start`.
    fn propagate(&self, start: usize, masks: &mut [u64]) {
        for offset in 0..masks.len() {
            masks[offset] |= self.inherited(start, masks, start + offset);
        }
    }

    /// The union of the masks of a node's direct predecessors.
    fn inherited(&self, start: usize, masks: &[u64], rank: usize) -> u64 {
        let mut union = 0;
        for &source in &self.sources[self.starts[rank]..self.starts[rank + 1]] {
            if source as usize >= start {
                union |= masks[source as usize - start];
            }
        }
        union
    }
}
