//! The demo's background load: five QUORUM reads and writes per second through each node, with a timeline strip of the results.
//!
//! ```text
//!            half a minute ago                                     now
//!   n1 reads  o o o o o o o x x x x x x x o o o o o o o o o o o o o       o  all succeeded
//!   n1 writes o o o o o o o x x x x x x x o o o o o o o o o o o o o       x  a request in flight at this time failed
//! ```
//!
//! Each node has one reader and one writer, each with one request in flight, so an unresponsive node gets fewer requests.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_node::coordinator::Level;
use stormglass_node::world::NodeId;
use tokio::time::{MissedTickBehavior, interval};

use super::Demo;
use super::requests::{Asked, Outcome, ask, connect};

/// The interval between one client's requests.
const PERIOD: Duration = Duration::from_millis(200);

/// How many keys there are.
const KEYS: u64 = 16;

/// The duration of one slot of a strip, and the number of slots.
const PLACE: Duration = Duration::from_millis(500);

const PLACES: usize = 60;

/// Results of one kind of request, one character per slot, newest last.
#[derive(Debug, Default)]
struct Strip {
    letters: VecDeque<char>,
    /// The number of the last slot.
    last: u64,
}

impl Strip {
    /// Advances to the current slot and returns its number.
    fn advance(&mut self, now: Duration) -> u64 {
        let place = (now.as_millis() / PLACE.as_millis()) as u64;
        for _ in 0..place.saturating_sub(self.last).min(PLACES as u64) {
            self.letters.push_back('.');
        }
        self.last = self.last.max(place);
        while self.letters.len() > PLACES {
            self.letters.pop_front();
        }
        place
    }

    fn note(&mut self, is_ok: bool, began: Duration, now: Duration) {
        let first = (began.as_millis() / PLACE.as_millis()) as u64;
        let last = self.advance(now);
        // A failed request marks every slot in which it was in flight.
        let places = if is_ok { 1 } else { last.saturating_sub(first) as usize + 1 };
        for letter in self.letters.iter_mut().rev().take(places) {
            *letter = if is_ok && *letter != 'x' { 'o' } else { 'x' };
        }
    }

    fn text(&mut self, now: Duration) -> String {
        self.advance(now);
        self.letters.iter().collect()
    }
}

/// The strips of all nodes: reads, writes.
#[derive(Debug, Default)]
pub(super) struct Strips(BTreeMap<(NodeId, bool), Strip>);

impl Strips {
    /// The strip of a node's reads or writes.
    pub(super) fn text(&mut self, node: NodeId, is_write: bool, now: Duration) -> String {
        self.0.entry((node, is_write)).or_default().text(now)
    }
}

/// Reads and writes through one node for as long as the demo runs.
pub(super) fn start(demo: &Arc<Demo>, node: NodeId) {
    for is_write in [false, true] {
        tokio::spawn(run(demo.clone(), node, is_write));
    }
}

async fn run(demo: Arc<Demo>, node: NodeId, is_write: bool) {
    let mut client = None;
    let mut turn = u64::from(node.0);
    let mut ticks = interval(PERIOD);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        turn += 1;
        let began = demo.cluster.age();
        if client.is_none()
            && let Ok(seen) = demo.cluster.seen(node)
        {
            client = connect(&seen.address).await.ok();
        }
        let key = format!("load:{}", turn % KEYS);
        let value = is_write.then(|| Bytes::from(format!("write {turn} through {node}")));
        let is_ok = match &client {
            Some(connected) => {
                let asked = Asked { node, key: key.into(), value, level: Level::Quorum };
                let outcome = ask(connected, &demo.ledger, &asked).await.outcome;
                // The connection may be broken, so reconnect.
                if outcome != Outcome::Done {
                    client = None;
                }
                outcome == Outcome::Done
            }
            None => false,
        };
        let mut strips = demo.strips.lock();
        strips.0.entry((node, is_write)).or_default().note(is_ok, began, demo.cluster.age());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(milliseconds: u64) -> Duration {
        Duration::from_millis(milliseconds)
    }

    #[test]
    fn a_strip_shows_when_requests_were_answered() {
        let mut strip = Strip::default();
        strip.note(true, at(500), at(510));
        strip.note(true, at(1_900), at(2_100));
        assert_eq!(strip.text(at(3_000)), "o..o..");
        strip.note(false, at(1_900), at(3_100));
        strip.note(true, at(3_200), at(3_210));
        assert_eq!(strip.text(at(3_300)), "o.xxxx", "a timeout marks the whole time that the request waited");
    }

    #[test]
    fn a_strip_forgets_what_is_older_than_half_a_minute() {
        let mut strip = Strip::default();
        strip.note(true, at(500), at(510));
        assert_eq!(strip.text(at(30_000)).len(), PLACES);
        assert!(!strip.text(at(31_000)).contains('o'));
        assert!(!strip.text(at(3_600_000)).contains('o'));
    }
}
