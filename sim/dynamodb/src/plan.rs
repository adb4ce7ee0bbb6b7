//! Everything that the endpoint decides about one run of a test, as one word for a command line:
//!
//! ```text
//!   lost-response@UpdateItem:shop.py:38.1,seed=4,order=0x2-1-2-1-2
//!   stale-read@GetItem:shop.py:34.2,pauses=0x2-350-0,date=1800000000
//! ```

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use crate::faults::{Fault, Faults};

const TURNS_MAX: usize = 100_000;

/// The last second of the year 2999.
pub(crate) const DATE_MAX: Duration = Duration::from_secs(32_503_679_999);

/// In which order overlapping requests are answered.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum Order {
    #[default]
    Arrival,
    /// One actor after the other, in the order in which they were started.
    Serial,
    Reversed,
    Seeded,
    /// The actor of each request.
    Recorded(Vec<String>),
}

impl Order {
    pub(crate) fn is_serial(&self) -> bool {
        matches!(self, Self::Serial | Self::Reversed)
    }
}

/// The faults of a run, the order of its requests, and its clock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    pub(crate) faults: Faults,
    pub(crate) seed: u64,
    pub(crate) order: Order,
    /// The turn, from 1, whose request waits for all other actors. In a recorded order it has waited already, and is only marked.
    pub(crate) delay: Option<usize>,
    /// The pause before each of the first requests that are not a fixture's. Later pauses are measured.
    pub(crate) pauses: Vec<Duration>,
    /// The date at which the run begins, if it is not the real one.
    pub(crate) date: Option<Duration>,
}

impl Plan {
    /// Answers requests as they arrive.
    pub fn new(faults: Faults, seed: u64) -> Self {
        Self { faults, seed, order: Order::Arrival, delay: None, pauses: Vec::new(), date: None }
    }

    pub(crate) fn only(faults: impl IntoIterator<Item = Fault>) -> Self {
        Self::new(Faults::only(faults), 1)
    }

    pub(crate) fn clean() -> Self {
        Self::only([])
    }

    pub(crate) fn ordered(order: Order) -> Self {
        Self { order, ..Self::clean() }
    }
}

/// Whether an order can contain this name.
pub(crate) fn is_actor(name: &str) -> bool {
    (1..=200).contains(&name.len()) && name.chars().all(|letter| letter.is_ascii_digit() || letter == '.')
}

impl fmt::Display for Plan {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.faults)?;
        if self.seed != 1 {
            write!(formatter, ",seed={}", self.seed)?;
        }
        match &self.order {
            Order::Arrival => {}
            Order::Serial => write!(formatter, ",order=serial")?,
            Order::Reversed => write!(formatter, ",order=reversed")?,
            Order::Seeded => write!(formatter, ",order=seeded")?,
            Order::Recorded(actors) => write!(formatter, ",order={}", encode_repeats(actors))?,
        }
        if let Some(turn) = self.delay {
            write!(formatter, ",delay={turn}")?;
        }
        if !self.pauses.is_empty() {
            let pauses_ms: Vec<_> = self.pauses.iter().map(|pause| pause.as_millis().to_string()).collect();
            write!(formatter, ",pauses={}", encode_repeats(&pauses_ms))?;
        }
        if let Some(date) = self.date {
            write!(formatter, ",date={}", date.as_secs())?;
        }
        Ok(())
    }
}

impl FromStr for Plan {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut plan = Self::clean();
        let mut faults = vec!["none"];
        for part in text.split(',').map(str::trim) {
            match part.split_once('=') {
                Some(("seed", seed)) => plan.seed = seed.parse().map_err(|_| format!("`{seed}` is not a seed"))?,
                Some(("order", "serial")) => plan.order = Order::Serial,
                Some(("order", "reversed")) => plan.order = Order::Reversed,
                Some(("order", "seeded")) => plan.order = Order::Seeded,
                Some(("order", turns)) => plan.order = Order::Recorded(parse_turns(turns)?),
                Some(("delay", turn)) => plan.delay = Some(parse_turn_number(turn)?),
                Some(("pauses", pauses)) => plan.pauses = parse_pauses(pauses)?,
                Some(("date", seconds)) => plan.date = Some(parse_date(seconds)?),
                _ => faults.push(part),
            }
        }
        Ok(Self { faults: faults.join(",").parse()?, ..plan })
    }
}

/// Joins words with `-`, and writes three equal ones as `WORDx3`.
fn encode_repeats(words: &[String]) -> String {
    let part = |same: &[String]| match same {
        [word] => word.clone(),
        _ => format!("{}x{}", same[0], same.len()),
    };
    words.chunk_by(String::eq).map(part).collect::<Vec<_>>().join("-")
}

/// The error is the invalid part.
fn decode_repeats<T: Clone>(text: &str, parse: impl Fn(&str) -> Option<T>) -> Result<Vec<T>, &str> {
    let mut values = Vec::new();
    for part in text.split('-') {
        let (word, count) = part.split_once('x').unwrap_or((part, "1"));
        let count = count.parse().ok().filter(|count| (1..=TURNS_MAX - values.len()).contains(count));
        let (value, count) = parse(word).zip(count).ok_or(part)?;
        values.extend(std::iter::repeat_n(value, count));
    }
    Ok(values)
}

fn parse_turns(text: &str) -> Result<Vec<String>, String> {
    decode_repeats(text, |actor| is_actor(actor).then(|| actor.to_string())).map_err(|turn| {
        format!(
            "invalid order at `{turn}`: expected serial, reversed, seeded, or up to {TURNS_MAX} turns such as 0x2-1-2"
        )
    })
}

fn parse_turn_number(text: &str) -> Result<usize, String> {
    text.parse().ok().filter(|turn| *turn > 0).ok_or_else(|| format!("`{text}` is not a turn: they count from 1"))
}

fn parse_pauses(text: &str) -> Result<Vec<Duration>, String> {
    decode_repeats(text, |pause_ms| Some(Duration::from_millis(pause_ms.parse::<u32>().ok()?.into()))).map_err(
        |pause| {
            format!("invalid pauses at `{pause}`: expected up to {TURNS_MAX} times in milliseconds, such as 0x2-350-0")
        },
    )
}

fn parse_date(seconds: &str) -> Result<Duration, String> {
    let date = seconds.parse().ok().map(Duration::from_secs).filter(|date| *date <= DATE_MAX);
    date.ok_or_else(|| format!("`{seconds}` is not a date: expected the seconds since 1970, before the year 3000"))
}
