//! One measurement of one system.
//!
//! At a fixed rate, a request that must wait for a free client is timed from when it was due, so a stall is not hidden.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use stormglass_world::Rng;
use tokio::task::JoinSet;

use crate::error::Failed;
use crate::load::{self, Plan, Turns};
use crate::loads::Load;
use crate::servers::Servers;
use crate::session::Session;

/// The clients that write the keys before they are read, and the keys of each request. etcd takes 128.
const FILLERS: u64 = 4;
const FILLED_AT_ONCE: u64 = 100;

/// What the clients of one measurement do.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Work {
    pub(crate) load: Load,
    pub(crate) clients: u64,
    pub(crate) keys: u64,
    pub(crate) time: Duration,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Measured {
    pub(crate) per_second: f64,
    /// The CPU time of all servers, per operation.
    pub(crate) cpu_micros: f64,
    pub(crate) p50_micros: u64,
    pub(crate) p99_micros: u64,
}

/// A value of 100 bytes. MongoDB skips a write that changes nothing, so each is different.
pub(crate) fn value(random: u64) -> String {
    format!("{random:v<100x}")
}

/// Without a `rate`, each client sends its next request as soon as it has a response.
pub(crate) async fn measure(servers: &Servers, work: Work, rate: Option<u64>) -> Result<Measured, Failed> {
    let Work { load, clients, time, .. } = work;
    let mut opening = JoinSet::new();
    for client in 0..clients {
        let mut session = Session::open(servers, load, client).await?;
        // The first request opens the connection.
        opening.spawn(async move {
            session.put(&load.key(client, client % work.keys), &value(client)).await.map(|()| (client, session))
        });
    }
    let sessions = opening.join_all().await.into_iter().collect::<Result<Vec<_>, _>>()?;
    let began = Instant::now();
    let cpu_before = servers.cpu_micros()?;
    let plan = Plan { time: Some(time), rate, ..Plan::default() };
    let mut running = load::Load::start(plan, sessions, |(client, session), turns| send(session, work, client, turns));
    running.join().await?;
    let tally = running.take_tally();
    Ok(Measured {
        per_second: tally.ok as f64 / began.elapsed().as_secs_f64(),
        cpu_micros: (servers.cpu_micros()? - cpu_before) as f64 / tally.ok as f64,
        p50_micros: tally.latency_micros.value_at_quantile(0.5),
        p99_micros: tally.latency_micros.value_at_quantile(0.99),
    })
}

async fn send(mut session: Session, work: Work, client: u64, turns: Arc<Turns>) -> Result<(), Failed> {
    let Work { load, keys, .. } = work;
    let mut rng = Rng::from_seed(std::time::UNIX_EPOCH.elapsed()?.as_nanos() as u64 ^ client);
    while let Some(turn) = turns.next().await {
        let key = load.key(client, rng.below(keys));
        if load.is_read() {
            session.get(&key).await?
        } else if load.is_transaction() {
            let other = std::iter::repeat_with(|| load.key(client, rng.below(keys))).find(|other| *other != key);
            session.put_both([&key, &other.unwrap_or_default()], &value(rng.next_u64())).await?
        } else {
            session.put(&key, &value(rng.next_u64())).await?
        }
        turns.end(turn, &Ok(())).await;
    }
    Ok(())
}

/// Gives every key a value, if the load reads random keys and that has not been done.
pub(crate) async fn fill(servers: &Servers, Work { load, keys, .. }: Work) -> Result<(), Failed> {
    if !matches!(load, Load::QuorumGet | Load::SingleGet) || servers.is_filled.swap(true, Ordering::Relaxed) {
        return Ok(());
    }
    eprintln!("{}: writing {keys} keys", servers.version);
    let mut fillers = JoinSet::new();
    for client in 0..FILLERS {
        let mut session = Session::open(servers, load, client).await?;
        fillers.spawn(async move {
            for first in (client * FILLED_AT_ONCE..keys).step_by((FILLERS * FILLED_AT_ONCE) as usize) {
                let numbers = first..keys.min(first + FILLED_AT_ONCE);
                session.put_all(numbers.map(|number| (load.key(client, number), value(number))).collect()).await?;
            }
            Ok(())
        });
    }
    fillers.join_all().await.into_iter().collect()
}
