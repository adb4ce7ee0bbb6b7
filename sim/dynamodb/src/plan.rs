//! Everything that the endpoint decides about one run of a test, as one word for a command line:
//!
//! ```text
//!   lost-response@UpdateItem:shop.py:38.1,seed=4,order=0x2-1-2-1-2
//! ```

use std::fmt;
use std::str::FromStr;

use crate::faults::{Fault, Faults};

const TURNS_MAX: usize = 100_000;

/// In which order overlapping requests are answered.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum Order {
    #[default]
    Arrival,
    /// One actor after the other.
    Serial,
    Seeded,
    /// The actor of each request.
    Recorded(Vec<String>),
}

/// The faults of a run, and the order of its requests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    pub(crate) faults: Faults,
    pub(crate) seed: u64,
    pub(crate) order: Order,
}

impl Plan {
    /// Answers requests as they arrive.
    pub fn new(faults: Faults, seed: u64) -> Self {
        Self { faults, seed, order: Order::Arrival }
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
            Order::Arrival => Ok(()),
            Order::Serial => write!(formatter, ",order=serial"),
            Order::Seeded => write!(formatter, ",order=seeded"),
            Order::Recorded(actors) => {
                let turn = |same: &[String]| match same {
                    [actor] => actor.clone(),
                    _ => format!("{}x{}", same[0], same.len()),
                };
                let turns: Vec<_> = actors.chunk_by(String::eq).map(turn).collect();
                write!(formatter, ",order={}", turns.join("-"))
            }
        }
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
                Some(("order", "seeded")) => plan.order = Order::Seeded,
                Some(("order", turns)) => plan.order = Order::Recorded(parse_turns(turns)?),
                _ => faults.push(part),
            }
        }
        Ok(Self { faults: faults.join(",").parse()?, ..plan })
    }
}

fn parse_turns(text: &str) -> Result<Vec<String>, String> {
    let mut actors = Vec::new();
    for turn in text.split('-') {
        let (actor, count) = turn.split_once('x').unwrap_or((turn, "1"));
        match count.parse() {
            Ok(count @ 1..) if is_actor(actor) && count <= TURNS_MAX - actors.len() => {
                actors.extend(std::iter::repeat_n(actor.to_string(), count));
            }
            _ => {
                return Err(format!(
                    "invalid order at `{turn}`: expected serial, seeded, or up to {TURNS_MAX} turns such as 0x2-1-2"
                ));
            }
        }
    }
    Ok(actors)
}
