//! The constraints on a schedule: a graph that must stay acyclic, and chains of versions that must be ordered.
//!
//! ```text
//!   commit(writer of v) ─▶ begin(reader of v) ─▶ expiry(v) ─▶ commit(writer of a later version)
//!   commit(writer of v) ─▶ begin(writer of a later version)
//! ```
//!
//! Under snapshot isolation a transaction reads at its begin node and writes at its commit node. Under serializability
//! both are one node. The expiry node stands for all readers of a version, so ordering two versions takes two edges.
//!
//! A transaction that reads a key and then writes it installs the very next version, and a list shows its versions in
//! order. Such versions form a chain that no other write can interrupt. Only the order of a key's chains is open.

use std::collections::{BTreeMap, VecDeque};

use super::super::graph::{Graph, NOTHING};
use super::super::ledger::Ledger;
use super::super::level::{Isolation, Level, Order};
use super::super::list_append::longest_read;
use super::super::rw_register::{Touch, touches};
use super::Stop;

/// The confidence of an edge that depends on no guess.
pub(super) const CERTAIN: i32 = i32::MAX;

/// A committed transaction's last write to a key, or the key's initial state.
pub(super) struct Version {
    pub(super) key: u32,
    pub(super) value: u32,
    pub(super) writer: Option<u32>,
}

/// Consecutive versions of a key, with the nodes at which they start and end.
#[derive(Clone, Copy)]
pub(super) struct Chain {
    pub(super) key: u32,
    pub(super) first: u32,
    pub(super) last: u32,
    pub(super) first_begin: u32,
    pub(super) first_commit: u32,
    pub(super) last_commit: u32,
    pub(super) expiry: u32,
}

/// The statement that one chain precedes another of the same key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Precedes(pub(super) u32, pub(super) u32);

impl Precedes {
    pub(super) fn reversed(self) -> Self {
        Self(self.1, self.0)
    }
}

/// The more likely order of two chains. Guesses sort by confidence.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Guess {
    pub(super) confidence: i32,
    pub(super) order: Precedes,
}

/// An order that must hold if the assumptions do, because its reverse closes a cycle.
pub(super) struct Lemma {
    pub(super) order: Precedes,
    /// The least confident first.
    pub(super) assumptions: Vec<Guess>,
    /// Empty for an inferred order, whose cycle is looked up only when a proof needs it.
    pub(super) cycle: Vec<Link>,
}

/// Why one version precedes another.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Basis {
    /// They are neighbours in a chain.
    Next,
    /// The earlier one ends the chain that starts with the initial state.
    Initial,
    Lemma(u32),
    Guess(Precedes),
}

/// Why an edge exists.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    /// A begin precedes its commit, and a commit the expiry of its versions.
    Structure,
    /// From the writer of this version to a reader.
    Read(u32),
    /// From a reader to the expiry of the version that it read.
    StillCurrent,
    Overwrite {
        earlier: u32,
        later: u32,
        basis: Basis,
    },
    Order(Order),
}

/// An edge.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Link {
    pub(super) from: u32,
    pub(super) to: u32,
    pub(super) cause: Cause,
    /// That of the least confident guess that it depends on.
    pub(super) confidence: i32,
}

impl Link {
    pub(super) fn lemma(&self) -> Option<u32> {
        match self.cause {
            Cause::Overwrite { basis: Basis::Lemma(lemma), .. } => Some(lemma),
            _ => None,
        }
    }
}

/// Nodes are numbered in this order: commits, moments of real time, begins, expiries.
pub(super) struct Polygraph<'a> {
    pub(super) ledger: &'a Ledger<'a>,
    /// By node.
    pub(super) incoming: Vec<Vec<Link>>,
    pub(super) versions: Vec<Version>,
    /// Sorted by key. Chains that start with an initial state are left out: they always come first.
    pub(super) chains: Vec<Chain>,
    /// Each refers only to earlier ones.
    pub(super) lemmas: Vec<Lemma>,
    begins_from: u32,
    expiries_from: u32,
}

impl<'a> Polygraph<'a> {
    pub(super) fn new(ledger: &'a Ledger<'a>, level: Level) -> Self {
        let transactions = ledger.committed.len() as u32;
        let orders = [Order::Session, Order::RealTime].into_iter().filter(|order| *order <= level.order);
        let orders: Vec<(Order, Graph)> =
            orders.map(|order| (order, Graph::new(ledger.history, &ledger.committed, Vec::new(), order))).collect();
        let nodes = orders.last().map_or(transactions, |(_, graph)| graph.nodes() as u32);
        let (begins_from, expiries_from) =
            if level.isolation == Isolation::Snapshot { (nodes, nodes + transactions) } else { (0, nodes) };
        let incoming = vec![Vec::new(); expiries_from as usize];
        let (versions, chains, lemmas) = Default::default();
        let mut graph = Self { ledger, incoming, versions, chains, lemmas, begins_from, expiries_from };
        if graph.is_snapshot() {
            ledger.committed().for_each(|(number, _)| graph.require(graph.begin(number), number, Cause::Structure));
        }
        for (order, edges) in &orders {
            for edge in edges.edges() {
                let to = if edge.to < transactions { graph.begin(edge.to) } else { edge.to };
                graph.require(edge.from, to, Cause::Order(*order));
            }
        }
        touches(ledger).chunk_by(|one, other| one.key == other.key).for_each(|touches| graph.add_key(touches));
        graph
    }

    pub(super) fn is_snapshot(&self) -> bool {
        self.begins_from > 0
    }

    /// The begin node of a transaction. Its commit node is its own number.
    pub(super) fn begin(&self, transaction: u32) -> u32 {
        self.begins_from + transaction
    }

    pub(super) fn expiry(&self, version: u32) -> u32 {
        self.expiries_from + version
    }

    /// The transaction that begins or commits at a node.
    pub(super) fn transaction(&self, node: u32) -> Option<u32> {
        let number = node.checked_sub(self.begins_from).unwrap_or(node);
        ((number as usize) < self.ledger.committed.len()).then_some(number)
    }

    fn require(&mut self, from: u32, to: u32, cause: Cause) {
        self.add(Link { from, to, cause, confidence: CERTAIN });
    }

    pub(super) fn add(&mut self, link: Link) {
        self.incoming[link.to as usize].push(link);
    }

    fn add_version(&mut self, key: u32, value: u32, writer: Option<u32>) -> u32 {
        let version = self.versions.len() as u32;
        self.versions.push(Version { key, value, writer });
        self.incoming.push(Vec::new());
        if let Some(writer) = writer {
            self.require(writer, self.expiry(version), Cause::Structure);
        }
        version
    }

    /// Adds the versions of one key, their readers and their chains.
    fn add_key(&mut self, touches: &[Touch]) {
        let (ledger, key) = (self.ledger, touches[0].key);
        let initial = self.add_version(key, NOTHING, None);
        let by_writer: BTreeMap<u32, u32> = touches
            .iter()
            .filter_map(|touch| Some((touch.transaction, self.add_version(key, touch.wrote?, Some(touch.transaction)))))
            .collect();
        let version_of = |value: u32| match value {
            NOTHING => Some(initial),
            _ => by_writer.get(&ledger.writes[ledger.find(key, value)?].transaction).copied(),
        };
        let mut listed = vec![initial];
        listed.extend(longest_read(ledger, key).iter().filter_map(|value| version_of(*value)));
        listed.dedup();
        let updates =
            touches.iter().filter_map(|touch| Some((version_of(touch.read?)?, *by_writer.get(&touch.transaction)?)));
        let (mut next, mut previous) = (BTreeMap::new(), BTreeMap::new());
        for (earlier, later) in listed.windows(2).map(|pair| (pair[0], pair[1])).chain(updates) {
            if !next.contains_key(&earlier) && !previous.contains_key(&later) {
                next.insert(earlier, later);
                previous.insert(later, earlier);
                self.overwrite(earlier, later, Basis::Next, CERTAIN).for_each(|link| self.add(link));
            }
        }
        for touch in touches {
            let Some(version) = touch.read.and_then(version_of) else { continue };
            if next.get(&version).is_some_and(|next| by_writer.get(&touch.transaction) == Some(next)) {
                continue;
            }
            let reader = self.begin(touch.transaction);
            if let Some(writer) = self.versions[version as usize].writer {
                self.require(writer, reader, Cause::Read(version));
            }
            self.require(reader, self.expiry(version), Cause::StillCurrent);
        }
        let last_of = |first| std::iter::successors(Some(first), |at| next.get(at).copied()).last().unwrap_or(first);
        let initial_last = last_of(initial);
        for (&first_commit, &first) in by_writer.iter().filter(|(_, version)| !previous.contains_key(version)) {
            self.overwrite(initial_last, first, Basis::Initial, CERTAIN).for_each(|link| self.add(link));
            let last = last_of(first);
            let (first_begin, last_commit, expiry) = (self.begin(first_commit), self.writer(last), self.expiry(last));
            self.chains.push(Chain { key, first, last, first_begin, first_commit, last_commit, expiry });
        }
    }

    /// The writer of a version other than an initial state.
    pub(super) fn writer(&self, version: u32) -> u32 {
        self.versions[version as usize].writer.expect("an initial state follows no version and is in no open chain")
    }

    fn overwrite(&self, earlier: u32, later: u32, basis: Basis, confidence: i32) -> impl Iterator<Item = Link> + use<> {
        let link = |from, to| Link { from, to, cause: Cause::Overwrite { earlier, later, basis }, confidence };
        let writer = self.writer(later);
        let previous_writer = self.versions[earlier as usize].writer.filter(|_| self.is_snapshot());
        previous_writer
            .map(|from| link(from, self.begin(writer)))
            .into_iter()
            .chain([link(self.expiry(earlier), writer)])
    }

    /// The edges that put one chain before another.
    pub(super) fn links(&self, order: Precedes, basis: Basis, confidence: i32) -> impl Iterator<Item = Link> + use<> {
        self.overwrite(self.chains[order.0 as usize].last, self.chains[order.1 as usize].first, basis, confidence)
    }

    /// Removes the edges that depend on the guesses of an earlier search.
    pub(super) fn drop_guesses(&mut self) {
        self.incoming.iter_mut().for_each(|links| links.retain(|link| link.confidence == CERTAIN));
    }

    /// The nodes in topological order, close to the order of invocation. Fails with a cycle if there is one.
    pub(super) fn sorted(&self) -> Result<Vec<u32>, Stop> {
        let nodes = self.incoming.len();
        let (mut is_entered, mut is_done) = (vec![false; nodes], vec![false; nodes]);
        let (mut sorted, mut stack) = (Vec::with_capacity(nodes), Vec::new());
        for root in 0..nodes {
            if !std::mem::replace(&mut is_entered[root], true) {
                stack.push((root, self.incoming[root].iter()));
            }
            while let Some((node, links)) = stack.last_mut() {
                let Some(link) = links.find(|link| !is_done[link.from as usize]) else {
                    is_done[*node] = true;
                    sorted.push(*node as u32);
                    stack.pop();
                    continue;
                };
                if std::mem::replace(&mut is_entered[link.from as usize], true) {
                    let cycle = self.shortest_cycle(*link, |_| true).expect("the stack holds a path between its ends");
                    return Err(Stop::Contradiction(cycle));
                }
                stack.push((link.from as usize, self.incoming[link.from as usize].iter()));
            }
        }
        Ok(sorted)
    }

    /// The shortest cycle of usable edges that `closing` completes.
    pub(super) fn shortest_cycle(&self, closing: Link, is_usable: impl Fn(&Link) -> bool) -> Option<Vec<Link>> {
        let mut onward = BTreeMap::from([(closing.from, closing)]);
        let mut queue = VecDeque::from([closing.from]);
        while !onward.contains_key(&closing.to) {
            for link in self.incoming[queue.pop_front()? as usize].iter().filter(|link| is_usable(link)) {
                onward.entry(link.from).or_insert_with(|| {
                    queue.push_back(link.from);
                    *link
                });
            }
        }
        Some(trace_cycle(closing, |node| onward[&node]))
    }
}

/// The cycle that starts with `closing` and leaves each node by its `onward` edge.
pub(super) fn trace_cycle(closing: Link, onward: impl Fn(u32) -> Link) -> Vec<Link> {
    std::iter::successors(Some(closing), |link| (link.to != closing.from).then(|| onward(link.to))).collect()
}
