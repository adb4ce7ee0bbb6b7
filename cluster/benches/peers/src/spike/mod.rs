//! `--spike`: arrivals at three times a system's capacity, which do not wait for earlier replies.
//!
//! ```text
//!   the peak, with ever more clients ─▶ 5 s at half of it ─▶ 10 s at three times ─▶ 10 s at half
//! ```

mod chart;
mod sender;

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

pub(crate) use self::sender::Traffic;
use self::sender::{Outcome, Sender};
use crate::Arguments;
use crate::error::Failed;
use crate::load::{Load, Plan, Tally};
use crate::servers::Servers;
use crate::table::{Cell, Column, Table};

/// Seconds of the run.
const BEFORE: Range<usize> = 1..5;
const SPIKE: Range<usize> = 5..15;
const AFTER: Range<usize> = 20..25;

const ABOUT: &str = "Ten seconds at three times the peak throughput, and the time before and after.";

const COLUMNS: &[Column] = &[
    ("traffic", "traffic", 12),
    ("version", "", 0),
    ("peak_per_second", "peak per/second", 8),
    ("goodput_percent", "goodput", 7),
    ("unknown_percent", "unknown", 7),
    ("unsent_percent", "unsent", 6),
    ("served_after_percent", "served/after", 6),
    ("p99_before_millis", "p99 ms/before", 6),
    ("p99_after_millis", "p99 ms/after", 6),
    ("resident_bytes_max", "MiB", 7),
    ("seconds", "", 0),
];

/// What arrived, and what ended, in one second.
#[derive(Default, Serialize)]
struct Second {
    offered: u64,
    served: u64,
    refused: u64,
    unknown: u64,
    unsent: u64,
    #[serde(skip)]
    latencies: Tally,
}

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

    fn p99_millis(&self, during: Range<usize>) -> f64 {
        let mut all = Tally::default();
        for second in &self.seconds[during] {
            all.latency_micros += &second.latencies.latency_micros;
        }
        all.millis(0.99)
    }

    fn cells(&self) -> [Cell; COLUMNS.len()] {
        let sent = self.mean(SPIKE, |second| second.served + second.refused + second.unknown);
        let offered = |during| self.mean(during, |second| second.offered);
        [
            Cell::text(self.traffic),
            Cell::text(&self.version),
            Cell::count(self.peak_per_second as u64),
            Cell::percent(self.mean(SPIKE, |second| second.served) / self.peak_per_second, 0),
            Cell::percent(self.mean(SPIKE, |second| second.unknown) / sent, 2),
            Cell::percent(self.mean(SPIKE, |second| second.unsent) / offered(SPIKE), 0),
            Cell::percent(self.mean(AFTER, |second| second.served) / offered(AFTER), 0),
            Cell::number(self.p99_millis(BEFORE), 0),
            Cell::number(self.p99_millis(AFTER), 0),
            Cell::mib(self.resident_bytes_max),
            Cell::new(String::new(), json!(self.seconds)),
        ]
    }
}

pub(crate) async fn compare(arguments: &Arguments) -> Result<(), Failed> {
    let table = Table::new(ABOUT, COLUMNS, arguments.json);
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
        table.row(&run.cells());
        runs.push(run);
    }
    arguments.chart.as_ref().map_or(Ok(()), |file| chart::draw(&runs, file))
}

/// Successes per second of clients that each wait for their reply.
async fn throughput(sender: &Arc<Sender>, clients: u64, time: Duration) -> Result<f64, Failed> {
    let began = Instant::now();
    let mut running = Load::start(Plan { time: Some(time), ..Plan::default() }, 0..clients, |_, turns| {
        let sender = sender.clone();
        async move {
            let mut served = 0;
            while turns.next().await.is_some() {
                served += u64::from(sender.put().await? == Outcome::Served);
            }
            Ok(served)
        }
    });
    let served: u64 = running.join().await?.iter().sum();
    Ok(served as f64 / began.elapsed().as_secs_f64())
}

/// The arrivals up to a time, in seconds of the peak rate.
fn due(elapsed: Duration) -> f64 {
    let seconds = elapsed.as_secs_f64();
    0.5 * seconds + 2.5 * (seconds - SPIKE.start as f64).clamp(0.0, SPIKE.len() as f64)
}

async fn offer(sender: &Arc<Sender>, peak_per_second: f64) -> Result<Vec<Second>, Failed> {
    let began = Instant::now();
    let mut seconds: Vec<Second> = (0..AFTER.end).map(|_| Second::default()).collect();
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
            second.latencies.add(latency, None);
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
