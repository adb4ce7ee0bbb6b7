//! A message log for diagrams: sender, receiver and kind of each message, and when it arrived or why it was lost.
//!
//! ```text
//!   send     n1 ─▶ n2, hash     a new message is in flight
//!   deliver  n2 ◀─ n1, hash     the oldest matching message arrived; a duplicate gets its own entry
//!   drop     n1 ─▶ n2, hash     the message was lost
//! ```
//!
//! The log only observes trace events and does not affect the run. It keeps node-to-node messages only, since client messages
//! appear as operations. Off by default.

use std::collections::{BTreeMap, VecDeque};

use super::trace::WHO_CLIENT;

/// A message between two nodes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SeenMessage {
    /// The sender's number.
    pub from: u16,
    /// The receiver's number.
    pub to: u16,
    /// The message kind, for display.
    pub what: &'static str,
    /// When it was sent, in microseconds since the run began.
    pub sent_micros: u64,
    /// When it arrived or was lost; `None` while it is under way.
    pub ended_micros: Option<u64>,
    /// Why it was lost.
    pub lost: Option<&'static str>,
}

/// The logged messages of a run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MessageLog {
    /// Messages in send order, up to the requested limit.
    pub messages: Vec<SeenMessage>,
    /// The number of messages sent, including those over the limit.
    pub total: u64,
    most: usize,
    /// The name of the frame that is being sent.
    naming: &'static str,
    under_way: BTreeMap<(u64, u64, u64), VecDeque<usize>>,
    /// The latest message per sender, receiver and hash, for duplicates.
    last: BTreeMap<(u64, u64, u64), usize>,
}

impl MessageLog {
    /// Starts logging up to `most` messages.
    pub(super) fn keep(&mut self, most: usize) {
        self.most = most;
    }

    #[inline]
    pub(super) fn is_on(&self) -> bool {
        self.most > 0
    }

    /// Records the kind of the frame that is about to be sent.
    pub(super) fn name(&mut self, name: &'static str) {
        self.naming = name;
    }

    /// Processes a trace event.
    pub(super) fn hear(&mut self, micros: u64, kind: &str, who: u64, words: &[u64]) {
        let (Some(&other), Some(&hash)) = (words.first(), words.get(1)) else { return };
        if (who | other) & WHO_CLIENT != 0 || who == other {
            return;
        }
        match kind {
            "send" => self.sent((who, other, hash), micros),
            "deliver" => self.arrived((other, who, hash), micros),
            "drop" => self.was_lost((who, other, hash), micros, words.get(2).copied().unwrap_or(0)),
            _ => {}
        }
    }

    fn sent(&mut self, way: (u64, u64, u64), micros: u64) {
        self.total += 1;
        if self.messages.len() < self.most {
            let place = self.messages.len();
            let (from, to) = (way.0 as u16, way.1 as u16);
            let what = self.naming;
            self.messages.push(SeenMessage { from, to, what, sent_micros: micros, ended_micros: None, lost: None });
            self.under_way.entry(way).or_default().push_back(place);
            self.last.insert(way, place);
        }
    }

    fn arrived(&mut self, way: (u64, u64, u64), micros: u64) {
        let place = self.under_way.get_mut(&way).and_then(VecDeque::pop_front);
        match (place, self.last.get(&way)) {
            (Some(place), _) => self.messages[place].ended_micros = Some(micros),
            (None, Some(&last)) if self.messages.len() < self.most => {
                let copy = SeenMessage { ended_micros: Some(micros), lost: None, ..self.messages[last].clone() };
                self.messages.push(copy);
            }
            _ => {}
        }
    }

    fn was_lost(&mut self, way: (u64, u64, u64), micros: u64, reason: u64) {
        let Some(waiting) = self.under_way.get_mut(&way) else { return };
        // A drop at send time refers to the newest message, a drop in flight to the oldest.
        let at_once = waiting.back().is_some_and(|place| self.messages[*place].sent_micros == micros);
        let place = if at_once { waiting.pop_back() } else { waiting.pop_front() };
        if let Some(place) = place {
            let message = &mut self.messages[place];
            message.ended_micros = Some(micros);
            message.lost = Some(match reason {
                super::network::DROP_LOSS => "lost by the link",
                super::network::DROP_PARTITION => "dropped by a partition",
                super::network::DROP_DOWN => "the receiver was down",
                super::network::DROP_RULE => "dropped by a fault rule",
                super::network::DROP_CORRUPT => "corrupted in transit and rejected",
                _ => "the sender or receiver crashed",
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(most: usize) -> MessageLog {
        let mut log = MessageLog::default();
        log.keep(most);
        log
    }

    #[test]
    fn a_message_arrives_is_lost_or_is_still_under_way() {
        let mut log = log(10);
        log.hear(1, "send", 1, &[2, 7, 100]);
        log.hear(2, "send", 1, &[3, 8, 100]);
        log.hear(3, "send", 2, &[1, 9, 100]);
        log.hear(2, "drop", 1, &[3, 8, super::super::network::DROP_PARTITION]);
        log.hear(5, "deliver", 2, &[1, 7]);
        let seen: Vec<_> = log.messages.iter().map(|seen| (seen.sent_micros, seen.ended_micros, seen.lost)).collect();
        assert_eq!(seen, [(1, Some(5), None), (2, Some(2), Some("dropped by a partition")), (3, None, None)]);
    }

    #[test]
    fn a_duplicate_arrives_as_a_message_of_its_own() {
        let mut log = log(10);
        log.hear(1, "send", 1, &[2, 7, 100]);
        log.hear(4, "deliver", 2, &[1, 7]);
        log.hear(9, "deliver", 2, &[1, 7]);
        assert_eq!(log.messages.iter().map(|seen| seen.ended_micros).collect::<Vec<_>>(), [Some(4), Some(9)]);
        assert_eq!(log.total, 1);
    }

    #[test]
    fn clients_are_left_out_and_no_more_is_kept_than_asked_for() {
        let mut log = log(1);
        log.hear(1, "send", WHO_CLIENT | 4, &[2, 7, 100]);
        log.hear(1, "send", 1, &[2, 7, 100]);
        log.hear(2, "send", 1, &[2, 8, 100]);
        log.hear(3, "deliver", 2, &[1, 8]);
        assert_eq!((log.messages.len(), log.total), (1, 2));
        assert_eq!(log.messages[0].ended_micros, None);
    }
}
