//! One client of the transaction model: it chooses nodes, repeats requests under their idempotency keys, and notes what was acknowledged.
//! The second worker uses a pool.

use std::time::Duration;

use cluster::client::{Client, Item, Transacted, Transaction};
use cluster::coordinator::Failure;
use cluster::outcome::{Error, ErrorCode};
use cluster::world::{ClientId, NodeId};
use engine::world::Rng;

use super::super::session::{FIRST_CLIENT, Session, TIMEOUT};
use super::follower::Acknowledged;
use super::{Mix, SharedJournal, bank, keyspaces, lists, users};
use crate::run::nodes::Cluster;
use crate::scenario::DataModel;
use crate::world::{ClientWorld, Simulator};

/// The attempts of a request whose outcome stays unknown.
const ATTEMPTS_MAX: usize = 5;

pub(super) struct Worker {
    pub(super) number: usize,
    pub(super) mix: Mix,
    pub(super) rng: Rng,
    pub(super) keyspaces: [String; 2],
    pub(super) journal: SharedJournal,
    pub(super) cluster: Cluster,
    /// Where its requests go; `None` for a pool.
    pub(super) node: Option<NodeId>,
    /// Longer for the final checks, which must succeed on any network.
    pub(super) timeout: Duration,
    /// A clock that jumps ends the ten minutes of an idempotency key.
    pub(super) may_repeat: bool,
    pub(super) bank: bank::Teller,
    pub(super) own_user: users::OwnUser,
    /// Always set; `Client::in_keyspace` takes it by value.
    client: Option<Client<ClientWorld>>,
    /// Sends a request a second time, while the first is running.
    twin: Client<ClientWorld>,
    pub(super) simulator: Simulator,
    serial: u64,
    end: u64,
}

impl Worker {
    pub(super) fn new(number: usize, mix: Mix, session: &Session, journal: &SharedJournal) -> Self {
        let id = ClientId(FIRST_CLIENT + ((DataModel::Transactions as u64) << 16) + (1 << 15) + number as u64);
        let world = session.simulator.client(id, Some(session.node));
        let client = if number == 1 { session.pool(world).client() } else { Client::new(world, session.node) };
        Self {
            number,
            mix,
            rng: session.simulator.rng(&session.keyspace).fork(&format!("worker {number}")),
            keyspaces: keyspaces(),
            journal: journal.clone(),
            cluster: session.cluster.clone(),
            node: (number != 1).then_some(session.node),
            timeout: TIMEOUT,
            may_repeat: session.has_true_clocks,
            bank: bank::Teller::default(),
            own_user: users::OwnUser::default(),
            client: Some(client.without_session()),
            twin: Client::new(session.simulator.client(ClientId(id.0 + 8), Some(session.node)), session.node),
            simulator: session.simulator.clone(),
            serial: 0,
            end: session.end(),
        }
    }

    pub(super) async fn run(mut self) -> Self {
        loop {
            let period = self.mix.period_micros;
            self.simulator.sleep_micros(period - self.now_micros() % period + self.rng.below(3_000)).await;
            for _ in 0..self.rng.below(4) {
                self.choose_node();
                match self.rng.below(3) {
                    _ if self.now_micros() >= self.end => return self,
                    0 if self.mix.bank => Box::pin(bank::step(&mut self)).await,
                    1 if self.mix.lists => Box::pin(lists::step(&mut self)).await,
                    2 if self.mix.users => Box::pin(users::step(&mut self)).await,
                    _ if self.mix.lists => Box::pin(lists::step(&mut self)).await,
                    _ if self.mix.users => Box::pin(users::step(&mut self)).await,
                    _ => Box::pin(bank::step(&mut self)).await,
                }
            }
        }
    }

    pub(super) async fn read_everything(&mut self) -> Result<(), Failure> {
        self.choose_node();
        bank::audit(self).await?;
        Ok(lists::read_all(self).await?)
    }

    pub(super) fn now_micros(&self) -> u64 {
        self.simulator.now_micros()
    }

    /// A number that no other request of the run has.
    pub(super) fn next_serial(&mut self) -> u64 {
        self.serial += 1;
        self.serial * 10 + self.number as u64
    }

    pub(super) fn choose_node(&mut self) {
        let node = *self.rng.pick(&Vec::from_iter(self.cluster.nodes())).expect("a cluster has a node");
        self.node = self.node.map(|_| node);
        self.client(0).ask_node(node);
    }

    pub(super) fn client(&mut self, keyspace: usize) -> &mut Client<ClientWorld> {
        let client = self.client.take().expect("it is put back at once");
        self.client.insert(client.in_keyspace(&self.keyspaces[keyspace]))
    }

    pub(super) fn compared(&self, what: impl Into<String>, result: Result<(), String>) {
        self.journal.lock().results.push((what.into(), result));
    }

    /// Reads keys at one moment.
    pub(super) async fn read(&mut self, items: impl IntoIterator<Item = Item>) -> Result<Transacted, Error> {
        let timeout = self.timeout;
        let read = self.client(0).transact(&Transaction::new(items), timeout).await?;
        read.cancellation().map_or(Ok(read), Err)
    }

    /// Runs a transaction whose first `writes` items write. Half have an idempotency key, and are repeated.
    pub(super) async fn transact(&mut self, items: Vec<Item>, writes: usize) -> Result<Transacted, Error> {
        let (began_micros, mut transaction) = (self.now_micros(), Transaction::new(items));
        if self.rng.chance(1, 8) {
            transaction = transaction.without_waiting();
        }
        let result = match self.may_repeat && self.rng.chance(1, 2) {
            true => {
                let key = self.next_serial().to_string();
                self.repeat(&transaction.with_idempotency_key(key)).await
            }
            false => self.client(0).transact(&transaction, TIMEOUT).await,
        };
        match &result {
            Ok(Transacted { is_committed: true, id, items, .. }) => {
                let writes = items.iter().take(writes).filter(|item| item.is_value_omitted || item.value.is_some());
                self.journal.lock().writes.extend(writes.map(|item| Acknowledged::of(item, *id, began_micros)));
            }
            Err(error) if error.code.is_caller_error() && error.code != ErrorCode::KeyspaceNotFound => {
                self.compared("a valid transaction", Err(format!("was refused: {}", error.message)));
            }
            _ => {}
        }
        result
    }

    /// Sends a transaction until it has a result. A twin may send it meanwhile or afterwards, and must get the same.
    async fn repeat(&mut self, transaction: &Transaction) -> Result<Transacted, Error> {
        let delay_micros = self.rng.chance(1, 2).then(|| self.rng.below(3).pow(4) * 1_000);
        let mut doubt = None;
        for attempt in 0..ATTEMPTS_MAX {
            self.twin.ask_node(*self.rng.pick(&Vec::from_iter(self.cluster.nodes())).expect("a cluster has a node"));
            let twin = async {
                self.simulator.sleep_micros(delay_micros.filter(|_| attempt == 0)?).await;
                Some(self.twin.transact(transaction, TIMEOUT).await)
            };
            let own = self.client.as_mut().expect("it is always set").transact(transaction, TIMEOUT);
            let (own, twin) = tokio::join!(biased; own, twin);
            let results = Vec::from_iter([own].into_iter().chain(twin));
            doubt = doubt.or(results.iter().find_map(|result| result.clone().err().filter(Error::is_unknown)));
            match Vec::from_iter(results.iter().flatten().filter(|result| is_final(result)))[..] {
                [] if doubt.is_none() => return results[0].clone(),
                [] => self.choose_node(),
                [one, other] if (one.id, &one.items) != (other.id, &other.items) => {
                    self.compared("a repeat", Err(format!("returned {other:?} beside {one:?}")));
                    return Ok(one.clone());
                }
                [one, ..] => return Ok(one.clone()),
            }
        }
        Err(doubt.expect("every other result was returned"))
    }
}

/// A cancellation by a conflict is not kept under its idempotency key.
fn is_final(result: &Transacted) -> bool {
    result.items.iter().all(|item| item.reason.as_ref().is_none_or(|reason| reason.code != ErrorCode::Conflict))
}
