//! The run-time switch. The scratch copy has this file as `stormglass_world::mutants`.
//!
//! With `STORM_COUNT_MUTANTS` set, each thread ends by printing the switches that it passed, and whether their mutants would have made a
//! difference there: `[[17,true],[41,false]]`. The simulation sees none of this, so counting does not change the search.

use std::cell::RefCell;
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::sync::LazyLock;

static ACTIVE: LazyLock<u32> =
    LazyLock::new(|| std::env::var("STORM_MUTANT").map_or(0, |number| number.parse().expect("a mutant's number")));
static IS_COUNTING: LazyLock<bool> = LazyLock::new(|| std::env::var_os("STORM_COUNT_MUTANTS").is_some());

const CACHE_SLOTS: usize = 8192;

thread_local! {
    static PASSED: RefCell<Passed> = RefCell::new(Passed { all: BTreeSet::new(), cache: vec![[0; 2]; CACHE_SLOTS] });
}

struct Passed {
    all: BTreeSet<(u32, bool)>,
    /// Spares hot code the search in `all`, which would inflate the baseline's times.
    cache: Vec<[u32; 2]>,
}

impl Drop for Passed {
    fn drop(&mut self) {
        let pairs: Vec<String> = self.all.iter().map(|(number, differs)| format!("[{number},{differs}]")).collect();
        println!("[{}]", pairs.join(","));
    }
}

/// `mutated` if this mutant is on, and otherwise `original`.
#[inline(never)]
pub fn choose(number: u32, original: bool, mutated: bool) -> bool {
    if *IS_COUNTING {
        let differs = original != mutated;
        // It fails only while the thread ends, after its run.
        let _ = PASSED.try_with(|passed| {
            let Passed { all, cache } = &mut *passed.borrow_mut();
            if std::mem::replace(&mut cache[number as usize % CACHE_SLOTS][usize::from(differs)], number) != number {
                all.insert((number, differs));
            }
        });
    }
    if *ACTIVE == number { mutated } else { original }
}

/// Whether this mutant is on.
pub fn is_on(number: u32) -> bool {
    choose(number, false, true)
}

/// A mutant's number, the left side of a comparison, and the order that the mutant gives to equal sides.
pub struct Tie<'a, T: ?Sized>(pub u32, pub &'a T, pub Ordering);

impl<T: PartialEq<U> + ?Sized, U: ?Sized> PartialEq<U> for Tie<'_, T> {
    fn eq(&self, right: &U) -> bool {
        self.1 == right
    }
}

impl<T: PartialOrd<U> + ?Sized, U: ?Sized> PartialOrd<U> for Tie<'_, T> {
    fn partial_cmp(&self, right: &U) -> Option<Ordering> {
        let Self(number, left, tie) = *self;
        let order = left.partial_cmp(right)?;
        Some(if choose(number, false, order.is_eq()) { tie } else { order })
    }
}
