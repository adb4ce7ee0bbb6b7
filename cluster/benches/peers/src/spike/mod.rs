//! `--spike`: arrivals at three times a system's capacity, which do not wait for earlier replies.
//!
//! ```text
//!   the peak, with ever more clients ─▶ 5 s at half of it ─▶ 10 s at three times ─▶ 10 s at half
//! ```

mod chart;
mod sender;

use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

pub(crate) use self::sender::Traffic;
use self::sender::{Outcome, Sender};
use crate::servers::Servers;
use crate::{Arguments, Failure};

/// Seconds of the run.
const BEFORE: Range<usize> = 1..5;
const SPIKE: Range<usize> = 5..15;
const AFTER: Range<usize> = 20..25;

const HEADER: &str = "traffic       peak/s  goodput  unknown  unsent  after  p99 ms: before after  MiB";

/// What arrived, and what ended, in one second.
#[derive(Debug, Clone, Default, Serialize)]
struct Second {
    offered: u64,
    served: u64,
    refused: u64,
    unknown: u64,
    unsent: u64,
    #[serde(skip)]
    latencies: Vec<Duration>,
}

#[derive(Debug, Serialize)]
struct Run {
    traffic: &'static str,
    version: String,
    peak_per_second: f64,
    /// Of the largest process.
    resident_bytes_max: u64,
    seconds: Vec<Second>,
}

impl Run {
    fn mean(&self, during: Range<usize>, count: fn(&Second) -> u64) -> f64 {
        self.seconds[during.clone()].iter().map(count).sum::<u64>() as f64 / during.len() as f64
    }

    fn p99_millis(&self, during: Range<usize>) -> u128 {
        let mut latencies: Vec<_> = self.seconds[during].iter().flat_map(|second| &second.latencies).collect();
        latencies.sort_unstable();
        latencies.get(latencies.len() * 99 / 100).map_or(0, |latency| latency.as_millis())
    }
}

impl fmt::Display for Run {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { traffic, peak_per_second, .. } = self;
        let goodput = 100.0 * self.mean(SPIKE, |second| second.served) / peak_per_second;
        let sent = self.mean(SPIKE, |second| second.served + second.refused + second.unknown);
        let unknown = 100.0 * self.mean(SPIKE, |second| second.unknown) / sent;
        let unsent = 100.0 * self.mean(SPIKE, |second| second.unsent) / self.mean(SPIKE, |second| second.offered);
        let after = 100.0 * self.mean(AFTER, |second| second.served) / self.mean(AFTER, |second| second.offered);
        write!(
            formatter,
            "{traffic:<13}{peak_per_second:>7.0}{goodput:>8.0}%{unknown:>8.2}%{unsent:>7.0}%{after:>6.0}%"
        )?;
        write!(
            formatter,
            "{:>16}{:>6}{:>5}",
            self.p99_millis(BEFORE),
            self.p99_millis(AFTER),
            self.resident_bytes_max >> 20
        )
    }
}

pub(crate) async fn compare(arguments: &Arguments) -> Result<(), Failure> {
    if !arguments.json {
        println!("{HEADER}");
    }
    let mut runs = Vec::new();
    for traffic in &arguments.spike {
        let servers = Servers::start(traffic.system(), &arguments.programs, &arguments.dir).await?;
        let sender = Arc::new(Sender::open(&servers, *traffic).await?);
        // The first write of a key costs more than later ones.
        while !sender.has_used_every_key() {
            throughput(&sender, 256, Duration::from_secs(1)).await?;
        }
        let mut peak_per_second = 1.0_f64;
        for clients in [64, 256, 1_024] {
            let rate = throughput(&sender, clients, Duration::from_secs(arguments.seconds)).await?;
            peak_per_second = peak_per_second.max(rate);
        }
        let seconds = offer(&sender, peak_per_second).await?;
        let resident_bytes_max = servers.resident_bytes_max()?;
        let run = Run {
            traffic: traffic.name(),
            version: servers.version.clone(),
            peak_per_second,
            resident_bytes_max,
            seconds,
        };
        println!("{}", if arguments.json { serde_json::to_string(&run)? } else { run.to_string() });
        runs.push(run);
    }
    arguments.chart.as_ref().map_or(Ok(()), |file| chart::draw(&runs, file))
}

/// Successes per second of clients that each wait for their reply.
async fn throughput(sender: &Arc<Sender>, clients: u64, time: Duration) -> Result<f64, Failure> {
    let began = Instant::now();
    let mut running = JoinSet::new();
    for _ in 0..clients {
        let sender = sender.clone();
        running.spawn(async move {
            let mut served = 0;
            while began.elapsed() < time {
                served += u64::from(sender.put().await? == Outcome::Served);
            }
            Ok::<u64, Failure>(served)
        });
    }
    let served = running.join_all().await.into_iter().sum::<Result<u64, _>>()?;
    Ok(served as f64 / began.elapsed().as_secs_f64())
}

/// The arrivals up to a time, in seconds of the peak rate.
fn due(elapsed: Duration) -> f64 {
    let seconds = elapsed.as_secs_f64();
    0.5 * seconds + 2.5 * (seconds - SPIKE.start as f64).clamp(0.0, SPIKE.len() as f64)
}

async fn offer(sender: &Arc<Sender>, peak_per_second: f64) -> Result<Vec<Second>, Failure> {
    let began = Instant::now();
    let mut seconds = vec![Second::default(); AFTER.end];
    let mut running = JoinSet::new();
    let mut offered = 0;
    while let Some(second) = seconds.get_mut(began.elapsed().as_secs() as usize) {
        let now = Instant::now();
        let arrived = (due(now - began) * peak_per_second) as u64;
        while offered < arrived {
            let sender = sender.clone();
            running.spawn(async move { (sender.put().await, now.elapsed()) });
            offered += 1;
            second.offered += 1;
        }
        while let Some(ended) = running.try_join_next() {
            let (outcome, latency) = ended?;
            second.latencies.push(latency);
            match outcome? {
                Outcome::Served => second.served += 1,
                Outcome::Refused => second.refused += 1,
                Outcome::Unknown => second.unknown += 1,
                Outcome::Unsent => second.unsent += 1,
            }
        }
        sleep(Duration::from_millis(1)).await;
    }
    Ok(seconds)
}
