//! How much work of one class may run at a time. No I/O.
//!
//! If n units run and each takes twice its target latency, half as many keep the bottleneck just as busy (Little's law). The window
//! needs no knowledge of whether that is a processor, a disk or a link, or on which node. The target allows for the latency of requests
//! that ran almost alone, so a distant or slow cluster does not count as an overloaded one.

use std::time::Duration;

use stormglass_world::{Instant, probe};

use super::throughput::Throughput;

/// In units of one small request. A window grows beyond this only while it is used.
const SIZE_UNUSED_MAX: f64 = 256.0;

/// The first size, and the burst that never waits while requests are quick.
const SIZE_FIRST: f64 = 16.0;

/// The part of a timeout that queues may take.
pub(super) const QUEUE_ONE_IN: u32 = 8;

/// On a hot key, a write may wait for three earlier ones, each of which waits for group commits as a lone write does.
const WRITES_IN_A_ROW: u32 = 4;

/// A task that starts this much sooner than a lone request ends has met no queue for a processor.
const LAG_ONE_IN: u32 = 8;

/// A linearizable write may be forwarded, read and accepted. The rest is headroom. Requests of several units get twice as many.
const ROUND_TRIPS_OF_A_WRITE: u32 = 5;

/// After a timeout under load, slow syncs explain nothing for this long.
const DISTRUST: Duration = Duration::from_secs(5);

/// A window opens at once only for this much, because links and disks may have lost bandwidth too. Then the requests would time out.
const OPENING_BYTES_MAX: f64 = 32.0 * 1024.0;

/// A window opens for the same travel time again only after this long without any.
const REOPENING_PAUSE: Duration = Duration::from_secs(5);

/// Requests that get no answer at all do not close a window below this.
pub(super) const FEW: u32 = 8;

/// A longer timeout does not lengthen the queues, in which other requests wait too.
pub(super) const TIMEOUT_MAX: Duration = Duration::from_secs(1);

/// What a request says about the load.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ending {
    Succeeded,
    /// It succeeded slowly, and this node's links had queues. So it says nothing about the latency without load.
    Delayed,
    /// It timed out while replies kept arriving late.
    TooSlow,
    /// It timed out in silence, which may be an outage.
    Unanswered,
    /// Any other error, or a request that says nothing about the load.
    Failed,
}

impl Ending {
    pub(crate) fn is_success(self) -> bool {
        matches!(self, Self::Succeeded | Self::Delayed)
    }
}

/// A request that has ended.
#[derive(Debug, Clone, Copy)]
pub(super) struct Sample {
    pub units: u32,
    pub bytes: u32,
    /// The units that were running once it had started.
    pub running: u32,
    pub timeout: Duration,
    pub took: Duration,
    /// To a majority of the nodes, without any queue; zero if it is unknown.
    pub round_trip: Duration,
    /// Of a majority's disks, likewise.
    pub sync: Duration,
    pub ending: Ending,
}

/// The sums over some samples.
#[derive(Debug, Default)]
struct Sums {
    count: u32,
    running: f64,
    /// Of each latency divided by its target.
    load: f64,
    took: Duration,
}

/// The lowest mean of `FEW` consecutive latencies. A single one may be lucky, such as a commit that starts no WAL segment.
#[derive(Debug, Default)]
struct LowestMean {
    lowest: Option<Duration>,
    sum: Duration,
    count: u32,
}

impl LowestMean {
    fn record(&mut self, took: Duration) {
        self.sum += took;
        self.count += 1;
        if self.count == FEW {
            let mean = self.sum / FEW;
            *self = Self { lowest: Some(self.lowest.unwrap_or(mean).min(mean)), ..Self::default() };
        }
    }

    /// Until there are enough samples, the mean of all. Zero without any.
    fn get(&self) -> Duration {
        self.lowest.unwrap_or_else(|| self.sum / self.count.max(1))
    }
}

/// The samples between two changes of the size.
#[derive(Debug, Default)]
struct Round {
    began: Instant,
    units: u32,
    successes: Sums,
    timeouts: Sums,
    has_quick_success: bool,
    is_too_slow: bool,
}

#[derive(Debug)]
pub(super) struct Window {
    size: f64,
    /// The least size until requests wait long or are refused, because latency varies for other reasons than load too.
    tolerated: f64,
    /// The latency without a queue; zero before the first sample.
    unloaded: Duration,
    /// Of the samples for `unloaded`. The load of other classes cannot raise it.
    lowest: LowestMean,
    /// The mean latency of the last successes.
    recent: Duration,
    /// Until then, the processors are known to have no queue.
    idle_until: Instant,
    /// Until then, a request has recently been slower than group commits explain.
    queued_until: Instant,
    /// Until then, a request has recently timed out under load.
    timed_out_until: Instant,
    completed_units: Throughput,
    completed_bytes: Throughput,
    /// The travel time for which the window was last opened.
    opened_for: Duration,
    /// Until then, a request has recently been allowed its travel time.
    travelled_until: Instant,
    round: Round,
}

impl Default for Window {
    fn default() -> Self {
        Self {
            size: SIZE_FIRST,
            tolerated: SIZE_FIRST,
            unloaded: Duration::ZERO,
            lowest: LowestMean::default(),
            recent: Duration::ZERO,
            idle_until: Instant::default(),
            queued_until: Instant::default(),
            timed_out_until: Instant::default(),
            completed_units: Throughput::default(),
            completed_bytes: Throughput::default(),
            opened_for: Duration::ZERO,
            travelled_until: Instant::default(),
            round: Round::default(),
        }
    }
}

/// How many units are too few to be a queue at this latency: eight at an eighth of the timeout, and two at a quarter.
fn harmless(took: Duration, timeout: Duration) -> f64 {
    let times = timeout.min(TIMEOUT_MAX).div_duration_f64(took.max(Duration::from_micros(1)));
    (times * times / f64::from(QUEUE_ONE_IN)).clamp(1.0, FEW.into())
}

impl Window {
    pub(super) fn size(&self, is_overloaded: bool) -> u32 {
        let size = if is_overloaded { self.size } else { self.size.max(self.tolerated) };
        size.ceil() as u32
    }

    /// The latency that a request with this timeout should have.
    fn target(&self, timeout: Duration) -> Duration {
        // The part of `unloaded` above `lowest` may be the queue of other coordinators, so it earns little headroom.
        let earned = (2 * self.lowest.get()).clamp(self.unloaded / 4, self.unloaded);
        let headroom = earned.min(timeout.saturating_sub(self.unloaded) / QUEUE_ONE_IN);
        (timeout.min(TIMEOUT_MAX) / QUEUE_ONE_IN).max(self.unloaded + headroom).max(Duration::from_millis(1))
    }

    /// The latency that distance and slow syncs can explain.
    fn travel_time(&self, sample: &Sample, now: Instant) -> Duration {
        // With slower syncs, some writes time out unless few run.
        let syncs_fit = sample.sync <= sample.timeout.min(TIMEOUT_MAX) / QUEUE_ONE_IN && now >= self.timed_out_until;
        // A write waits for the commit before its own.
        let syncs = if syncs_fit { 2 * sample.sync } else { Duration::ZERO };
        (ROUND_TRIPS_OF_A_WRITE * sample.units.min(2) * (sample.round_trip + syncs)).min(sample.timeout * 3 / 4)
    }

    /// The latency that group commits can explain. A smaller window would hardly shorten it.
    /// They may also be slow for their bytes, so the limit leaves time for a request that takes well over twice the mean.
    fn commit_latency(&self, timeout: Duration) -> Duration {
        (WRITES_IN_A_ROW * self.lowest.get()).min(timeout.min(TIMEOUT_MAX) * 3 / 8)
    }

    /// If no request ends for this long, those that run are probably lost.
    pub(super) fn patience(&self, timeout: Duration) -> Duration {
        self.target(timeout).max(2 * self.recent)
    }

    /// Notes how long an admitted request had to wait for a processor.
    pub(super) fn record_start(&mut self, lag: Duration, now: Instant) {
        self.idle_until = if lag * LAG_ONE_IN < self.lowest.get() { now + TIMEOUT_MAX } else { now };
    }

    /// When the travel time rises, the same rate of requests needs a larger window. It has even shrunk until the rise was measured,
    /// and would take seconds to grow, because each step waits for a slow round.
    fn open_for(&mut self, travel_time: Duration, now: Instant) {
        if travel_time > self.opened_for * 3 / 2 || now >= self.travelled_until {
            self.opened_for = travel_time;
            let seconds = travel_time.as_secs_f64().min(OPENING_BYTES_MAX / self.completed_bytes.per_second().max(1.0));
            let needed = (self.completed_units.per_second() * seconds).min(SIZE_UNUSED_MAX);
            if needed > self.size {
                probe("admission: a window opens for a longer distance");
                self.size = needed;
                self.round = Round { began: now, ..Round::default() };
            }
        }
        self.travelled_until = now + REOPENING_PAUSE;
    }

    pub(super) fn record(&mut self, sample: Sample, now: Instant) {
        let Sample { units, running, timeout, took, ending, .. } = sample;
        if ending == Ending::Succeeded && running <= units.max(harmless(took, timeout).ceil() as u32) {
            self.unloaded = if self.unloaded.is_zero() { took } else { (self.unloaded + took) / 2 };
            self.lowest.record(took);
        }
        let mut target = self.target(timeout);
        if ending == Ending::Succeeded {
            self.completed_units.record(units, now);
            self.completed_bytes.record(sample.bytes, now);
            let travel_time = self.travel_time(&sample, now);
            if travel_time > target {
                target = travel_time;
                self.open_for(travel_time, now);
            }
        }
        if ending == Ending::TooSlow {
            self.timed_out_until = now + DISTRUST;
        }
        if ending != Ending::Unanswered && took > timeout.min(TIMEOUT_MAX) * 2 / 3 {
            self.queued_until = now + TIMEOUT_MAX;
        }
        // A larger request is slow for its bytes.
        if ending == Ending::Succeeded && units == 1 && (self.queued_until..self.idle_until).contains(&now) {
            target = target.max(self.commit_latency(timeout));
        }
        let round = &mut self.round;
        let sums = match ending {
            Ending::Succeeded | Ending::Delayed => &mut round.successes,
            Ending::TooSlow | Ending::Unanswered => &mut round.timeouts,
            Ending::Failed => return,
        };
        sums.count += 1;
        sums.running += f64::from(running);
        sums.load += took.div_duration_f64(target);
        sums.took += took;
        round.units += units;
        round.has_quick_success |= ending.is_success() && took < target;
        round.is_too_slow |= ending == Ending::TooSlow;
        if f64::from(round.units) >= self.size || now.saturating_since(round.began) >= target / 2 {
            let round = std::mem::replace(round, Round { began: now, ..Round::default() });
            self.resize(&round, timeout);
        }
    }

    fn resize(&mut self, round: &Round, timeout: Duration) {
        self.recent = round.successes.took.checked_div(round.successes.count).unwrap_or(self.recent);
        // Beside quick successes, timeouts mean that some keys are unavailable. The others must not be shed for that.
        let is_stuck = round.timeouts.count > 0 && !round.has_quick_success;
        let sums = if is_stuck { &round.timeouts } else { &round.successes };
        let running = sums.running / f64::from(sums.count);
        let load = sums.load.max(f64::EPSILON) / f64::from(sums.count);
        let took = sums.took / sums.count;
        let sustainable = running / load;
        self.tolerated = SIZE_FIRST / load.max(1.0);
        if load > 1.0 {
            let least = if is_stuck && !round.is_too_slow { FEW.into() } else { harmless(took, timeout) };
            self.size = self.size.min(sustainable.floor().max(least));
        } else if !is_stuck {
            // One quick round proves little, so a size that later ones do not confirm fades.
            let kept = (self.size * 0.9).max(self.size.min(FEW.into()));
            self.size = kept.max(sustainable.min(2.0 * self.size).min(SIZE_UNUSED_MAX.max(2.0 * running)));
            if sums.count >= FEW {
                self.unloaded = self.unloaded.min(took);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The size after 100 waves from `clients`, given the milliseconds that the nth request of a wave takes.
    fn settled(clients: u32, millis: impl Fn(u32) -> u32) -> u32 {
        settled_with_lag(clients, Duration::ZERO, millis)
    }

    fn settled_with_lag(clients: u32, lag: Duration, millis: impl Fn(u32) -> u32) -> u32 {
        let mut window = Window::default();
        let mut now = Instant::default();
        for wave in 0..100 {
            let size = window.size(true).min(clients);
            for nth in 1..=size {
                let running = if wave == 0 { nth } else { size };
                let took = Duration::from_millis(millis(running).into()).min(TIMEOUT_MAX);
                let ending = if took < TIMEOUT_MAX { Ending::Succeeded } else { Ending::TooSlow };
                now = now + took / running;
                window.record_start(lag, now);
                window.record(
                    Sample {
                        units: 1,
                        bytes: 100,
                        running,
                        timeout: TIMEOUT_MAX,
                        took,
                        round_trip: Duration::ZERO,
                        sync: Duration::ZERO,
                        ending,
                    },
                    now,
                );
            }
        }
        window.size(true)
    }

    #[test]
    fn a_saturated_resource_gets_an_eighth_of_a_timeout_of_work() {
        assert!((24..=26).contains(&settled(5_000, |running| 5 * running)));
        assert!((1_200..1_300).contains(&settled(5_000, |running| 1 + running / 10)));
    }

    #[test]
    fn waiting_for_a_slow_group_commit_is_not_overload() {
        assert!(settled(200, |running| 90 * running.min(4)) >= 200);
        assert!(settled_with_lag(200, Duration::from_millis(50), |running| 90 * running.min(4)) <= FEW);
    }

    #[test]
    fn a_tail_near_the_timeout_is_not_explained_by_group_commits() {
        let count = std::cell::Cell::new(0);
        let millis = |running: u32| {
            count.set(count.get() + 1);
            if running > FEW && count.get() % 10 == 0 { 800 } else { 90 * running.min(3) }
        };
        assert!(settled(200, millis) <= 2 * FEW);
    }

    #[test]
    fn a_latency_that_has_risen_earns_less_headroom() {
        let target = |lowest| {
            let unloaded = Duration::from_millis(100);
            let lowest = LowestMean { lowest: Some(Duration::from_millis(lowest)), ..LowestMean::default() };
            Window { unloaded, lowest, ..Window::default() }.target(TIMEOUT_MAX).as_millis()
        };
        assert_eq!([100, 30, 5].map(target), [200, 160, 125]);
    }

    #[test]
    fn one_lucky_request_does_not_set_the_lowest_latency() {
        let mut lowest = LowestMean::default();
        for millis in [20, 100, 100, 100, 100, 100, 100, 100, 20] {
            lowest.record(Duration::from_millis(millis));
        }
        assert_eq!(lowest.get(), Duration::from_millis(90));
        (0..100).for_each(|_| lowest.record(Duration::from_millis(500)));
        assert_eq!(lowest.get(), Duration::from_millis(90));
    }

    #[test]
    fn slow_syncs_explain_latency_unless_writes_time_out() {
        let (mut window, now) = (Window::default(), Instant::default());
        let sample = |sync, ending| {
            let (round_trip, sync) = (Duration::from_millis(2), Duration::from_millis(sync));
            Sample {
                units: 1,
                bytes: 100,
                running: 20,
                timeout: TIMEOUT_MAX,
                took: TIMEOUT_MAX,
                round_trip,
                sync,
                ending,
            }
        };
        let explained =
            |window: &Window, sync, now| window.travel_time(&sample(sync, Ending::Succeeded), now).as_millis();
        assert_eq!([40, 150].map(|sync| explained(&window, sync, now)), [410, 10]);
        window.record(sample(40, Ending::TooSlow), now);
        assert_eq!([now, now + DISTRUST].map(|now| explained(&window, 40, now)), [10, 410]);
    }

    /// The size after each series of samples, 100 a second: the units running, the latency, the round trip, and how many.
    fn sizes_after(bytes: u32, series: [(u32, u64, u64, u32); 4]) -> [u32; 4] {
        let mut window = Window::default();
        let mut now = Instant::default();
        series.map(|(running, took, round_trip, count)| {
            let took = Duration::from_millis(took);
            let round_trip = Duration::from_millis(round_trip);
            let timeout = TIMEOUT_MAX;
            let sync = Duration::ZERO;
            let ending = Ending::Succeeded;
            for _ in 0..count {
                now = now + Duration::from_millis(10);
                window.record(Sample { units: 1, bytes, running, timeout, took, round_trip, sync, ending }, now);
            }
            window.size(true)
        })
    }

    #[test]
    fn a_longer_distance_opens_the_window_once_for_small_requests() {
        let series = [(1, 10, 1, 150), (20, 400, 1, 20), (8, 400, 120, 1), (60, 900, 130, 100)];
        let [_, unmeasured, measured, queued] = sizes_after(100, series);
        assert!(unmeasured <= FEW, "{unmeasured}");
        assert!((60..=61).contains(&measured), "{measured} for 100 requests a second and five round trips");
        assert!(queued < 45, "{queued}");
        let [_, _, measured, _] = sizes_after(4_000, series);
        assert!(measured <= 9, "{measured} of 4 kB");
    }

    #[test]
    fn distance_is_not_overload() {
        assert!(settled(2_000, |_| 600) >= 2_000);
    }
}
