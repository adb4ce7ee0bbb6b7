//! The five checks of a run under load. Four compare it with a twin: the same scenario, seed and arrivals, with one difference.
//!
//! | check | its twin has |
//! |---|---|
//! | `recovery` | no faults and no spikes |
//! | `grey_failure` | the slow or lossy nodes cut off altogether |
//! | `overload` | a third of the load during the spikes |
//! | `quiescence` | no faults, and unlimited machines |
//!
//! A twin that does not serve its own load, or has too few requests, decides nothing. See Bronson and others, "Metastable Failures in
//! Distributed Systems" (HotOS 2021).

use std::fmt;
use std::ops::Range;

use reports::facts::{ExpectationFact, Held};
use stormglass_runtime::Meters;
use stormglass_world::quantity::format_bytes;

use super::{Attempt, Ending, LoadPlan, LoadRecord};
use crate::fault::{Fault, FaultEntry, NodeChoice, Start};
use crate::yaml::{self, Checker, Contradiction, FieldPath, Node, Text, TimeRange, time_text, units, word};

const SECOND: u64 = 1_000_000;
const REQUESTS_MIN: u64 = 50;

/// The share of the peak goodput that a spike must leave, and the least one that may be chance.
const GOODPUT_PERCENT: u64 = 80;
const DOUBTFUL_PERCENT: u64 = 65;

/// Quiescence takes the median of this many seconds, which leaves out periodic work.
const QUIET_SECONDS: u64 = 5;

/// An entry under `expect`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LoadCheck {
    /// From this long after the last fault or spike, goodput is 95% of the twin's.
    Recovery { micros: u64 },
    /// From this long after a node became slow or lossy, the others serve as if it were dead.
    GreyFailure { micros: u64 },
    /// A spike leaves 80% of the peak goodput, and under 1% of the outcomes unknown.
    Overload,
    /// From this long after the workload, the meters are those of an idle cluster.
    Quiescence { micros: u64 },
    /// Each node's live heap stays within the memory of its machine.
    Heap,
}

/// How a twin differs from its scenario.
#[derive(Debug, Clone)]
pub struct Twin {
    pub load: LoadPlan,
    pub faults: Vec<FaultEntry>,
    pub duration_micros: u64,
    /// The only check whose readings it needs.
    pub check: LoadCheck,
}

/// A run to be checked.
pub struct Subject<'s> {
    pub load: &'s LoadPlan,
    pub faults: &'s [FaultEntry],
    pub duration_micros: u64,
    pub per_second: u64,
    pub timeout_micros: u64,
    /// When this run was moving data, or taking a backup.
    pub bulk_work: Vec<Range<u64>>,
    pub record: &'s LoadRecord,
    pub run_twin: &'s dyn Fn(Twin) -> LoadRecord,
}

struct Finding {
    observed: String,
    examined: u64,
    /// What is wrong, and when.
    violation: Option<(String, Range<u64>)>,
}

/// The error says why nothing was decided.
type Outcome = Result<Finding, String>;

#[derive(Default)]
struct Tally {
    all: u64,
    served: u64,
    /// The served requests that end their operations. How many requests an operation needs may depend on the data.
    completed: u64,
    /// The operations that are not retries.
    arrivals: u64,
    unknown: u64,
    p90_micros: u64,
}

impl Tally {
    fn of<'a>(attempts: impl Iterator<Item = &'a Attempt>) -> Self {
        let mut tally = Self::default();
        let mut latencies = Vec::new();
        for attempt in attempts {
            tally.all += 1;
            tally.served += u64::from(attempt.ending == Ending::Served);
            tally.completed += u64::from(attempt.ending == Ending::Served && !attempt.is_continued);
            tally.arrivals += u64::from(!attempt.is_continued && !attempt.is_retry);
            tally.unknown += u64::from(attempt.ending == Ending::Unknown);
            latencies.push(attempt.during.end - attempt.during.start);
        }
        latencies.sort_unstable();
        tally.p90_micros = latencies.get(latencies.len() * 9 / 10).copied().unwrap_or(0);
        tally
    }

    fn into_control(self) -> Result<Self, String> {
        if self.all < REQUESTS_MIN {
            return Err(format!(
                "the twin has {} requests in the period that counts, and needs {REQUESTS_MIN}",
                self.all
            ));
        }
        if self.served * 100 < self.all * 99 {
            return Err(format!("the twin itself serves only {} of {} requests", self.served, self.all));
        }
        Ok(self)
    }
}

/// What a run and its twin have served in some periods.
struct Goodput {
    served: u64,
    peak: u64,
    percent: u64,
}

impl Goodput {
    fn of(own: &LoadRecord, twin: &LoadRecord, periods: &[Range<u64>]) -> Self {
        let ends_within = |attempt: &&Attempt| periods.iter().any(|period| period.contains(&attempt.during.end));
        let [own, twin] = [own, twin].map(|record| Tally::of(record.attempts.iter().filter(ends_within)));
        let peak = twin.served.max(own.served).max(1);
        // A collapse shows in both counts. Requests alone mislead if the twin's scans need more pages, and operations alone if a
        // client gives up between its read and its write.
        let percent = (own.served * 100 / peak).max((own.completed * 100 / twin.completed.max(1)).min(100));
        Self { served: own.served, peak, percent }
    }
}

impl LoadCheck {
    pub const KEYS: [&str; 5] = ["recovery", "grey_failure", "overload", "quiescence", "heap"];

    pub fn key(self) -> &'static str {
        match self {
            Self::Recovery { .. } => "recovery",
            Self::GreyFailure { .. } => "grey_failure",
            Self::Overload => "overload",
            Self::Quiescence { .. } => "quiescence",
            Self::Heap => "heap",
        }
    }

    /// How long after the workload it needs the meters.
    pub(super) fn overtime_micros(self) -> u64 {
        if let Self::Quiescence { micros } = self { micros + QUIET_SECONDS * SECOND } else { 0 }
    }

    /// Runs the twin, and returns the verdict row.
    pub fn judge(self, subject: &Subject<'_>) -> ExpectationFact {
        let twin = Twin {
            load: subject.load.clone(),
            faults: Vec::new(),
            duration_micros: subject.duration_micros,
            check: self,
        };
        let outcome = match self {
            _ if subject.record.samples.is_empty() => Err("the run ended early".to_string()),
            Self::Recovery { micros } => subject.recovery(micros, twin),
            Self::GreyFailure { micros } => subject.grey_failure(micros, twin),
            Self::Overload => subject.overload(twin),
            Self::Quiescence { micros } => subject.quiescence(micros, twin),
            Self::Heap => subject.heap(),
        };
        let (held, observed, examined, note) = match outcome {
            Err(reason) => (Held::Undecided, "unknown".to_string(), 0, reason),
            Ok(Finding { observed, examined, violation: None }) => (Held::Yes, observed, examined, String::new()),
            Ok(Finding { observed, examined, violation: Some((what, during)) }) => {
                let when = format!("from {} to {}", time_text(during.start), time_text(during.end));
                (Held::No, observed, examined, format!("{what} {when}; {}", subject.record.describe(&during)))
            }
        };
        ExpectationFact { name: self.key().to_string(), demanded: self.to_string(), observed, examined, held, note }
    }
}

impl fmt::Display for LoadCheck {
    /// Its value in a scenario.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Recovery { micros } | Self::GreyFailure { micros } | Self::Quiescence { micros } => {
                formatter.write_str(&time_text(*micros))
            }
            Self::Overload | Self::Heap => formatter.write_str("true"),
        }
    }
}

impl Checker {
    /// Reads those of the entries under `expect` that are load checks.
    pub fn load_checks(&mut self, entries: &[&(String, Node)]) -> Vec<LoadCheck> {
        let read = |key: &&str| {
            let (_, node) = entries.iter().find(|(name, _)| name == key)?;
            let text: Text = yaml::value(node, &FieldPath::root().key("expect").key(key), &mut self.notes)?;
            self.parsed(&text, |text| match *key {
                "recovery" => Ok(LoadCheck::Recovery { micros: units::time(text)? }),
                "grey_failure" => Ok(LoadCheck::GreyFailure { micros: units::time(text)? }),
                "quiescence" => Ok(LoadCheck::Quiescence { micros: units::time(text)? }),
                "overload" => word(text, &[("true", LoadCheck::Overload)]),
                _ => word(text, &[("true", LoadCheck::Heap)]),
            })
        };
        LoadCheck::KEYS.iter().filter_map(read).collect()
    }

    /// Refuses the checks that have nothing to examine.
    pub fn suit_load(&mut self, checks: &[LoadCheck], load: &LoadPlan, has_faults: bool) {
        for check in checks {
            let reason = match check {
                LoadCheck::Recovery { .. } if !has_faults && load.spikes.is_empty() => "there is no fault and no spike",
                LoadCheck::GreyFailure { .. } if !has_faults => "there is no fault",
                LoadCheck::Overload if load.spikes.is_empty() || load.machines.is_empty() => {
                    "it needs `machines` and `load.spikes`"
                }
                LoadCheck::Quiescence { .. } if !has_faults && load.machines.is_empty() => {
                    "it needs `machines` or a fault"
                }
                LoadCheck::Heap if load.machines.iter().all(|machine| machine.resources.memory_bytes == 0) => {
                    "it needs `machines.memory`"
                }
                _ => continue,
            };
            self.refuse(
                FieldPath::root().key("expect").key(check.key()),
                Contradiction::MeansNothing { key: check.key(), reason },
            );
        }
    }
}

impl Subject<'_> {
    fn recovery(&self, after_micros: u64, mut twin: Twin) -> Outcome {
        let faults = self.record.episodes.iter().map(|episode| episode.during.end);
        let healed =
            faults.chain(self.load.spikes.iter().map(|spike| spike.during.end)).max().ok_or("no fault has begun")?;
        let during = healed + after_micros..self.duration_micros;
        twin.load.spikes.clear();
        let twin = (self.run_twin)(twin);
        // Counting each request at its own start would lose the operations whose last one begins after the run.
        let counts = |attempt: &&Attempt| during.contains(&attempt.operation_began_micros);
        let control = Tally::of(twin.attempts.iter().filter(counts)).into_control()?;
        twin.check_room(&during)?;
        let own = Tally::of(self.record.attempts.iter().filter(counts));
        let percent_min = if self.pays_for_bulk_work(&during, &twin) { 50 } else { 95 };
        // The twin may be retrying earlier failures of its own, which this run was never offered.
        let due = control.completed.min(control.arrivals);
        let what = format!("goodput stays low: {} operations succeed, against {due} in the twin,", own.completed);
        Ok(Finding {
            observed: format!("{}% of the twin", own.completed * 100 / due.max(1)),
            examined: own.all,
            violation: (own.completed * 100 < due * percent_min).then_some((what, during)),
        })
    }

    /// Whether a fault has delayed such work into this period, which saturated the twin earlier. Only a collapse is then due to the fault.
    fn pays_for_bulk_work(&self, during: &Range<u64>, twin: &LoadRecord) -> bool {
        let episodes = self.record.episodes.iter().map(|episode| episode.during.end - episode.during.start);
        let delay = episodes.fold(0, u64::saturating_add);
        let delayed = self.bulk_work.iter().filter(|work| work.end > during.start);
        let length = during.end - during.start;
        let mut starts =
            delayed.flat_map(|work| (work.start.saturating_sub(delay)..during.start).step_by(SECOND as usize));
        starts.any(|start| twin.check_room(&(start..start + length)).is_err())
    }

    fn grey_failure(&self, after_micros: u64, mut twin: Twin) -> Outcome {
        let grey: Vec<_> = self.record.episodes.iter().filter(|episode| !episode.degraded.is_empty()).collect();
        let kept =
            self.faults.iter().enumerate().filter(|(place, _)| grey.iter().all(|episode| episode.fault != *place));
        twin.faults = kept.map(|(_, fault)| fault.clone()).collect();
        for episode in &grey {
            twin.faults.extend(episode.degraded.iter().map(|node| FaultEntry {
                times: Start::At { micros: episode.during.start },
                lasts: Some(TimeRange::fixed(episode.during.end - episode.during.start)),
                action: Fault::Isolate { node: NodeChoice::Named(*node) },
                is_on_leader: false,
            }));
        }
        let first = grey.first().ok_or("no fault makes particular nodes slow or lossy")?;
        let during = first.during.start + after_micros..first.during.end;
        let counts = |attempt: &&Attempt| {
            let mut current = grey.iter().filter(|episode| episode.during.contains(&attempt.during.start)).peekable();
            current.peek().is_some()
                && current.all(|episode| {
                    attempt.during.start >= episode.during.start + after_micros
                        && !episode.degraded.contains(&attempt.node)
                })
        };
        let twin = (self.run_twin)(twin);
        let control = Tally::of(twin.attempts.iter().filter(counts)).into_control()?;
        let own = Tally::of(self.record.attempts.iter().filter(counts));
        let failures = own.all - own.served;
        let what = if failures > control.all - control.served + own.all.div_ceil(1_000) {
            Some(format!("the healthy nodes fail {failures} of {} requests", own.all))
        } else if own.p90_micros > 2 * control.p90_micros + self.timeout_micros / 4 {
            Some(format!(
                "the healthy nodes are slow: p90 is {}, against {} in the twin,",
                time_text(own.p90_micros),
                time_text(control.p90_micros)
            ))
        } else {
            None
        };
        Ok(Finding {
            observed: format!("{} of {} served", own.served, own.all),
            examined: own.all,
            violation: what.map(|what| (what, during)),
        })
    }

    /// The periods of the spikes that count. The system gets one timeout to notice each.
    fn spike_periods(&self, load: &LoadPlan) -> Vec<Range<u64>> {
        load.spikes.iter().map(|spike| spike.during.start + self.timeout_micros..spike.during.end).collect()
    }

    fn run_at_a_third(&self, mut twin: Twin) -> LoadRecord {
        for spike in &mut twin.load.spikes {
            spike.per_second = ((spike.per_second + self.per_second) / 3).saturating_sub(self.per_second);
        }
        (self.run_twin)(twin)
    }

    /// The goodput if a lone, short spike lasted twice as long. In a short one, a few large requests can decide the counts.
    fn percent_in_longer_spike(&self, mut longer: Twin) -> Option<u64> {
        let [spike] = &mut longer.load.spikes[..] else { return None };
        let length = spike.during.end - spike.during.start;
        spike.during.end += length;
        if !self.faults.is_empty() || length > 4 * self.timeout_micros || spike.during.end > self.duration_micros {
            return None;
        }
        longer.duration_micros = spike.during.end;
        let periods = self.spike_periods(&longer.load);
        let own = (self.run_twin)(longer.clone());
        Some(Goodput::of(&own, &self.run_at_a_third(longer), &periods).percent)
    }

    fn overload(&self, mut twin: Twin) -> Outcome {
        let periods = self.spike_periods(self.load);
        let is_within = |micros: &u64| periods.iter().any(|period| period.contains(micros));
        let own = Tally::of(self.record.attempts.iter().filter(|attempt| is_within(&attempt.during.start)));
        let during = periods.iter().find(|period| !period.is_empty() && own.all >= REQUESTS_MIN).cloned();
        let during = during.ok_or(format!("the spikes need {REQUESTS_MIN} requests after their first timeout"))?;
        twin.faults = self.faults.to_vec();
        if twin.faults.is_empty() {
            twin.duration_micros = periods.iter().map(|period| period.end).max().unwrap_or(during.end);
        }
        let third = self.run_at_a_third(twin.clone());
        let Goodput { served, peak, mut percent } = Goodput::of(self.record, &third, &periods);
        let mut measured_in = "";
        if (DOUBTFUL_PERCENT..GOODPUT_PERCENT).contains(&percent)
            && let Some(longer) = self.percent_in_longer_spike(twin).filter(|longer| *longer >= GOODPUT_PERCENT)
        {
            percent = longer;
            measured_in = " in a longer spike";
        }
        let waits_idly = |attempt: &&Attempt| {
            let has_timed_out =
                attempt.ending != Ending::Served && attempt.during.end - attempt.during.start >= self.timeout_micros;
            // A burst that has long been worked off explains no timeout.
            let second_half = attempt.during.start + self.timeout_micros / 2..attempt.during.end;
            let is_metered = attempt.during.end <= self.duration_micros;
            self.faults.is_empty() && has_timed_out && is_metered && !self.record.is_saturated(&second_half)
        };
        let idle_timeout = self.record.attempts.iter().find(waits_idly);
        let control = Tally::of(third.attempts.iter().filter(|attempt| is_within(&attempt.during.start)));
        let collapses = percent < GOODPUT_PERCENT;
        let refuses_late = own.unknown * 100 >= own.all;
        let violation = if let Some(attempt) = idle_timeout {
            Some(("a request times out on idle machines".to_string(), attempt.during.clone()))
        } else if (collapses || refuses_late) && control.served * 100 < control.all * 90 {
            return Err(format!(
                "the spike is far above three times the capacity: at a third of it, {} of {} requests are served",
                control.served, control.all
            ));
        } else if collapses {
            Some((
                format!("goodput collapses: {served} requests are served, against {peak} at a third of the load,"),
                during,
            ))
        } else if refuses_late {
            Some((format!("requests are not refused early: {} of {} end as unknown", own.unknown, own.all), during))
        } else {
            None
        };
        let observed = format!("{percent}% of peak{measured_in}, {} unknown", own.unknown);
        Ok(Finding { observed, examined: own.all, violation })
    }

    fn quiescence(&self, after_micros: u64, mut twin: Twin) -> Outcome {
        twin.load.machines.clear();
        let twin = (self.run_twin)(twin);
        let from = self.duration_micros + after_micros;
        let mut violation = None;
        // With what each may exceed twice the twin's rate.
        type Meter = fn(&Meters) -> u64;
        let meters: [(&str, Meter, f64); 6] = [
            ("bytes sent", |meters| meters.bytes_sent.values().sum(), 10_000.0),
            ("messages", |meters| meters.messages, 100.0),
            ("bytes written", |meters| meters.bytes_written, 10_000.0),
            ("bytes read", |meters| meters.bytes_read, 100_000.0),
            ("syncs", |meters| meters.syncs, 20.0),
            ("polls", |meters| meters.polls, 500.0),
        ];
        for (name, meter, slack) in meters {
            let median = |record: &LoadRecord| {
                let seconds = (0..QUIET_SECONDS).map(|second| from + second * SECOND);
                let mut rates: Vec<f64> =
                    seconds.filter_map(|start| Some(record.span(&(start..start + SECOND))?.rate(meter))).collect();
                rates.sort_by(f64::total_cmp);
                rates.get(rates.len() / 2).copied().ok_or("the twin ended early")
            };
            let own = median(self.record)?;
            let idle = median(&twin)?;
            if own > 2.0 * idle + slack {
                let what = format!("the cluster stays busy: {own:.0} {name} a second, against {idle:.0} in the twin,");
                violation.get_or_insert((what, from..from + QUIET_SECONDS * SECOND));
            }
        }
        Ok(Finding {
            observed: if violation.is_some() { "busy" } else { "idle" }.to_string(),
            examined: QUIET_SECONDS,
            violation,
        })
    }

    fn heap(&self) -> Outcome {
        let samples = &self.record.samples;
        let readings = samples
            .iter()
            .flat_map(|sample| sample.nodes.iter().map(|(node, meters)| (sample.at_micros, *node, meters.heap_bytes)));
        let memory = |node| self.load.resources(node).memory_bytes;
        let fullest = readings
            .filter(|(_, node, bytes)| memory(*node) > 0 && *bytes > 0)
            .max_by_key(|(_, node, bytes)| i128::from(*bytes) - i128::from(memory(*node)));
        let (micros, node, bytes) =
            fullest.ok_or("nothing was counted; the program's allocator must be a `CountingAllocator`")?;
        let what = format!("the heap exceeds the memory: {node} holds {}", format_bytes(bytes));
        let during = micros.saturating_sub(samples[1].at_micros)..micros;
        Ok(Finding {
            observed: format!("{} ({node})", format_bytes(bytes)),
            examined: samples.len() as u64,
            violation: (bytes > memory(node)).then_some((what, during)),
        })
    }
}

#[cfg(test)]
mod tests {
    use stormglass_world::NodeId;

    use super::*;
    use crate::load::plan::Spike;

    /// Operations that begin in the second second: served ones, refused ones, and served retries.
    fn record(served: usize, refused: usize, retries: usize) -> LoadRecord {
        let attempt = |ending, is_retry| Attempt {
            during: SECOND..SECOND + 1,
            node: NodeId(1),
            ending,
            is_continued: false,
            operation_began_micros: SECOND,
            is_retry,
        };
        let mut record = LoadRecord::default();
        record.attempts.extend(vec![attempt(Ending::Served, false); served]);
        record.attempts.extend(vec![attempt(Ending::Refused, false); refused]);
        record.attempts.extend(vec![attempt(Ending::Served, true); retries]);
        record
    }

    fn has_recovered(own: &LoadRecord, twin: &LoadRecord) -> bool {
        let load = LoadPlan { spikes: vec![Spike { during: 0..SECOND, per_second: 1_000 }], ..LoadPlan::default() };
        let subject = Subject {
            load: &load,
            faults: &[],
            duration_micros: 2 * SECOND,
            per_second: 100,
            timeout_micros: SECOND,
            bulk_work: Vec::new(),
            record: own,
            run_twin: &|_| twin.clone(),
        };
        let check = LoadCheck::Recovery { micros: 0 };
        let plan = Twin { load: load.clone(), faults: Vec::new(), duration_micros: 2 * SECOND, check };
        subject.recovery(0, plan).expect("the twin serves its load").violation.is_none()
    }

    #[test]
    fn recovery_demands_the_steady_arrivals_whatever_the_twin_retries() {
        for retries in [0, 10] {
            let twin = record(100, 0, retries);
            assert!(has_recovered(&record(95, 5, 0), &twin));
            assert!(!has_recovered(&record(94, 6, 0), &twin));
        }
    }
}
