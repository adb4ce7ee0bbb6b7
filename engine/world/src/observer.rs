//! Probes, invariants and limits: what code can tell a simulator, without a handle and at no cost in production.
//!
//! ```text
//!   probe("a flush fails")                     counts a rare event; campaigns aim faults at it
//!   invariant("rows never go back", || ..)     checked when the code acts, so that no client has to notice
//!   PAGE_ROWS.get()                            a size that some runs reduce to a few units
//! ```
//!
//! A simulator installs an [`Observer`] on the thread of its run. In a process that never does, each call tests one flag. None of them
//! may do I/O or draw random numbers, so they leave a run's trace unchanged; only a reduced limit changes behaviour.

use std::any::Any;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;

/// Whether any thread of this process has ever had an observer.
static IS_USED: AtomicBool = AtomicBool::new(false);

thread_local! {
    static OBSERVER: RefCell<Option<Rc<dyn Observer>>> = const { RefCell::new(None) };
}

/// State that exists only for invariants.
pub type Ghost = Arc<dyn Any + Send + Sync>;

/// The simulator's side. Paths are on the disk of the process that is running.
pub trait Observer {
    /// Counts that the run has reached this probe.
    fn probe(&self, name: &'static str);
    /// The reduced value of a limit; `None` if the run leaves it alone.
    fn limit(&self, name: &'static str, least: u64) -> Option<u64>;
    /// Fails the run.
    fn violated(&self, invariant: &'static str, detail: String);
    /// The run's value of this name, created at first use.
    fn of_run(&self, name: &'static str, create: fn() -> Ghost) -> Ghost;
    /// The value that belongs to a directory. It is created again once the disk has been replaced or damaged.
    fn of_directory(&self, directory: &Path, create: fn() -> Ghost) -> Ghost;
    /// Whether no fault has damaged this process's disk unnoticed.
    fn is_disk_sound(&self) -> bool;
    /// Whether a power loss would keep this file as it is.
    fn is_durable(&self, file: &Path) -> bool;
    /// Counts one call of the engine.
    fn engine_call(&self) {}
}

/// Replaces this thread's observer, and returns the previous one. For the simulator.
pub fn install(observer: Option<Rc<dyn Observer>>) -> Option<Rc<dyn Observer>> {
    IS_USED.store(true, Ordering::Relaxed);
    OBSERVER.replace(observer)
}

#[inline]
fn observer() -> Option<Rc<dyn Observer>> {
    #[cold]
    fn of_thread() -> Option<Rc<dyn Observer>> {
        OBSERVER.try_with(|observer| observer.borrow().clone()).ok().flatten()
    }
    if IS_USED.load(Ordering::Relaxed) { of_thread() } else { None }
}

/// Marks an event that a test should reach: an error or retry branch, a change of role, a removal of durable state, or a promise to
/// another node. A campaign reports the probes that it never hit, and injects faults right after the rare ones.
///
/// ```
/// # let (term, own_term) = (2, 1);
/// if term > own_term {
///     stormglass_world::probe("raft: a leader steps down");
/// }
/// ```
#[inline]
pub fn probe(name: &'static str) {
    if let Some(observer) = observer() {
        observer.probe(name);
    }
}

/// Marks a call of a storage engine, for which a simulated machine with cores charges CPU time.
#[inline]
pub fn engine_call() {
    if let Some(observer) = observer() {
        observer.engine_call();
    }
}

/// Like [`probe`], for one of a small family of names, such as one for each variant of an enum. Only a simulation calls `name`.
#[inline]
pub fn probe_named(name: impl FnOnce() -> String) {
    static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let Some(observer) = observer() else { return };
    let name = name();
    let mut names = NAMES.lock();
    let known = names.get(name.as_str()).copied().unwrap_or_else(|| name.leak());
    names.insert(known);
    drop(names);
    observer.probe(known);
}

/// In a simulation, calls `check` and fails the run if it returns an error, which describes the violation. In production `check` is
/// never called, so it may be expensive.
///
/// ```
/// # let (applied, committed) = (3, 4);
/// stormglass_world::invariant("only committed entries are applied", || match applied <= committed {
///     true => Ok(()),
///     false => Err(format!("applied {applied}, committed {committed}")),
/// });
/// ```
#[inline]
pub fn invariant(name: &'static str, check: impl FnOnce() -> Result<(), String>) {
    if let Some(observer) = observer()
        && let Err(detail) = check()
    {
        observer.violated(name, detail);
    }
}

/// The one value of type `T` that all processes of a simulation share, for invariants that span nodes; `None` in production.
pub fn of_run<T: Default + Send + Sync + 'static>() -> Option<Arc<T>> {
    observer()?.of_run(std::any::type_name::<T>(), || Arc::new(T::default())).downcast().ok()
}

/// A value that outlives crashes together with a directory, for invariants that span restarts; `None` in production. It starts again
/// from the default if the disk was replaced or damaged. A directory has one such value.
pub fn of_directory<T: Default + Send + Sync + 'static>(directory: &Path) -> Option<Arc<T>> {
    observer()?.of_directory(directory, || Arc::new(T::default())).downcast().ok()
}

/// Whether the simulated disk has so far kept everything that it reported as synced. False in production, where that is unknown.
pub fn is_disk_sound() -> bool {
    observer().is_some_and(|observer| observer.is_disk_sound())
}

/// An error if a power loss at this instant could change or remove `file`, although the disk is sound. For use in an [`invariant`].
pub fn check_durable(file: &Path) -> Result<(), String> {
    match observer() {
        Some(observer) if observer.is_disk_sound() && !observer.is_durable(file) => {
            Err(format!("{} or its name has not been synced", file.display()))
        }
        _ => Ok(()),
    }
}

/// A size, count or history length that the code must handle at any value from `least` on. Runs with buggify reduce some limits to
/// between `least` and four times that, on all nodes alike, so that what happens at a limit is no longer rare. A scenario lists a
/// limit among its buggify sites, by name.
///
/// ```
/// use stormglass_world::Limit;
///
/// const PAGE_ROWS: Limit<usize> = Limit::new("rows in a page", 1_000, 1);
/// assert_eq!(PAGE_ROWS.get(), 1_000);
/// ```
#[derive(Debug, Clone, Copy)]
pub struct Limit<T> {
    name: &'static str,
    usual: T,
    least: u64,
}

impl<T: Copy + Ord + TryFrom<u64>> Limit<T> {
    /// A limit whose value in production is `usual`.
    pub const fn new(name: &'static str, usual: T, least: u64) -> Self {
        Self { name, usual, least }
    }

    /// Its value, which is the same throughout a run.
    #[inline]
    pub fn get(&self) -> T {
        let reduced = observer().and_then(|observer| observer.limit(self.name, self.least));
        reduced.and_then(|reduced| T::try_from(reduced).ok()).map_or(self.usual, |reduced| reduced.min(self.usual))
    }

    /// Its value in production, for messages and for bounds on input.
    pub const fn usual(&self) -> T {
        self.usual
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn without_an_observer_nothing_is_checked_kept_or_reduced() {
        invariant("unreachable", || unreachable!("the check ran"));
        assert_eq!(Limit::new("a limit", 7_u32, 1).get(), 7);
        assert!(of_run::<u8>().is_none() && of_directory::<u8>(Path::new("/")).is_none());
        assert_eq!(check_durable(Path::new("/missing")), Ok(()));
    }
}
