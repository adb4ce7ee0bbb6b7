//! Finds where two traces diverge: the last events that they share, and the first that differ.
//!
//! ```text
//!      2040113 n2 deliver 1 2f           `context` shared events
//!   a  2040113 n2 append 40 1c           then `context` events from each trace
//!   b  2040114 n2 append 40 1c
//! ```
//!
//! If two runs of one seed diverge, the first difference points to the nondeterminism. Traces are streamed line by line from live
//! runs or files, and only the context is kept in memory.

use std::collections::VecDeque;

/// The point where two traces diverge.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Parting {
    /// Number of events in the common prefix.
    pub shared_count: u64,
    /// The last events of the common prefix.
    pub shared: Vec<String>,
    /// The next events of the first trace; empty if it has ended.
    pub first: Vec<String>,
    /// The next events of the second trace.
    pub second: Vec<String>,
}

/// How two traces compare.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Difference {
    /// The traces are identical and have this many events.
    None(u64),
    /// The traces diverge.
    Parting(Parting),
}

/// Compares two traces with one event per line, keeping `context` lines before and after the divergence. Stops at the first
/// read error.
pub fn compare<E>(
    first: &mut dyn Iterator<Item = Result<String, E>>,
    second: &mut dyn Iterator<Item = Result<String, E>>,
    context: usize,
) -> Result<Difference, E> {
    let (mut shared_count, mut shared) = (0, VecDeque::new());
    loop {
        match (first.next().transpose()?, second.next().transpose()?) {
            (None, None) => return Ok(Difference::None(shared_count)),
            (Some(one), Some(other)) if one == other => {
                shared_count += 1;
                if shared.len() == context {
                    shared.pop_front();
                }
                if context > 0 {
                    shared.push_back(one);
                }
            }
            (one, other) => {
                let first = one.map(Ok).into_iter().chain(first).take(context.max(1)).collect::<Result<_, E>>()?;
                let second = other.map(Ok).into_iter().chain(second).take(context.max(1)).collect::<Result<_, E>>()?;
                let shared = shared.into();
                return Ok(Difference::Parting(Parting { shared_count, shared, first, second }));
            }
        }
    }
}

/// Whether a line is an event of a trace, as `storm run --trace` prints them: `2040113 n2 append 40 1c`.
pub fn is_event(line: &str) -> bool {
    let mut words = line.split_ascii_whitespace();
    let is_number = |word: &str| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit());
    let is_hexadecimal = |word: &str| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_somebody = |word: &str| {
        let number = |letter| word.strip_prefix(letter).is_some_and(is_hexadecimal);
        word == "lab" || number('n') || number('c')
    };
    let begins = words.next().is_some_and(is_number) && words.next().is_some_and(is_somebody);
    begins && words.next().is_some()
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use super::*;

    fn compared(first: &[&str], second: &[&str], context: usize) -> Difference {
        let lines =
            |lines: &[&str]| lines.iter().map(|line| Ok(line.to_string())).collect::<Vec<Result<_, Infallible>>>();
        let Ok(difference) = compare(&mut lines(first).into_iter(), &mut lines(second).into_iter(), context);
        difference
    }

    #[test]
    fn equal_traces_are_counted_and_others_part_at_the_first_event_that_differs() {
        assert_eq!(compared(&["a", "b"], &["a", "b"], 2), Difference::None(2));
        let Difference::Parting(parting) = compared(&["a", "b", "c", "x", "d", "e"], &["a", "b", "c", "y", "d"], 2)
        else {
            panic!("the traces differ");
        };
        assert_eq!((parting.shared_count, parting.shared), (3, vec!["b".to_string(), "c".to_string()]));
        assert_eq!((parting.first, parting.second), (vec!["x".into(), "d".into()], vec!["y".into(), "d".into()]));
    }

    #[test]
    fn a_trace_that_ends_sooner_differs_where_it_ends() {
        let Difference::Parting(parting) = compared(&["a"], &["a", "b"], 0) else { panic!("the traces differ") };
        assert_eq!((parting.shared_count, parting.first.len(), parting.second), (1, 0, vec!["b".to_string()]));
    }

    #[test]
    fn trace_events_are_distinguished_from_other_output() {
        for line in ["     2040113 n2 append 40 1c", "7 lab invoke 1 2", "0 c3f deliver", "12 n1 start 1"] {
            assert!(is_event(line), "{line}");
        }
        for line in
            ["", "HOLDS  seed 42", "60.0 s in 0.3 s: 200 x real time", "12 apples fell", "12 n1", "trace 67c8 x y"]
        {
            assert!(!is_event(line), "{line}");
        }
    }
}
