//! A string with read, append and write. This is Porcupine's model of a key-value store, based on the
//! labs of MIT's 6.824.
//!
//! ```text
//!   "" ── append x ──▶ "x" ── append y ──▶ "xy" ── read "xy" ──▶ "xy" ── write z ──▶ "z"
//! ```
//!
//! A state is the string's length and its polynomial hash at two points modulo 2^61 - 1 (Karp and Rabin 1987), so an append needs only
//! the hash of the suffix. Two different strings of n bytes collide with a probability of about n^2 / 2^122. An absent key is the
//! empty string.
//!
//! A string that is not a prefix of any read is *dead*: no appends can make it match a read before the next write. All dead strings
//! share one state, so the search does not try every order of appends that no read distinguishes.

use super::{Fate, Model, mix};
use crate::journal::{Call, Ending, Function, Journal, Value};

const MODULUS: u64 = (1 << 61) - 1;
/// Two arbitrary evaluation points for the polynomial hashes.
const POINTS: [u64; 2] = [0x1a2b_93c7_54de_f061, 0x0f3d_6a95_18c4_7b2d];

/// The string stored under a key.
#[derive(Debug)]
pub struct Kv {
    /// What each read returned, ordered by value.
    reads: Vec<(Value, Text)>,
    /// The 64-bit hashes of all prefixes of all reads, in an open-addressing table that is at most half full. A collision may make a
    /// dead string appear alive, which costs time but does not change the verdict.
    beginnings: Vec<u64>,
    /// The reads that are not a prefix of another read. Any substring of any read occurs in one of them.
    longest: Vec<Value>,
    initial: Text,
}

impl Kv {
    /// Hashes the strings and all their prefixes. `texts` must be sorted, so that each reuses the prefix shared with its predecessor.
    fn of_texts(texts: &[(&[u8], Value)]) -> Self {
        let shared = |one: &[u8], other: &[u8]| one.iter().zip(other).take_while(|(one, other)| one == other).count();
        let (mut before, mut found): (&[u8], Vec<u64>) = (&[], Vec::new());
        let (mut stack, mut reads) = (vec![Text::EMPTY], Vec::with_capacity(texts.len()));
        for &(text, value) in texts {
            stack.truncate(1 + shared(before, text));
            for &byte in &text[stack.len() - 1..] {
                let longer = stack[stack.len() - 1].with(byte);
                found.push(longer.short());
                stack.push(longer);
            }
            reads.push((value, stack[text.len()]));
            before = text;
        }
        let mut beginnings = vec![0; (2 * found.len() + 2).next_power_of_two()];
        for bits in found {
            let at = place(&beginnings, bits);
            beginnings[at] = bits;
        }
        reads.sort_unstable_by_key(|&(value, _)| value);
        let is_longest = |pair: &&[(&[u8], Value)]| !pair.get(1).is_some_and(|next| next.0.starts_with(pair[0].0));
        let behind = (0..texts.len()).map(|at| &texts[at..texts.len().min(at + 2)]);
        let longest = behind.filter(is_longest).map(|pair| pair[0].1).collect();
        Self { reads, beginnings, longest, initial: Text::EMPTY }
    }

    /// Returns `text` if it is a prefix of some read, otherwise `Text::DEAD`.
    fn alive(&self, text: Text) -> Text {
        let bits = text.short();
        if text == Text::EMPTY || self.beginnings[place(&self.beginnings, bits)] == bits { text } else { Text::DEAD }
    }

    fn read(&self, value: Value) -> Option<Text> {
        self.reads.binary_search_by_key(&value, |&(value, _)| value).ok().map(|place| self.reads[place].1)
    }
}

/// The slot that holds `bits`, or the free slot for it.
fn place(table: &[u64], bits: u64) -> usize {
    let mask = table.len() - 1;
    let mut at = (bits >> 20) as usize & mask;
    while table[at] != 0 && table[at] != bits {
        at = (at + 1) & mask;
    }
    at
}

/// The fingerprint of a string: its length and two hashes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Text {
    bytes: u64,
    hash: [u64; 2],
}

/// What a call does to a string.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    /// A read that returned this string.
    Read(Text),
    /// Replaces the string.
    Write(Text),
    /// Appends a suffix. The array holds each evaluation point raised to the suffix's length.
    Append(Text, [u64; 2]),
}

fn times(one: u64, other: u64) -> u64 {
    let product = u128::from(one) * u128::from(other);
    reduce((product as u64 & MODULUS) + (product >> 61) as u64)
}

fn reduce(number: u64) -> u64 {
    if number >= MODULUS { number - MODULUS } else { number }
}

impl Text {
    const EMPTY: Self = Self { bytes: 0, hash: [0, 0] };
    const DEAD: Self = Self { bytes: u64::MAX, hash: [0, 0] };

    fn with(self, byte: u8) -> Self {
        let side = |side: usize| reduce(times(self.hash[side], POINTS[side]) + u64::from(byte) + 1);
        Self { bytes: self.bytes + 1, hash: [side(0), side(1)] }
    }

    /// A nonzero 64-bit hash.
    fn short(self) -> u64 {
        ((self.hash[0] << 3) ^ self.hash[1].rotate_left(17) ^ self.bytes) | 1
    }

    /// The fingerprint of `text`, and each evaluation point raised to its length.
    fn of(text: &[u8]) -> (Self, [u64; 2]) {
        let power = |side: usize| text.iter().fold(1, |power, _| times(power, POINTS[side]));
        (text.iter().fold(Self::EMPTY, |text, &byte| text.with(byte)), [power(0), power(1)])
    }

    fn followed_by(&self, text: &Self, powers: &[u64; 2]) -> Self {
        let side = |side: usize| reduce(times(self.hash[side], powers[side]) + text.hash[side]);
        Self { bytes: self.bytes + text.bytes, hash: [side(0), side(1)] }
    }
}

impl Model for Kv {
    type State = Text;
    type Action = Action;

    fn of(journal: &Journal, calls: &[Call]) -> Self {
        let reads = calls.iter().filter(|call| call.function == Function::Read && call.ending == Ending::Ok);
        let mut values: Vec<Value> = reads.map(|call| call.second).collect();
        values.sort_unstable();
        values.dedup();
        let texts: Vec<_> = values.into_iter().map(|value| (integer_or_text(journal, value), value)).collect();
        let mut texts: Vec<(&[u8], Value)> = texts.iter().map(|(text, value)| (text.as_ref(), *value)).collect();
        texts.sort_unstable();
        let kv = Self::of_texts(&texts);
        Self { initial: kv.alive(text(journal, journal.initial.value()).0), ..kv }
    }

    fn action(&self, journal: &Journal, call: &Call) -> Option<Action> {
        match (call.function, call.ending) {
            (_, Ending::Fail) | (Function::Read, Ending::Unknown) => None,
            (Function::Read, Ending::Ok) => self.read(call.second).map(Action::Read),
            (Function::Append, _) => {
                let (text, powers) = text(journal, call.argument);
                Some(Action::Append(text, powers))
            }
            (_, _) => Some(Action::Write(text(journal, call.argument).0)),
        }
    }

    fn initial(&self) -> Text {
        self.initial
    }

    fn step(&self, state: &Text, action: &Action) -> Option<Text> {
        match action {
            Action::Read(text) => (text == state).then_some(*state),
            Action::Write(text) => Some(self.alive(*text)),
            Action::Append(..) if *state == Text::DEAD => Some(Text::DEAD),
            Action::Append(text, powers) => Some(self.alive(state.followed_by(text, powers))),
        }
    }

    fn only_shows(&self, action: &Action) -> bool {
        matches!(action, Action::Read(_))
    }

    fn overwrites(&self, action: &Action) -> bool {
        matches!(action, Action::Write(_))
    }

    /// Tries actions that keep the string alive before those that make it dead.
    fn likely_at(&self, _: &Action, next: &Text, middle: u64) -> u64 {
        if *next == Text::DEAD { middle.saturating_add(1 << 40) } else { middle }
    }

    fn fingerprint(&self, state: &Text) -> u128 {
        mix(state.hash[0]) ^ mix(state.hash[1] ^ (state.bytes << 40)).rotate_left(32)
    }

    fn leaves(&self, action: &Action) -> Option<Text> {
        match action {
            Action::Read(text) => Some(*text),
            Action::Write(text) => Some(self.alive(*text)),
            Action::Append(..) => None,
        }
    }

    /// Appended or written data stays in the string until the next write, so any read in between contains it. If no read
    /// contains it, the call was not observed.
    fn fates(&self, journal: &Journal, calls: &[Call]) -> Vec<(usize, Fate)> {
        let unknown = calls.iter().enumerate().filter(|(_, call)| call.ending == Ending::Unknown);
        let fate = |(number, call): (usize, &Call)| {
            if !matches!(call.function, Function::Append | Function::Write) {
                return (number, Fate::Perhaps);
            }
            let written = integer_or_text(journal, call.argument);
            // Writing the empty string is a delete, which any read of the empty string may have observed.
            let finder = memchr::memmem::Finder::new(&written);
            let sees = |&read: &Value| finder.find(&integer_or_text(journal, read)).is_some();
            (number, if self.longest.iter().any(sees) { Fate::Perhaps } else { Fate::Unseen })
        };
        unknown.map(fate).collect()
    }

    fn describe(&self, journal: &Journal, calls: &[Call], state: &Text) -> String {
        if *state == Text::EMPTY {
            return "nothing".to_string();
        }
        if *state == Text::DEAD {
            return "a string that is not a prefix of any read".to_string();
        }
        let shown = self.reads.iter().find(|(_, text)| text == state).map(|&(value, _)| value);
        let writes = |call: &&Call| call.function == Function::Write && text(journal, call.argument).0 == *state;
        match shown.or_else(|| calls.iter().find(writes).map(|call| call.argument)) {
            Some(value) => journal.show(value),
            None => format!("the first {} bytes of what some read returned", state.bytes),
        }
    }
}

/// The bytes of a string, or the decimal digits of an integer.
fn integer_or_text(journal: &Journal, value: Value) -> std::borrow::Cow<'_, [u8]> {
    match journal.text(value) {
        [] => journal.integer(value).map_or_else(Vec::new, |number| number.to_string().into_bytes()).into(),
        text => text.into(),
    }
}

fn text(journal: &Journal, value: Value) -> (Text, [u64; 2]) {
    Text::of(&integer_or_text(journal, value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_in_pieces_is_the_text_in_one() {
        let whole = b"x 0 0 yx 0 1 yx 1 0 y";
        for cut in 0..=whole.len() {
            let (head, (tail, powers)) = (Text::of(&whole[..cut]).0, Text::of(&whole[cut..]));
            assert_eq!(head.followed_by(&tail, &powers), Text::of(whole).0, "cut at {cut}");
        }
        assert_ne!(Text::of(b"ab").0, Text::of(b"ba").0);
        assert_ne!(Text::of(b"\0").0, Text::of(b"\0\0").0);
    }
}
