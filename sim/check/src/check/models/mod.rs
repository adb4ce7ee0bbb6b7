//! Sequential specifications for the linearizability checker, each a small, pure state machine.
//!
//! | model | file | state | a call is invalid if |
//! |---|---|---|---|
//! | register, cas-register | `register.rs` | one value | a read returned, or a cas expected, a different value |
//! | kv | `kv.rs` | a string, as its length and two hashes | a read returned a different string |
//! | set | `set.rs` | the sum of the hashes of its elements | a read returned different elements |
//! | counter | `counter.rs` | a sum | a read returned a different sum |
//! | queue | `queue.rs` | the values in order | a dequeue did not return the head |
//! | multi-register | `registers.rs` | a value for each key | a read returned a different value |
//! | lock, mutex | `lock.rs` | its holder | it acquires a held lock, or releases one that it does not hold |
//!
//! ```text
//!   step(state, action) ─▶ next state, or invalid
//! ```
//!
//! Each key is a separate object, because linearizability is local (Herlihy and Wing 1990). Models also prune the search: a call with
//! an unknown outcome is omitted if no other call can have observed it, and must precede any call that did observe it.

mod counter;
mod kv;
mod lock;
mod queue;
mod register;
mod registers;
mod set;

pub use counter::Counter;
pub use kv::Kv;
pub use lock::Lock;
pub use queue::Queue;
pub use register::Register;
pub use registers::Registers;
pub use set::Set;

use std::collections::BTreeMap;
use std::fmt::Debug;

use crate::journal::{Call, Ending, Journal, Value};

/// The sequential specification of an object.
pub trait Model: Sized {
    /// The object's state.
    type State: Clone + PartialEq + Debug;
    /// A call together with its result. Equal actions are interchangeable.
    type Action: Clone + Ord + Debug;

    /// Builds the model for one key from all calls on that key.
    fn of(journal: &Journal, calls: &[Call]) -> Self;

    /// The action of a call; `None` if the call does not constrain the object, such as a failed call or an unknown read.
    fn action(&self, journal: &Journal, call: &Call) -> Option<Self::Action>;

    /// The initial state.
    fn initial(&self) -> Self::State;

    /// The state after an action; `None` if the action's result is impossible in `state`.
    fn step(&self, state: &Self::State, action: &Self::Action) -> Option<Self::State>;

    /// Whether an action is read-only in every state.
    fn only_shows(&self, action: &Self::Action) -> bool;

    /// Whether an action is valid in every state and always produces the same state.
    fn overwrites(&self, _: &Self::Action) -> bool {
        false
    }

    /// Estimates when an action that leads to `next` took effect; the search tries the earliest first. `middle` is
    /// twice the midpoint of the call, or very large for a call with an unknown outcome.
    fn likely_at(&self, _: &Self::Action, _next: &Self::State, middle: u64) -> u64 {
        middle
    }

    /// A 128-bit hash of the state.
    fn fingerprint(&self, state: &Self::State) -> u128;

    /// The state after an action, if the action alone determines it.
    fn leaves(&self, action: &Self::Action) -> Option<Self::State>;

    /// Classifies the calls with an unknown outcome, by index in `calls`.
    fn fates(&self, journal: &Journal, calls: &[Call]) -> Vec<(usize, Fate)>;

    /// A human-readable description of the state.
    fn describe(&self, journal: &Journal, calls: &[Call], state: &Self::State) -> String;
}

/// How the search treats a call with an unknown outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// No call can have observed it, so it is omitted.
    Unseen,
    /// A call that completed at this event index observed it, so it took effect before then.
    Before(u32),
    /// It may have happened, at any time after its invocation.
    Perhaps,
}

/// Hashes a number to 128 well-mixed bits.
pub(crate) fn mix(number: u64) -> u128 {
    (u128::from(mix_half(number ^ 0x9e37_79b9_7f4a_7c15)) << 64) | u128::from(mix_half(!number))
}

/// The finalizer of SplitMix64 (Steele, Lea and Flood 2014), after a step of its sequence.
fn mix_half(number: u64) -> u64 {
    let mut bits = number.wrapping_mul(0x9e37_79b9_7f4a_7c15).wrapping_add(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ (bits >> 31)
}

/// Whether a call may have had an effect.
pub(crate) fn counts(call: &Call) -> bool {
    call.ending != Ending::Fail
}

/// Calls a function that is generic over `Model` with the journal's model type.
macro_rules! with_model {
    ($journal:expr, $function:ident($($argument:expr),*)) => {
        match $journal.model {
            $crate::journal::ModelName::Register if $journal.spans_keys => {
                $function::<$crate::check::models::Registers>($($argument),*)
            }
            $crate::journal::ModelName::Register | $crate::journal::ModelName::CasRegister => {
                $function::<$crate::check::models::Register>($($argument),*)
            }
            $crate::journal::ModelName::Kv => $function::<$crate::check::models::Kv>($($argument),*),
            $crate::journal::ModelName::Set => $function::<$crate::check::models::Set>($($argument),*),
            $crate::journal::ModelName::Counter => $function::<$crate::check::models::Counter>($($argument),*),
            $crate::journal::ModelName::Queue => $function::<$crate::check::models::Queue>($($argument),*),
            $crate::journal::ModelName::Lock => $function::<$crate::check::models::Lock>($($argument),*),
        }
    };
}
pub(crate) use with_model;

/// The fates of the selected calls with an unknown outcome, if nothing shows whether they happened.
fn open_fates(calls: &[Call], is_selected: impl Fn(&Call) -> bool) -> Vec<(usize, Fate)> {
    let unknown = calls.iter().enumerate().filter(|(_, call)| call.ending == Ending::Unknown && is_selected(call));
    unknown.map(|(number, _)| (number, Fate::Perhaps)).collect()
}

/// Computes fates for models in which each unknown call installs one token and some calls observe tokens.
///
/// `installs` returns the token that a call installs, whether or not its outcome is known. `observed` returns the
/// tokens that a call observed. `initial` can be observed without any call installing it.
fn token_fates<'c, I: IntoIterator<Item = Value>>(
    calls: &'c [Call],
    initial: Value,
    installs: impl Fn(&Call) -> Option<Value>,
    observed: impl Fn(&'c Call) -> I,
) -> Vec<(usize, Fate)> {
    /// What is known of a token that an unknown call installs.
    struct Token {
        installers: u32,
        first_seen: u32,
        perhaps_seen: bool,
    }
    let mut tokens: BTreeMap<Value, Token> = BTreeMap::new();
    for call in calls.iter().filter(|call| call.ending == Ending::Unknown) {
        if let Some(value) = installs(call) {
            tokens.insert(value, Token { installers: 0, first_seen: u32::MAX, perhaps_seen: false });
        }
    }
    if tokens.is_empty() {
        return Vec::new();
    }
    for call in calls.iter().filter(|call| counts(call)) {
        if let Some(token) = installs(call).and_then(|value| tokens.get_mut(&value)) {
            token.installers += 1;
        }
    }
    for call in calls.iter().filter(|call| counts(call)) {
        for value in observed(call) {
            match (tokens.get_mut(&value), call.ending) {
                (Some(token), Ending::Ok) => token.first_seen = token.first_seen.min(call.completed),
                (Some(token), _) => token.perhaps_seen = true,
                (None, _) => {}
            }
        }
    }
    let unknown = calls.iter().enumerate().filter(|(_, call)| call.ending == Ending::Unknown);
    let fate = |(number, call): (usize, &Call)| {
        let value = installs(call)?;
        let Token { installers, first_seen, perhaps_seen } = *tokens.get(&value)?;
        let fate = match first_seen {
            u32::MAX if perhaps_seen => Fate::Perhaps,
            u32::MAX => Fate::Unseen,
            place if installers == 1 && value != initial => Fate::Before(place),
            _ => Fate::Perhaps,
        };
        Some((number, fate))
    };
    unknown.filter_map(fate).collect()
}
