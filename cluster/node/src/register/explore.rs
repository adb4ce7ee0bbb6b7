//! Explores every order of events for one key, three acceptors and a few proposers, with the real acceptor and leadership rules.
//!
//! ```text
//!   a row counts as chosen once a majority has, at any times, held it as a vote ─▶ each chosen row includes the writes of all lower ones
//! ```
//!
//! That covers acknowledged writes and every read. A proposal may arrive anywhere at any later time, any row may be repaired onto any
//! replica, and a proposer may stop for good. Each rule is also left out in turn, which must yield a counterexample.

use stormglass_model::versioning::Stamp;
use stormglass_world::NodeId;
use stormglass_world::search::search;

use super::{Acceptor, Ballot, Leadership, Promise};

const KEY: &[u8] = b"k";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Rule {
    /// An acceptor refuses what is below its partition promise.
    PartitionPromiseIsHonoured,
    /// Rows are ordered by promise before stamp.
    PromiseOrdersRows,
    /// A row that repair stores below the partition promise is no vote.
    RepairedRowIsNoVote,
    /// A proposer remembers the proposals that its own replica has not confirmed.
    UnconfirmedProposalsAreKept,
    /// The own replica's row is trusted only if it is of this promise.
    OwnRowIsOfThisPromise,
    /// An acceptor that missed the claim promises before it answers a read.
    ReadsNeedThePromise,
    /// No partition promise is given twice.
    PromiseIsGivenOnce,
    /// A promise is not used in a later epoch.
    PromiseEndsWithItsEpoch,
    /// A replica that has lost its promises serves again only after an epoch that concerns every keyspace.
    LostPromisesNeedAFence,
    /// A request does not outlast an epoch that voids its ballot.
    OldRequestsAreRefused,
}

/// What the second epoch is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Second {
    /// It concerns every keyspace.
    ClusterWide,
    /// The same, and a replica may lose its promises before it.
    Healing,
    /// It concerns another partition. Replicas refuse requests of the first epoch, but ballots keep its number.
    Scoped,
    /// It concerns another keyspace. Replicas also serve requests of the first epoch, and may forget the second in a restart.
    Outlasted,
}

/// A proposer. It makes one write for each stamp, and its own replica is that of its node.
#[derive(Debug, Clone, Copy)]
struct Role {
    node: u16,
    epoch: u64,
    /// The time of its partition promise; `None` if it prepares the key alone.
    promise: Option<u64>,
    stamps: &'static [u64],
    /// After its claim and how many proposals it learns of the next epoch, if it does.
    outlives_epoch: Option<usize>,
}

const fn leader(node: u16, promise: u64, stamps: &'static [u64]) -> Role {
    Role { node, epoch: 1, promise: Some(promise), stamps, outlives_epoch: None }
}

const fn per_key(node: u16, stamps: &'static [u64]) -> Role {
    Role { promise: None, ..leader(node, 0, stamps) }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Row {
    ballot: Ballot,
    /// The epoch of the proposer's placement.
    sent_in: u64,
    /// One bit for each write that it includes.
    writes: u8,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
struct Replica {
    epoch: u64,
    row: Option<Row>,
    promised: Option<Promise>,
    partition: Option<Ballot>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
struct Progress {
    leadership: Option<Leadership>,
    /// One bit for each acceptor that has answered the current phase, and their newest row.
    heard: u8,
    newest: Option<Row>,
    proposed: Vec<Row>,
    /// For each proposal, one bit for each replica that has held it as a vote.
    voters: Vec<u8>,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct State {
    replicas: [Replica; 3],
    proposers: Vec<Progress>,
}

struct Model {
    roles: &'static [Role],
    second: Second,
    left_out: Option<Rule>,
}

impl Role {
    fn ballot(&self, epoch: u64, time: u64) -> Ballot {
        let stamp = |time| Stamp { time, node: NodeId(self.node) };
        Ballot { epoch, promise: stamp(self.promise.unwrap_or(time)), stamp: stamp(time) }
    }
}

impl Model {
    fn has(&self, rule: Rule) -> bool {
        self.left_out != Some(rule)
    }

    fn ballot_epoch(&self, epoch: u64) -> u64 {
        if self.keeps_ballots() { epoch.min(1) } else { epoch }
    }

    fn keeps_ballots(&self) -> bool {
        matches!(self.second, Second::Scoped | Second::Outlasted)
    }

    fn refuses(&self, replica: &Replica, epoch: u64) -> bool {
        replica.epoch > epoch && self.second != Second::Outlasted && self.has(Rule::OldRequestsAreRefused)
    }

    fn rank(&self, row: Option<Row>) -> Option<Ballot> {
        let by_stamp = |ballot: Ballot| Ballot::new(ballot.epoch, ballot.stamp);
        row.map(|row| if self.has(Rule::PromiseOrdersRows) { row.ballot } else { by_stamp(row.ballot) })
    }

    fn acceptor(&self, replica: &Replica) -> Acceptor {
        own(replica).under(replica.partition.filter(|_| self.has(Rule::PartitionPromiseIsHonoured)))
    }

    fn successors(&self, state: &State) -> Vec<State> {
        let mut all = Vec::new();
        for to in 0..3 {
            for (proposer, progress) in state.proposers.iter().enumerate() {
                all.extend(self.ask(state.clone(), proposer, to));
                all.extend(progress.proposed.iter().filter_map(|row| self.accept(state.clone(), proposer, *row, to)));
            }
            all.extend(state.replicas.iter().filter_map(|from| self.repair(state.clone(), from, to)));
            all.extend(self.lose_promises(state, to));
        }
        for state in &mut all {
            for (place, replica) in state.replicas.iter().enumerate() {
                let epoch = self.ballot_epoch(replica.epoch);
                let votes = self.acceptor(replica).votes(epoch);
                let vote = replica.row.filter(|row| votes && row.ballot.epoch == epoch);
                let proposals = state.proposers.iter_mut().flat_map(|it| it.proposed.iter().zip(&mut it.voters));
                proposals.filter(|(row, _)| Some(**row) == vote).for_each(|(_, voters)| *voters |= 1 << place);
            }
        }
        all
    }

    /// A proposer's prepare, claim or read reaches a replica, and the answer returns.
    fn ask(&self, mut state: State, proposer: usize, to: usize) -> Option<State> {
        let (role, progress) = (&self.roles[proposer], &mut state.proposers[proposer]);
        let time = *role.stamps.get(progress.proposed.len())?;
        let keeps_promise = self.keeps_ballots() || !self.has(Rule::PromiseEndsWithItsEpoch);
        let has_learned = role.outlives_epoch.is_some_and(|proposals| progress.proposed.len() >= proposals);
        let epoch = role.epoch + u64::from(progress.leadership.is_some() && keeps_promise && has_learned);
        let ballot = role.ballot(self.ballot_epoch(epoch), time);
        let base = progress.leadership.as_ref().map(|leadership| leadership.base(KEY));
        let own_row = state.replicas[usize::from(role.node) - 1].row;
        if let (Some(base), Some(row)) = (base, own_row)
            && (base.is_own_row(row.ballot) || !self.has(Rule::OwnRowIsOfThisPromise))
        {
            return (to == 0).then(|| self.propose(state, proposer, (epoch, ballot), own_row)).flatten();
        }
        let replica = &mut state.replicas[to];
        if progress.heard & (1 << to) != 0 || self.refuses(replica, epoch) {
            return None;
        }
        replica.epoch = epoch;
        let promised = Ballot::new(ballot.epoch, ballot.promise);
        if role.promise.is_none() {
            replica.promised = Some(self.acceptor(replica).prepare(ballot).ok()?);
        } else if base.is_none() || self.has(Rule::ReadsNeedThePromise) {
            let is_first = base.is_none() && self.has(Rule::PromiseIsGivenOnce);
            own(replica).claim(replica.partition, promised, is_first).ok()?;
            replica.partition = Some(promised);
        }
        progress.heard |= 1 << to;
        if self.rank(replica.row) > self.rank(progress.newest) {
            progress.newest = replica.row;
        }
        if progress.heard.count_ones() < 2 {
            return Some(state);
        }
        let newest = progress.newest;
        match base {
            // The claim was made for another key of the partition.
            None if role.promise.is_some() => {
                *progress = Progress { leadership: Some(Leadership::new(promised)), ..Progress::default() };
                Some(state)
            }
            Some(base) if !base.is_newest_row(newest.map(|row| row.ballot)) => None,
            _ => self.propose(state, proposer, (epoch, ballot), newest),
        }
    }

    fn propose(
        &self,
        mut state: State,
        proposer: usize,
        (sent_in, ballot): (u64, Ballot),
        base: Option<Row>,
    ) -> Option<State> {
        let progress = &mut state.proposers[proposer];
        // A key's stamps rise.
        let time = ballot.stamp.time.max(base.map_or(0, |row| row.ballot.stamp.time + 1));
        let ballot = Ballot { stamp: Stamp { time, ..ballot.stamp }, ..ballot };
        let write = 1 << (2 * proposer + progress.proposed.len());
        progress.proposed.push(Row { ballot, sent_in, writes: base.map_or(0, |row| row.writes) | write });
        progress.voters.push(0);
        (progress.heard, progress.newest) = (0, None);
        if let Some(leadership) = progress.leadership.as_mut().filter(|_| self.has(Rule::UnconfirmedProposalsAreKept)) {
            leadership.note_proposed(KEY, ballot.stamp);
        }
        Some(state)
    }

    fn accept(&self, mut state: State, proposer: usize, row: Row, to: usize) -> Option<State> {
        let replica = &mut state.replicas[to];
        if self.refuses(replica, row.sent_in) {
            return None;
        }
        replica.epoch = row.sent_in;
        if self.acceptor(replica).accept(row.ballot, None).ok()? {
            (replica.row, replica.promised) = (Some(row), None);
        }
        let is_own = usize::from(self.roles[proposer].node) == to + 1;
        if let Some(leadership) = state.proposers[proposer].leadership.as_mut().filter(|_| is_own) {
            leadership.note_stored(KEY, row.ballot.stamp);
        }
        Some(state)
    }

    fn repair(&self, mut state: State, from: &Replica, to: usize) -> Option<State> {
        let replica = &mut state.replicas[to];
        let row = from.row.filter(|_| self.rank(from.row) > self.rank(replica.row))?;
        if self.has(Rule::RepairedRowIsNoVote) {
            replica.promised = own(replica).before_repair(replica.partition, row.ballot).or(replica.promised);
        }
        (replica.row, replica.epoch) = (Some(row), replica.epoch.max(from.epoch));
        Some(state)
    }

    /// Damage takes the promises of a replica, which serves again in the second epoch.
    fn lose_promises(&self, state: &State, at: usize) -> Option<State> {
        let is_fence = self.second == Second::Healing || !self.has(Rule::LostPromisesNeedAFence);
        if !is_fence || state.replicas[at].epoch != 1 {
            return None;
        }
        let mut state = state.clone();
        state.replicas[at] = Replica { epoch: 2, promised: None, partition: None, ..state.replicas[at] };
        Some(state)
    }

    /// The number of states and of those with two chosen rows, or a state in which a chosen write is lost.
    fn explore(&self) -> Result<(usize, usize), Box<State>> {
        let first = State { replicas: Default::default(), proposers: vec![Progress::default(); self.roles.len()] };
        let mut successions = 0;
        let visit = |state: &State, next: &mut Vec<((), State)>| {
            let proposals = state.proposers.iter().flat_map(|it| it.proposed.iter().zip(&it.voters));
            let mut chosen: Vec<Row> = proposals.filter(|(_, it)| it.count_ones() >= 2).map(|(row, _)| *row).collect();
            chosen.sort_by_key(|row| self.rank(Some(*row)));
            let is_lost = |earlier: &Row, later: &Row| earlier.writes & !later.writes != 0;
            if chosen.windows(2).any(|pair| is_lost(&pair[0], &pair[1])) {
                return Err(Box::new(state.clone()));
            }
            successions += usize::from(chosen.len() >= 2);
            next.extend(self.successors(state).into_iter().map(|successor| ((), successor)));
            Ok(())
        };
        let states = search(first, fingerprint, visit).map_err(|counterexample| counterexample.flaw)?;
        Ok((states, successions))
    }
}

fn own(replica: &Replica) -> Acceptor {
    Acceptor { promised: replica.promised, held: replica.row.map(|row| row.ballot) }
}

fn fingerprint(state: &State) -> u128 {
    let mut hasher = xxhash_rust::xxh3::Xxh3Default::new();
    std::hash::Hash::hash(state, &mut hasher);
    hasher.digest128()
}

/// The first proposer's clock is ahead, so that its stamps exceed those of its successor.
const TAKEOVER: &[Role] = &[leader(1, 10, &[50, 60]), leader(2, 20, &[21, 22])];
const BESIDE_PER_KEY: &[Role] = &[leader(1, 10, &[11, 50]), per_key(2, &[5]), per_key(3, &[20])];
const RESTART: &[Role] = &[leader(1, 10, &[11]), leader(1, 10, &[12])];
const NEW_EPOCH: &[Role] =
    &[Role { outlives_epoch: Some(0), ..leader(1, 30, &[31, 32]) }, Role { epoch: 2, ..leader(2, 20, &[21]) }];
const EPOCH_BETWEEN_WRITES: &[Role] =
    &[Role { outlives_epoch: Some(1), ..leader(1, 10, &[11, 50]) }, Role { epoch: 2, ..leader(2, 20, &[21]) }];
const THREE_WAYS: &[Role] = &[leader(1, 10, &[50]), leader(2, 20, &[21]), per_key(3, &[15])];
const THREE_LEADERS: &[Role] = &[leader(1, 10, &[50]), leader(2, 20, &[40]), leader(3, 30, &[31])];
const THREE_EPOCHS: &[Role] =
    &[leader(1, 30, &[50]), Role { epoch: 2, ..leader(2, 20, &[21]) }, Role { epoch: 2, ..per_key(3, &[5]) }];
const PER_KEY_IN_TWO_EPOCHS: &[Role] = &[per_key(1, &[20]), Role { epoch: 2, ..per_key(2, &[10, 30]) }];

#[test]
#[expect(clippy::disallowed_methods, reason = "the variable sizes the test")]
#[ignore = "slow"]
fn no_chosen_write_is_lost_in_any_order_of_events() {
    let mut scopes = vec![TAKEOVER, NEW_EPOCH];
    if std::env::var_os("THOROUGH").is_some() {
        scopes.extend([BESIDE_PER_KEY, THREE_WAYS, THREE_LEADERS, THREE_EPOCHS]);
    }
    for roles in scopes {
        let (states, successions) = Model { roles, second: Second::ClusterWide, left_out: None }
            .explore()
            .unwrap_or_else(|state| panic!("{state:#?}"));
        assert!(successions > 0, "none of {states} states of {roles:?} has two chosen rows");
    }
    assert!(Model { roles: RESTART, second: Second::ClusterWide, left_out: None }.explore().is_ok());
}

#[test]
#[ignore = "slow"]
fn an_epoch_for_another_keyspace_or_partition_loses_no_write_but_is_no_fence() {
    for second in [Second::Scoped, Second::Outlasted, Second::Healing] {
        for roles in [NEW_EPOCH, EPOCH_BETWEEN_WRITES, PER_KEY_IN_TWO_EPOCHS] {
            let (states, successions) =
                Model { roles, second, left_out: None }.explore().unwrap_or_else(|state| panic!("{state:#?}"));
            assert!(successions > 0, "none of {states} states of {roles:?} has two chosen rows");
        }
    }
    let left_out = Some(Rule::LostPromisesNeedAFence);
    assert!(Model { roles: PER_KEY_IN_TWO_EPOCHS, second: Second::Scoped, left_out }.explore().is_err());
}

#[test]
#[ignore = "slow"]
fn each_rule_is_needed() {
    let cases = [
        (Rule::PartitionPromiseIsHonoured, TAKEOVER),
        (Rule::PromiseOrdersRows, TAKEOVER),
        (Rule::RepairedRowIsNoVote, TAKEOVER),
        (Rule::UnconfirmedProposalsAreKept, TAKEOVER),
        (Rule::OwnRowIsOfThisPromise, TAKEOVER),
        (Rule::ReadsNeedThePromise, TAKEOVER),
        (Rule::PromiseIsGivenOnce, RESTART),
        (Rule::OldRequestsAreRefused, PER_KEY_IN_TWO_EPOCHS),
        (Rule::PromiseEndsWithItsEpoch, NEW_EPOCH),
    ];
    let is_dispensable = |(rule, roles): &(Rule, &'static [Role])| {
        Model { roles, second: Second::ClusterWide, left_out: Some(*rule) }.explore().is_ok()
    };
    assert_eq!(Vec::from_iter(cases.into_iter().filter(is_dispensable).map(|(rule, _)| rule)), []);
}
