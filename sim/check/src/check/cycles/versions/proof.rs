//! Turns a contradiction into numbered steps that a reader can check against the history.
//!
//! ```text
//!   (1) T1's write of 2 to key x precedes T0's write of 1, or else there is a cycle: ...
//!   (2) T0's write of 1 to key y precedes T1's write of 2, or else there is a cycle: ...
//!   (3) this cycle is unavoidable: ... (step 1); ... (step 2)
//! ```

use std::collections::{BTreeMap, BTreeSet};

use super::super::evidence::Anomaly;
use super::super::explain;
use super::super::level::{AnomalyKind, Order, Phenomenon};
use super::polygraph::{Basis, CERTAIN, Cause, Lemma, Link, Polygraph, Precedes};

/// A longer proof is cut to its last steps.
const LEMMAS_SHOWN_MAX: usize = 100;

/// The anomaly that a cycle without guesses proves.
pub(super) fn explain(graph: &Polygraph<'_>, phenomenon: Phenomenon, contradiction: Vec<Link>) -> Anomaly {
    let mut needed: BTreeSet<u32> = contradiction.iter().filter_map(Link::lemma).collect();
    let mut cycles = BTreeMap::new();
    while cycles.len() < LEMMAS_SHOWN_MAX
        && let Some(lemma) = needed.pop_last()
    {
        let cycle = cycle_of(graph, lemma);
        needed.extend(cycle.iter().filter_map(Link::lemma));
        cycles.insert(lemma, cycle);
    }
    let mut proof = Proof { graph, numbers: cycles.keys().copied().zip(1..).collect(), transactions: Vec::new() };
    let mut steps: Vec<String> = cycles.iter().map(|(lemma, cycle)| proof.lemma(*lemma, cycle)).collect();
    steps.push(format!("({}) this cycle is unavoidable: {}", steps.len() + 1, proof.cycle(&contradiction)));
    let order = match needed.is_empty() {
        true => strongest_order(cycles.values().flatten().chain(&contradiction)),
        false => strongest_order(graph.incoming.iter().flatten()),
    };
    let schedule = if graph.is_snapshot() { "order of the writes" } else { "serial order" };
    let explanation = format!("no {schedule} explains the reads:\n  {}", steps.join("\n  "));
    let kind = AnomalyKind { phenomenon, order };
    Anomaly { steps, ..Anomaly::new(graph.ledger.history, kind, proof.transactions, explanation) }
}

fn strongest_order<'l>(links: impl Iterator<Item = &'l Link>) -> Order {
    links.map(|link| if let Cause::Order(order) = link.cause { order } else { Order::Any }).fold(Order::Any, Order::max)
}

/// The cycle that the reverse of a lemma would close.
fn cycle_of(graph: &Polygraph<'_>, number: u32) -> Vec<Link> {
    let Lemma { order, cycle, .. } = &graph.lemmas[number as usize];
    if !cycle.is_empty() {
        return cycle.clone();
    }
    let was_known = |link: &Link| link.confidence == CERTAIN && link.lemma().is_none_or(|other| other < number);
    let closing = graph.links(order.reversed(), Basis::Guess(order.reversed()), CERTAIN);
    let cycles = closing.filter_map(|link| graph.shortest_cycle(link, was_known));
    let cost = |cycle: &Vec<Link>| (cycle.iter().filter_map(Link::lemma).count(), cycle.len());
    cycles.min_by_key(cost).expect("an order is inferred from a path, and certain edges are never removed")
}

struct Proof<'p, 'a> {
    graph: &'p Polygraph<'a>,
    /// The step number of each lemma that is shown.
    numbers: BTreeMap<u32, usize>,
    /// The transactions named so far.
    transactions: Vec<u32>,
}

impl Proof<'_, '_> {
    fn lemma(&mut self, number: u32, cycle: &[Link]) -> String {
        let Lemma { order, assumptions, .. } = &self.graph.lemmas[number as usize];
        let assumed: Vec<String> = assumptions.iter().map(|guess| self.chain_order(guess.order)).collect();
        let condition = if assumed.is_empty() { String::new() } else { format!("if {}, then ", assumed.join(" and ")) };
        let (claim, cycle) = (self.chain_order(*order), self.cycle(cycle));
        format!("({}) {condition}{claim}, or else there is a cycle: {cycle}", self.numbers[&number])
    }

    fn chain_order(&mut self, order: Precedes) -> String {
        let (earlier, later) = (self.graph.chains[order.0 as usize], self.graph.chains[order.1 as usize]);
        let mut text = self.version_order(earlier.last, later.first);
        for chain in [earlier, later].iter().filter(|chain| chain.first != chain.last) {
            let (first, last) = (self.value(chain.first), self.value(chain.last));
            text += &format!(" (read-modify-writes lead from {first} to {last}, so no other write fits between them)");
        }
        text
    }

    fn version_order(&mut self, earlier: u32, later: u32) -> String {
        let (first, second) = (self.write(earlier), self.write(later));
        format!("{first} to key {} precedes {second}", self.key(earlier))
    }

    fn cycle(&mut self, cycle: &[Link]) -> String {
        let graph = self.graph;
        let mut links = cycle.to_vec();
        // Start at the transaction whose hop contains the closing edge.
        while links.first().is_some_and(|link| graph.transaction(link.from).is_none()) {
            links.rotate_right(1);
        }
        let hops = links.split_inclusive(|link| graph.transaction(link.to).is_some());
        hops.filter_map(|hop| self.hop(hop)).collect::<Vec<_>>().join("; ")
    }

    /// Describes the edges from one transaction to the next.
    fn hop(&mut self, links: &[Link]) -> Option<String> {
        let (first, last) = (links.first()?, links.last()?);
        let (from, to) = (self.graph.transaction(first.from)?, self.graph.transaction(last.to)?);
        self.transactions.extend([from, to]);
        Some(match last.cause {
            Cause::Structure | Cause::StillCurrent => return None,
            Cause::Order(Order::Session) => format!("T{from} ran before T{to} in the same process"),
            Cause::Order(_) => format!("T{from} ended before T{to} began"),
            Cause::Read(version) => format!("{} to key {} was read by T{to}", self.write(version), self.key(version)),
            Cause::Overwrite { earlier, later, basis } if first.cause == Cause::StillCurrent => {
                let (write, basis) = (self.write(later), self.basis(earlier, basis));
                format!("T{from} read {} in key {} before {write} ({basis})", self.value(earlier), self.key(earlier))
            }
            Cause::Overwrite { earlier, later, basis } => {
                format!("{} ({})", self.version_order(earlier, later), self.basis(earlier, basis))
            }
        })
    }

    fn basis(&self, earlier: u32, basis: Basis) -> String {
        match basis {
            _ if self.graph.versions[earlier as usize].writer.is_none() => "the key starts empty".to_string(),
            Basis::Next => "a read shows that it is the next version".to_string(),
            Basis::Initial => format!("reads show every version up to {}", self.value(earlier)),
            Basis::Guess(_) => "assumed".to_string(),
            Basis::Lemma(lemma) => {
                self.numbers.get(&lemma).map_or("step omitted".to_string(), |step| format!("step {step}"))
            }
        }
    }

    fn write(&mut self, version: u32) -> String {
        let writer = self.graph.writer(version);
        self.transactions.push(writer);
        format!("T{writer}'s write of {}", self.value(version))
    }

    fn key(&self, version: u32) -> &str {
        self.graph.ledger.history.key_name(self.graph.versions[version as usize].key)
    }

    fn value(&self, version: u32) -> &str {
        explain::value(self.graph.ledger.history, self.graph.versions[version as usize].value)
    }
}
