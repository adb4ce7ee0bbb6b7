//! Buggify: named sites at which the simulator can trigger rare but legal behaviour.
//!
//! ```text
//!   if world.buggify().fires("a commit takes one write though more wait") { 1 } else { group_bytes_max }
//!
//!   production   off: costs one comparison with `None`
//!   simulation   each run activates a random quarter of the sites; each process chooses the visits at which they fire
//! ```
//!
//! Some correct behaviour is very rare, such as switching a nearly empty memtable or crashing between two steps microseconds apart.
//! A site makes it common, which exposes code that relies on its rarity. A site may change timing and sizes but must preserve every
//! guarantee. Only some sites are active in a run, so that they do not mask each other. Based on FoundationDB (Zhou and others,
//! SIGMOD 2021).
//!
//! A Clippy rule prevents the engine and the cluster from constructing an enabled [`Buggify`]; only the simulator can.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;

use super::{Clock, Rng, World};

/// A site is active in a run with probability 1/N.
const ACTIVE_ONE_IN: u64 = 4;

/// By default, an active site fires with probability 1/N per visit.
const FIRES_ONE_IN: u64 = 20;

/// Upper bound of a pause: long compared with a sync, short compared with every deadline.
const PAUSE_MICROS_MAX: u64 = 5_000;

/// Decides whether a site fires. Clones share state.
#[derive(Debug, Clone)]
pub struct Buggify {
    sites: Option<Arc<Sites>>,
}

#[derive(Debug)]
struct Sites {
    active: Active,
    /// Forked by site name to decide which visits fire.
    process: Rng,
    is_stopped: AtomicBool,
    seen: Mutex<BTreeMap<&'static str, Site>>,
}

/// Which sites are active.
#[derive(Debug)]
enum Active {
    /// Chosen at random, from this stream forked by site name.
    Drawn(Box<Rng>),
    Listed(BTreeSet<String>),
}

#[derive(Debug)]
struct Site {
    /// `None` if the site is inactive.
    visits: Option<Rng>,
    fired: u64,
}

impl Buggify {
    /// The instance that never fires.
    pub const fn off() -> &'static Self {
        &Self { sites: None }
    }

    /// `run` selects the active sites, the same for all processes of a run; `process` selects the visits that fire. For the simulator.
    pub fn drawn(run: Rng, process: Rng) -> Self {
        Self {
            sites: Some(Arc::new(Sites {
                active: Active::Drawn(Box::new(run)),
                process,
                is_stopped: AtomicBool::new(false),
                seen: Mutex::default(),
            })),
        }
    }

    /// Activates exactly `sites`; `process` selects the visits that fire. For the simulator.
    pub fn listed(sites: BTreeSet<String>, process: Rng) -> Self {
        Self {
            sites: Some(Arc::new(Sites {
                active: Active::Listed(sites),
                process,
                is_stopped: AtomicBool::new(false),
                seen: Mutex::default(),
            })),
        }
    }

    /// Lets no site fire from now on. For the simulator.
    pub fn stop(&self) {
        if let Some(sites) = &self.sites {
            sites.is_stopped.store(true, Ordering::Relaxed);
        }
    }

    /// Whether sites with a lasting effect must end it.
    pub fn is_stopped(&self) -> bool {
        self.sites.as_ref().is_none_or(|sites| sites.is_stopped.load(Ordering::Relaxed))
    }

    /// Whether `site` fires on this visit.
    #[inline]
    pub fn fires(&self, site: &'static str) -> bool {
        self.fires_one_in(FIRES_ONE_IN, site)
    }

    /// Like `fires`, with probability 1/`visits`. For sites that are rarely visited or have a large effect.
    #[inline]
    pub fn fires_one_in(&self, visits: u64, site: &'static str) -> bool {
        self.sites.as_ref().is_some_and(|sites| sites.draw(site, |rng| rng.chance(1, visits)))
    }

    /// The sites that are active and were visited, and how often each fired.
    pub fn fired(&self) -> Vec<(&'static str, u64)> {
        let Some(sites) = &self.sites else { return Vec::new() };
        let seen = sites.seen.lock();
        seen.iter().filter(|(_, site)| site.visits.is_some()).map(|(name, site)| (*name, site.fired)).collect()
    }

    /// The delay to inject on this visit to `site`, usually none.
    fn pause(&self, site: &'static str) -> Option<Duration> {
        let sites = self.sites.as_ref()?;
        let mut pause = Duration::ZERO;
        let fires = sites.draw(site, |rng| {
            pause = Duration::from_micros(rng.below(PAUSE_MICROS_MAX));
            rng.chance(1, FIRES_ONE_IN)
        });
        fires.then_some(pause)
    }
}

impl Sites {
    #[cold]
    fn draw(&self, name: &'static str, draw: impl FnOnce(&mut Rng) -> bool) -> bool {
        if self.is_stopped.load(Ordering::Relaxed) {
            return false;
        }
        let mut seen = self.seen.lock();
        let site = seen.entry(name).or_insert_with(|| {
            let is_active = match &self.active {
                Active::Drawn(run) => run.fork(name).chance(1, ACTIVE_ONE_IN),
                Active::Listed(sites) => sites.contains(name),
            };
            Site { visits: is_active.then(|| self.process.fork(name)), fired: 0 }
        });
        let fires = site.visits.as_mut().is_some_and(draw);
        site.fired += u64::from(fires);
        fires
    }
}

/// Sleeps a few milliseconds if `site` fires. Widens the window between two steps for a crash or a concurrent task.
pub async fn linger<W: World>(world: &W, site: &'static str) {
    let Some(pause) = world.buggify().pause(site) else { return };
    // Boxed, so that the timer does not enlarge every caller's future.
    Box::pin(world.clock().sleep_until(world.clock().now() + pause)).await;
}

#[cfg(test)]
#[allow(clippy::disallowed_methods, reason = "these tests cover what the simulator constructs")]
mod tests {
    use super::*;

    const SITES: [&str; 8] = ["a", "b", "c", "d", "e", "f", "g", "h"];

    fn told(run: u64, process: u64) -> Vec<(&'static str, u64)> {
        let buggify = Buggify::drawn(Rng::from_seed(run), Rng::from_seed(process));
        for _ in 0..1_000 {
            SITES.iter().for_each(|site| _ = buggify.fires(site));
        }
        buggify.fired()
    }

    #[test]
    fn off_never_fires() {
        assert!((0..1_000).all(|_| !Buggify::off().fires("a") && Buggify::off().pause("a").is_none()));
        assert_eq!(Buggify::off().fired(), []);
    }

    #[test]
    fn only_listed_sites_fire() {
        let buggify = Buggify::listed(["b".to_string()].into(), Rng::from_seed(1));
        assert_eq!(["a", "b"].map(|site| buggify.fires_one_in(1, site)), [false, true]);
    }

    #[test]
    fn the_same_seeds_fire_the_same() {
        assert_eq!(told(1, 2), told(1, 2));
    }

    #[test]
    fn which_sites_are_active_differs_between_runs_and_not_between_their_processes() {
        let active = |run, process| told(run, process).into_iter().map(|(site, _)| site).collect::<Vec<_>>();
        assert!((0..20).all(|run| active(run, 1) == active(run, 2)));
        assert!((1..20).any(|run| active(run, 1) != active(0, 1)));
        let all: usize = (0..100).map(|run| active(run, 1).len()).sum();
        assert!((150..250).contains(&all), "{all} of 800 sites are active, expected about one in four");
    }

    #[test]
    fn an_active_site_fires_at_one_of_twenty_visits_or_as_it_says() {
        let fired: Vec<u64> = (0..100).flat_map(|run| told(run, run)).map(|(_, fired)| fired).collect();
        let average = fired.iter().sum::<u64>() / fired.len() as u64;
        assert!((45..55).contains(&average), "{average} of 1000 visits fire");
        let always = Buggify::drawn(Rng::from_seed(1), Rng::from_seed(1));
        let sites = SITES.iter().filter(|site| always.fires_one_in(1, site)).count();
        assert_eq!(sites, always.fired().len());
    }
}
