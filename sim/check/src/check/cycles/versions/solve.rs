//! Searches for a schedule in which no two chains of a key overlap.
//!
//! ```text
//!   two chains overlap ─▶ add edges for their guessed order ─▶ no cycle: move nodes earlier to fit
//!                                                           ─▶ a cycle with guesses: reverse the least confident one
//!                                                           ─▶ a cycle without guesses: no schedule exists
//! ```
//!
//! This is dynamic backtracking with a fixed variable order. A reversal records the guesses that forced it and lasts only
//! while they stand, so a conflict leaves the rest of a long history untouched. A reversal undoes only reversals of less
//! confident guesses, so the set of reversals grows lexicographically and the search terminates.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use super::polygraph::{Basis, CERTAIN, Cause, Guess, Lemma, Link, Polygraph, Precedes, trace_cycle};
use super::windows::Windows;
use super::{Budget, Stop};

/// The steps charged for updating an ordered set or storing an edge.
const STEPS_PER_UPDATE: usize = 8;

/// Returns the position of each node in a valid schedule.
pub(super) fn solve(
    graph: &mut Polygraph<'_>,
    sorted: &[u32],
    windows: Windows,
    budget: &mut Budget,
) -> Result<Vec<i64>, Stop> {
    let schedule = Schedule::new(graph, windows.positions(graph, sorted));
    let (reversed, dependents, onward) = (BTreeMap::new(), BTreeMap::new(), vec![None; sorted.len()]);
    let mut solver = Solver { graph, budget, windows, schedule, reversed, dependents, onward };
    while let Some(pair) = solver.schedule.next_overlap(solver.graph) {
        solver.separate(pair)?;
    }
    Ok(solver.schedule.positions)
}

/// Positions that increase along every edge, indexed to find overlapping chains.
struct Schedule {
    positions: Vec<i64>,
    /// Key, position of the first commit, chain.
    by_start: BTreeSet<(u32, i64, u32)>,
    /// The chains that each transaction starts.
    started_by: Vec<Vec<u32>>,
    /// First writer and number of each chain that may overlap a neighbour.
    unchecked: BTreeSet<(u32, u32)>,
}

impl Schedule {
    fn new(graph: &Polygraph<'_>, positions: Vec<i64>) -> Self {
        let chains = || (0_u32..).zip(&graph.chains);
        let mut started_by = vec![Vec::new(); graph.ledger.committed.len()];
        chains().for_each(|(number, chain)| started_by[chain.first_commit as usize].push(number));
        Self {
            by_start: chains()
                .map(|(number, chain)| (chain.key, positions[chain.first_commit as usize], number))
                .collect(),
            unchecked: chains().map(|(number, chain)| (chain.first_commit, number)).collect(),
            started_by,
            positions,
        }
    }

    fn next_overlap(&mut self, graph: &Polygraph<'_>) -> Option<Precedes> {
        let at = |node: u32| self.positions[node as usize];
        let overlaps = |pair: &Precedes| {
            let (one, next) = (&graph.chains[pair.0 as usize], &graph.chains[pair.1 as usize]);
            one.key == next.key
                && (at(one.expiry) >= at(next.first_commit) || at(one.last_commit) >= at(next.first_begin))
        };
        loop {
            let &(commit, chain) = self.unchecked.first()?;
            let entry = (graph.chains[chain as usize].key, at(commit), chain);
            let before = self.by_start.range(..entry).next_back().map(|other| Precedes(other.2, chain));
            let after = || self.by_start.range(entry..).nth(1).map(|other| Precedes(chain, other.2));
            if let Some(pair) = before.filter(overlaps).or_else(|| after().filter(overlaps)) {
                return Some(pair);
            }
            self.unchecked.pop_first();
        }
    }

    /// Moves the source of a new edge, and its ancestors as far as needed, before the target. Returns the steps taken.
    fn fit(&mut self, graph: &Polygraph<'_>, link: Link) -> usize {
        let mut steps = 0;
        // Latest node first, and its tightest limit first: each node moves once.
        let limit = self.positions[link.to as usize];
        let mut pending = BinaryHeap::from([(self.positions[link.from as usize], Reverse(limit), link.from)]);
        while let Some((_, Reverse(limit), node)) = pending.pop() {
            if self.positions[node as usize] < limit {
                continue;
            }
            let position = limit - 1;
            steps += self.move_node(graph, node, position) + graph.incoming[node as usize].len();
            for link in &graph.incoming[node as usize] {
                if self.positions[link.from as usize] >= position {
                    pending.push((self.positions[link.from as usize], Reverse(position), link.from));
                }
            }
        }
        steps
    }

    /// Nodes only move earlier, so only the start of a chain can cause a new overlap. Returns the steps taken.
    fn move_node(&mut self, graph: &Polygraph<'_>, node: u32, position: i64) -> usize {
        let old = std::mem::replace(&mut self.positions[node as usize], position);
        let Some(transaction) = graph.transaction(node) else { return 1 };
        let chains = &self.started_by[transaction as usize];
        for &chain in chains {
            self.unchecked.insert((transaction, chain));
            if node == transaction {
                let key = graph.chains[chain as usize].key;
                self.by_start.remove(&(key, old, chain));
                if let Some(&(.., next)) = self.by_start.range((key, old, chain)..).next() {
                    self.unchecked.insert((graph.chains[next as usize].first_commit, next));
                }
                self.by_start.insert((key, position, chain));
            }
        }
        1 + chains.len() * STEPS_PER_UPDATE
    }
}

struct Solver<'s, 'a> {
    graph: &'s mut Polygraph<'a>,
    budget: &'s mut Budget,
    windows: Windows,
    schedule: Schedule,
    /// The guesses that are currently reversed, each with the lemma that refutes it.
    reversed: BTreeMap<Precedes, u32>,
    /// The lemmas that assume each guess.
    dependents: BTreeMap<Precedes, Vec<u32>>,
    /// Scratch space of `strongest_cycle`: the edge that leaves each visited node, as target and index.
    onward: Vec<Option<(u32, u32)>>,
}

impl Solver<'_, '_> {
    /// Orders two overlapping chains, or reverses a guess that prevents it.
    fn separate(&mut self, pair: Precedes) -> Result<(), Stop> {
        let guess = self.windows.guess(self.graph, pair);
        let (order, basis, confidence) = match self.reversed.get(&guess.order) {
            None => (guess.order, Basis::Guess(guess.order), guess.confidence),
            Some(&number) => {
                let Lemma { order, assumptions, .. } = &self.graph.lemmas[number as usize];
                (*order, Basis::Lemma(number), assumptions.first().map_or(CERTAIN, |weakest| weakest.confidence))
            }
        };
        for link in self.graph.links(order, basis, confidence) {
            if let Some(cycle) = self.strongest_cycle(link)? {
                self.remove(order, basis);
                return self.backtrack(cycle);
            }
            self.graph.add(link);
            self.budget.spend(STEPS_PER_UPDATE + self.schedule.fit(self.graph, link))?;
        }
        Ok(())
    }

    /// Of the cycles that `closing` would complete, the one whose least confident edge is the most confident.
    fn strongest_cycle(&mut self, closing: Link) -> Result<Option<Vec<Link>>, Stop> {
        let (positions, incoming) = (&self.schedule.positions, &self.graph.incoming);
        let (mut visited, mut steps, mut cycle) = (Vec::new(), 0, None);
        let mut pending = BinaryHeap::from([(CERTAIN, Reverse(0_u32), closing.from, (0, 0))]);
        while let Some((confidence, Reverse(length), node, edge)) = pending.pop() {
            if self.onward[node as usize].is_some() {
                continue;
            }
            self.onward[node as usize] = Some(edge);
            visited.push(node);
            if node == closing.to {
                cycle = Some(trace_cycle(closing, |node| {
                    let (to, index) = self.onward[node as usize].expect("a path passes only visited nodes");
                    incoming[to as usize][index as usize]
                }));
                break;
            }
            steps += 1 + incoming[node as usize].len();
            for (index, link) in (0..).zip(&incoming[node as usize]) {
                let from = link.from as usize;
                if positions[from] >= positions[closing.to as usize] && self.onward[from].is_none() {
                    pending.push((confidence.min(link.confidence), Reverse(length + 1), link.from, (node, index)));
                }
            }
        }
        visited.into_iter().for_each(|node| self.onward[node as usize] = None);
        self.budget.spend(steps).map(|()| cycle)
    }

    /// Reverses the least confident guess behind a cycle, and withdraws the lemmas that assumed it.
    fn backtrack(&mut self, cycle: Vec<Link>) -> Result<(), Stop> {
        let mut assumptions = Vec::new();
        for link in &cycle {
            if let Cause::Overwrite { basis: Basis::Guess(order), .. } = link.cause {
                assumptions.push(Guess { confidence: link.confidence, order });
            } else if let Some(lemma) = link.lemma() {
                assumptions.extend(&self.graph.lemmas[lemma as usize].assumptions);
            }
        }
        assumptions.sort_unstable();
        assumptions.dedup();
        let Some((&Guess { order: culprit, .. }, assumptions)) = assumptions.split_first() else {
            return Err(Stop::Contradiction(cycle));
        };
        self.budget.spend((cycle.len() + assumptions.len()) * STEPS_PER_UPDATE)?;
        self.remove(culprit, Basis::Guess(culprit));
        for lemma in self.dependents.remove(&culprit).unwrap_or_default() {
            let order = self.graph.lemmas[lemma as usize].order;
            if self.reversed.get(&order.reversed()) == Some(&lemma) {
                self.reversed.remove(&order.reversed());
                self.remove(order, Basis::Lemma(lemma));
            }
        }
        let lemma = self.graph.lemmas.len() as u32;
        assumptions.iter().for_each(|guess| self.dependents.entry(guess.order).or_default().push(lemma));
        self.reversed.insert(culprit, lemma);
        self.graph.lemmas.push(Lemma { order: culprit.reversed(), assumptions: assumptions.to_vec(), cycle });
        Ok(())
    }

    fn remove(&mut self, order: Precedes, basis: Basis) {
        for link in self.graph.links(order, basis, CERTAIN) {
            self.graph.incoming[link.to as usize].retain(|other| other.cause != link.cause);
        }
    }
}
