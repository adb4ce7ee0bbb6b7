//! Buggify: named places in the code where something legal but unusual may happen, if the world wants it to.
//!
//! ```text
//!   if world.buggify().fires("a commit takes one write though more wait") { 1 } else { group_bytes_max }
//!
//!   real world        off: one comparison with `None`, and nothing else
//!   simulated world   a run draws which sites are active (one of four), a process draws at which visits they fire
//! ```
//!
//! Some behaviour is right and hardly ever seen: a memtable that is switched while it is nearly empty, a crash between two
//! steps that take microseconds. A site makes it common, so that whatever relies on its rarity is found. Whatever a site
//! does must keep every promise: it changes *when* and *how much*, never *whether it is right*. A whole run has some
//! sites and not others, so that they do not drown each other. After FoundationDB (Zhou and others, SIGMOD 2021).
//!
//! Clippy keeps engine and cluster from making a [`Buggify`] that is not off: only the laboratory can.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use super::{Clock, Rng, World};

/// Of so many sites one is active in a run.
const ACTIVE_ONE_IN: u64 = 4;

/// Of so many visits to an active site one fires, unless the site says otherwise.
const FIRES_ONE_IN: u64 = 20;

/// A pause is shorter than this: long beside a sync, short beside every deadline.
const PAUSE_MICROS_MAX: u64 = 5_000;

/// Decides whether the unusual happens. Clones decide together.
#[derive(Debug, Clone)]
pub struct Buggify {
    sites: Option<Arc<Sites>>,
}

#[derive(Debug)]
struct Sites {
    active: Active,
    /// What the visits of each site are drawn from, by its name.
    process: Rng,
    seen: Mutex<BTreeMap<&'static str, Site>>,
}

/// Which sites are active.
#[derive(Debug)]
enum Active {
    /// Drawn from this stream, by the name of the site.
    Drawn(Rng),
    Listed(BTreeSet<String>),
}

#[derive(Debug)]
struct Site {
    /// `None` where it is not active.
    visits: Option<Rng>,
    fired: u64,
}

impl Buggify {
    /// Nothing unusual ever happens.
    pub const fn off() -> &'static Self {
        &Self { sites: None }
    }

    /// Sites are active as `run` says, the same for all its processes, and fire as `process` says. For the laboratory.
    pub fn drawn(run: Rng, process: Rng) -> Self {
        Self { sites: Some(Arc::new(Sites { active: Active::Drawn(run), process, seen: Mutex::default() })) }
    }

    /// Exactly these sites are active, and fire as `process` says. For the simulator.
    pub fn listed(sites: BTreeSet<String>, process: Rng) -> Self {
        Self { sites: Some(Arc::new(Sites { active: Active::Listed(sites), process, seen: Mutex::default() })) }
    }

    /// Whether the unusual happens at this visit to `site`.
    #[inline]
    pub fn fires(&self, site: &'static str) -> bool {
        self.fires_one_in(FIRES_ONE_IN, site)
    }

    /// The same for a site that is visited more rarely than most, or does more.
    #[inline]
    pub fn fires_one_in(&self, visits: u64, site: &'static str) -> bool {
        self.sites.as_ref().is_some_and(|sites| sites.draw(site, |rng| rng.chance(1, visits)))
    }

    /// The sites that are active and were visited, and how often each fired.
    pub fn fired(&self) -> Vec<(&'static str, u64)> {
        let Some(sites) = &self.sites else { return Vec::new() };
        let seen = sites.seen.lock().unwrap_or_else(PoisonError::into_inner);
        seen.iter().filter(|(_, site)| site.visits.is_some()).map(|(name, site)| (*name, site.fired)).collect()
    }

    /// How long to wait at this visit to `site`; nearly always not at all.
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
        let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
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

/// Waits a few milliseconds when `site` fires: between two steps that a crash should be able to part, or that others should
/// be able to overtake.
pub async fn linger<W: World>(world: &W, site: &'static str) {
    let Some(pause) = world.buggify().pause(site) else { return };
    // On the heap, so that who passes by carries no timer along.
    Box::pin(world.clock().sleep_until(world.clock().now() + pause)).await;
}

#[cfg(test)]
#[allow(clippy::disallowed_methods, reason = "what the laboratory makes is looked at here")]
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
        assert!((150..250).contains(&all), "{all} of 800 sites are active, which is not one of four");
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
