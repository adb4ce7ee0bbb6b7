//! Randomized CASPaxos tests: reordered and lost responses, rows spread by repair, and epochs that reach nodes at different times.
//!
//! ```text
//!   a write was acknowledged, or a read has seen it ─▶ every later read includes it
//! ```

use std::collections::BTreeMap;

use stormglass_metadata::replica_set::{Configuration, Disk};
use stormglass_model::versioning::covers;
use stormglass_world::{NodeId, Rng};

use super::*;

const REPLICAS: u16 = 3;
const PROPOSERS: u16 = 3;

/// A model of the acceptor in `replica/acceptor.rs`.
#[derive(Default)]
struct Replica {
    epoch: u64,
    row: Option<ReadRow>,
    promised: Option<Promise>,
}

impl Replica {
    fn acceptor(&self) -> Acceptor {
        Acceptor { promised: self.promised, held: self.row.as_ref().map(Ballot::of) }
    }

    fn vote(&self) -> Vote {
        Vote { row: self.row.clone(), is_vote: self.acceptor().votes(self.epoch) }
    }

    fn take(&mut self, row: &ReadRow) {
        if self.row.as_ref().is_none_or(|held| !covers(held, row)) {
            self.row = Some(row.clone());
        }
    }
}

#[derive(Clone)]
enum Step {
    Look,
    Prepare(Ballot),
    Accept(ReadRow, Option<Ballot>, Box<Ended>),
}

struct Request {
    proposer: Proposer,
    /// The writes that were acknowledged or observed when the request began.
    known: usize,
    epoch: u64,
    step: Step,
    votes: BTreeMap<NodeId, Option<Vote>>,
    ahead: Option<Stamp>,
}

struct World {
    rng: Rng,
    replicas: Vec<Replica>,
    requests: Vec<Option<Request>>,
    /// The ballot promised for each proposer's next proposal.
    next: Vec<Option<(ReadRow, Ballot)>>,
    last: Vec<u64>,
    time: u64,
    /// Versions that every later request must include.
    known: Vec<Stamp>,
    /// Every proposed row, by version.
    rows: BTreeMap<Stamp, ReadRow>,
    reads: u64,
    at_once: u64,
}

impl World {
    fn new(seed: u64) -> Self {
        let count = usize::from(PROPOSERS);
        Self {
            rng: Rng::from_seed(seed),
            replicas: (0..REPLICAS).map(|_| Replica { epoch: 1, ..Default::default() }).collect(),
            requests: (0..count).map(|_| None).collect(),
            next: vec![None; count],
            last: vec![0; count],
            time: 100 << 12,
            known: Vec::new(),
            rows: BTreeMap::new(),
            reads: 0,
            at_once: 0,
        }
    }

    /// Clocks differ, and each proposer's stamps rise.
    fn stamp(&mut self, place: usize, ahead: Option<Stamp>) -> Stamp {
        let skewed = self.time + self.rng.below(20);
        let time = skewed.max(self.last[place] + 1).max(ahead.map_or(0, |ahead| ahead.time + 1));
        self.last[place] = time;
        Stamp { time, node: NodeId(place as u16 + 1) }
    }

    fn begin(&mut self, place: usize) {
        let wanted = if self.rng.chance(1, 2) {
            Wanted::Read
        } else {
            Wanted::Change(Update::new(|_| Effect::Write(Written::default())))
        };
        let epoch = self.replicas.iter().map(|replica| replica.epoch).max().unwrap_or(1);
        let (proposer, known) = (Proposer::new(wanted), self.known.len());
        let step = if proposer.looks_first() {
            Step::Look
        } else {
            Step::Prepare(Ballot::new(epoch, self.stamp(place, None)))
        };
        let mut request = Request { proposer, known, epoch, step, votes: BTreeMap::new(), ahead: None };
        if let Some((row, ballot)) = self.next[place].take().filter(|(_, ballot)| ballot.epoch == epoch) {
            self.at_once += 1;
            self.decide(place, &mut request, ballot, (Some(row), false));
        }
        self.requests[place] = Some(request);
    }

    /// Retries with a higher ballot, perhaps in a newer epoch.
    fn again(&mut self, place: usize, request: &mut Request, epoch: u64) {
        request.epoch = request.epoch.max(epoch);
        let stamp = self.stamp(place, request.ahead);
        (request.step, request.votes) = (Step::Prepare(Ballot::new(request.epoch, stamp)), BTreeMap::new());
    }

    /// Returns whether the request has ended.
    fn decide(
        &mut self,
        place: usize,
        request: &mut Request,
        ballot: Ballot,
        (newest, is_chosen): (Option<ReadRow>, bool),
    ) -> bool {
        request.votes = BTreeMap::new();
        let Decision { row, mut results } = decide(
            &mut [&mut request.proposer],
            ballot,
            Newest { row: newest.as_ref(), is_chosen, ..Newest::default() },
        );
        self.rows.extend(row.iter().chain(&newest).map(|row| (row.version(), row.clone())));
        match (row, results.remove(0)) {
            (Some(row), Some(ended)) => {
                let next = self.rng.chance(1, 2).then(|| self.stamp(place, Some(ballot.stamp)));
                request.step = Step::Accept(row, next.map(|stamp| Ballot::new(ballot.epoch, stamp)), Box::new(ended));
                false
            }
            (None, Some(ended)) => {
                self.end(request.known, ended);
                true
            }
            (_, None) => true,
        }
    }

    fn end(&mut self, known: usize, ended: Ended) {
        match ended {
            Ended::Made(version, _) => self.known.push(version),

            Ended::Holds(current) | Ended::Differs(current) => {
                let row = current.version.map(|version| self.rows[&version].clone());
                self.reads += 1;
                let includes = |version: &Stamp| {
                    row.as_ref()
                        .and_then(|row| row.agreed.as_ref())
                        .map_or(Some(false), |agreed| agreed.includes(*version))
                };
                let lost = self.known[..known].iter().find(|version| includes(version) == Some(false));
                assert_eq!(lost, None, "a read returned {row:?}, which lacks an acknowledged or observed write");
                self.known.extend(row.map(|row| row.version()));
            }
            _ => panic!("{ended:?}"),
        }
    }

    /// The request of a proposer reaches a replica, and the answer comes back.
    fn deliver(&mut self, place: usize, to: usize) {
        let Some(mut request) = self.requests[place].take() else { return };
        let (node, replica) = (NodeId(to as u16 + 1), &mut self.replicas[to]);
        if replica.epoch > request.epoch {
            let epoch = replica.epoch;
            self.again(place, &mut request, epoch);
            self.requests[place] = Some(request);
            return;
        }
        replica.epoch = request.epoch;
        let answer = match &request.step {
            Step::Look => Ok(replica.vote()),
            Step::Prepare(ballot) => replica.acceptor().prepare(*ballot).map(|promise| {
                let vote = replica.vote();
                replica.promised = Some(promise);
                vote
            }),
            Step::Accept(row, next, _) => replica.acceptor().accept(Ballot::of(row), *next).map(|is_new| {
                if is_new {
                    replica.row = Some(row.clone());
                    replica.promised = next.map(|ballot| Promise { ballot, told: Some(Ballot::of(row)) });
                }
                Vote { row: None, is_vote: true }
            }),
        };
        if let Err(Refused(ahead)) = answer {
            request.ahead = request.ahead.max(Some(ahead));
        }
        request.votes.entry(node).or_insert(answer.ok());
        if !self.go_on(place, &mut request) {
            self.requests[place] = Some(request);
        }
    }

    fn go_on(&mut self, place: usize, request: &mut Request) -> bool {
        let disks = (1..=REPLICAS).map(|node| Disk { node: NodeId(node), number: 1 }).collect();
        let configuration = Configuration::founded(request.epoch, disks).unwrap();
        let mut tally = Tally::new(&configuration, 2);
        request.votes.iter().for_each(|(node, vote)| tally.note(*node, vote.is_some()));
        match (tally.standing(), request.step.clone()) {
            (Standing::Open, _) => return false,
            (Standing::InVain, _) => self.again(place, request, 0),
            (Standing::Enough, Step::Look) => {
                match Proposer::look(&request.votes, (&configuration, 2), request.epoch) {
                    Some((row, true)) => {
                        self.rows.extend(row.iter().map(|row| (row.version(), row.clone())));
                        let ended = request.proposer.seen(row.as_ref()).expect("only reads skip the prepare phase");
                        self.end(request.known, ended);
                        return true;
                    }
                    Some((_, false)) => self.again(place, request, 0),
                    None => {}
                }
            }
            (Standing::Enough, Step::Prepare(ballot)) => {
                let found = Proposer::look(&request.votes, (&configuration, 2), request.epoch);
                let found = found.unwrap_or_else(|| (Proposer::newest(&request.votes).cloned(), false));
                return self.decide(place, request, ballot, found);
            }
            (Standing::Enough, Step::Accept(row, next, ended)) => {
                self.next[place] = next.map(|next| (row, next));
                self.end(request.known, *ended);
                return true;
            }
        }
        false
    }

    fn step(&mut self) {
        self.time += self.rng.below(10);
        let place = self.rng.below(u64::from(PROPOSERS)) as usize;
        let [from, to] = [0, 1].map(|_| self.rng.below(u64::from(REPLICAS)) as usize);
        match self.rng.below(40) {
            0 => self.requests[place] = None,
            1 => self.next[place] = None,
            // The node learns another node's epoch, or a new one.
            2 => {
                let epoch = self.replicas[from].epoch + u64::from(self.rng.chance(1, 2));
                self.replicas[to].epoch = self.replicas[to].epoch.max(epoch);
            }
            // Repair, hinted handoff or streaming.
            3..=5 => {
                if let Some(row) = self.replicas[from].row.clone() {
                    self.replicas[to].take(&row);
                }
            }
            _ if self.requests[place].is_none() => self.begin(place),
            _ => self.deliver(place, to),
        }
    }
}

#[test]
fn no_write_is_lost_and_no_read_goes_back_in_whatever_order_things_happen() {
    let (mut reads, mut at_once) = (0, 0);
    for seed in 0..20_000 {
        let mut world = World::new(seed);
        (0..150).for_each(|_| world.step());
        (reads, at_once) = (reads + world.reads, at_once + world.at_once);
    }
    assert!(reads > 20_000 && at_once > 10_000, "{reads} reads, {at_once} rows without a promise of their own");
}
