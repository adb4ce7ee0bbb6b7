//! One measurement of one system.
//!
//! At a fixed rate, a request that must wait for its client's previous one is timed from when it was due, so a stall is not hidden.

use std::sync::atomic::Ordering;
use std::time::Duration;

use hdrhistogram::Histogram;
use stormglass_world::Rng;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

use crate::Failure;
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
pub(crate) enum Pace {
    /// Each client sends its next request as soon as it has a response.
    Closed,
    /// The total arrival rate.
    PerSecond(f64),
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

pub(crate) async fn measure(servers: &Servers, work: Work, pace: Pace) -> Result<Measured, Failure> {
    let Work { load, clients, time, .. } = work;
    let (mut opening, mut running) = (JoinSet::new(), JoinSet::new());
    for client in 0..clients {
        let mut session = Session::open(servers, load, client).await?;
        // The first request opens the connection.
        opening.spawn(async move {
            session.put(&load.key(client, client % work.keys), &value(client)).await.map(|()| (client, session))
        });
    }
    let sessions = opening.join_all().await.into_iter().collect::<Result<Vec<_>, _>>()?;
    let (began, cpu_before) = (Instant::now(), servers.cpu_micros()?);
    let gap = match pace {
        Pace::Closed => None,
        Pace::PerSecond(rate) => Some(Duration::from_secs_f64(clients as f64 / rate)),
    };
    for (client, session) in sessions {
        let first = began + gap.unwrap_or_default().mul_f64(client as f64 / clients as f64);
        running.spawn(send(session, (work, client), (first, began + time), gap));
    }
    let mut all = Histogram::<u64>::new(3)?;
    for latencies in running.join_all().await {
        all.add(latencies?)?;
    }
    Ok(Measured {
        per_second: all.len() as f64 / began.elapsed().as_secs_f64(),
        cpu_micros: (servers.cpu_micros()? - cpu_before) as f64 / all.len() as f64,
        p50_micros: all.value_at_quantile(0.5),
        p99_micros: all.value_at_quantile(0.99),
    })
}

async fn send(
    mut session: Session,
    (Work { load, keys, .. }, client): (Work, u64),
    (mut due, until): (Instant, Instant),
    gap: Option<Duration>,
) -> Result<Histogram<u64>, Failure> {
    let mut latencies = Histogram::new(3)?;
    let mut rng = Rng::from_seed(std::time::UNIX_EPOCH.elapsed()?.as_nanos() as u64 ^ client);
    while due < until {
        let mut began = due;
        if Instant::now() < due {
            // The timer may be a millisecond late, which is not the system's latency.
            sleep_until(due).await;
            began = Instant::now();
        }
        let key = load.key(client, rng.next_u64() % keys);
        if load.is_read() {
            session.get(&key).await?
        } else if load.is_transaction() {
            let other = std::iter::repeat_with(|| load.key(client, rng.next_u64() % keys)).find(|other| *other != key);
            session.put_both([&key, &other.unwrap_or_default()], &value(rng.next_u64())).await?
        } else {
            session.put(&key, &value(rng.next_u64())).await?
        }
        latencies.record(began.elapsed().as_micros() as u64)?;
        due = gap.map_or_else(Instant::now, |gap| due + gap);
    }
    Ok(latencies)
}

/// Gives every key a value, if the load reads random keys and that has not been done.
pub(crate) async fn fill(servers: &Servers, Work { load, keys, .. }: Work) -> Result<(), Failure> {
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
