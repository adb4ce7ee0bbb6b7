//! The streams of a table, as spans of its one change feed. They are stored in its description.
//!
//! ```text
//!   a shard of the feed   ├── disabled stream ──┤ in no stream ├── enabled stream ──▶
//! ```
//!
//! A stream ends in two steps. It is first marked as disabled, which stops its readers. Its end is cut after that, and therefore covers
//! all that they have received.
//!
//! The feed runs until the last disabled stream has expired. Below cluster version 5 a stream has no span, and ends with its feed.

use serde::{Deserialize, Serialize};
use stormglass_node::metadata::TableDefinition;

use super::{Cut, Description};

/// The disabled streams that a table keeps beside its latest one.
const EARLIER_MAX: usize = 8;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Stream {
    pub(crate) label: String,
    pub(crate) view: String,
    pub(crate) created_seconds: u64,
    pub(crate) is_enabled: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) span: Option<Span>,
}

/// The part of a feed that belongs to a stream.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Span {
    /// `None` in the command that creates the feed, which cannot know its id.
    pub(crate) feed: Option<u32>,
    /// The changes before the stream.
    start: Cut,
    /// The changes before the stream and in it; `None` until it has ended.
    end: Option<Cut>,
    disabled_seconds: Option<u64>,
}

fn label(milliseconds: u64) -> String {
    let time = jiff::Timestamp::from_millisecond(milliseconds as i64).unwrap_or_default();
    time.strftime("%Y-%m-%dT%H:%M:%S%.3f").to_string()
}

impl Stream {
    /// A restore, a truncation or an operator may replace the feed. An enabled stream then gets another ARN, so that no consumer resumes
    /// at a sequence number that now means another change.
    pub(super) fn follow(&mut self, feed: Option<u32>) {
        self.is_enabled = feed.is_some();
        match &mut self.span {
            Some(_) if feed.is_none() => self.span = None,
            Some(span) if span.feed.is_none() || span.feed == feed => span.feed = feed,
            _ => {
                self.span = None;
                // A label must look like a time, so it has room for only some of the bits.
                self.label = label(self.created_seconds * 1_000 + u64::from(feed.unwrap_or(0) & 0xff_ffff));
            }
        }
    }

    /// No record of a shard is before this position.
    pub(crate) fn start(&self, shard: u16) -> u64 {
        self.span.as_ref().map_or(0, |span| span.start.position(shard))
    }

    /// The position after the last record of a shard, once the stream has ended.
    pub(crate) fn end(&self, shard: u16) -> Option<u64> {
        Some(self.span.as_ref()?.end.as_ref()?.end(shard))
    }

    /// Whether a change of the feed belongs to it.
    pub(crate) fn has(&self, shard: u16, sequence: u64) -> bool {
        let has = |cut: &Cut| cut.has(shard, sequence);
        self.span.as_ref().is_none_or(|span| !has(&span.start) && span.end.as_ref().is_none_or(has))
    }

    /// Whether it is disabled, and its end is not known yet.
    pub(crate) fn is_ending(&self) -> bool {
        !self.is_enabled && self.span.as_ref().is_some_and(|span| span.end.is_none())
    }

    /// The first step of its end.
    pub(crate) fn disable(&mut self, feed: Option<u32>, now_seconds: u64) {
        self.is_enabled = false;
        let span = self.span.get_or_insert_default();
        span.feed = feed;
        span.disabled_seconds = Some(now_seconds);
    }

    /// The second step, if it has taken the first.
    pub(crate) fn finish(&mut self, end: &Cut) {
        if let Some(span) = self.span.as_mut().filter(|_| !self.is_enabled) {
            span.end.get_or_insert_with(|| end.clone());
        }
    }

    pub(crate) fn has_expired(&self, now_seconds: u64) -> bool {
        let disabled = self.span.as_ref().and_then(|span| span.disabled_seconds);
        disabled.is_some_and(|disabled| now_seconds.saturating_sub(disabled) > TableDefinition::RETENTION.as_secs())
    }

    /// Whether the table's current feed has its records.
    pub(crate) fn is_in(&self, feed: Option<u32>) -> bool {
        self.is_enabled || self.span.as_ref().is_some_and(|span| span.feed == feed)
    }
}

impl Description {
    pub(crate) fn enabled_stream(&self) -> Option<&Stream> {
        self.stream.as_ref().filter(|stream| stream.is_enabled)
    }

    pub(crate) fn streams(&self) -> impl Iterator<Item = &Stream> {
        self.earlier_streams.iter().chain(&self.stream)
    }

    pub(crate) fn needs_feed(&self) -> bool {
        self.streams().any(|stream| stream.is_enabled || stream.span.is_some())
    }

    /// Gives the new stream its label and its span. `previous` is the one that it has replaced as the latest.
    pub(crate) fn open_stream(&mut self, previous: Option<&Stream>, feed: Option<u32>, start: Cut, now_micros: u64) {
        let mut milliseconds = now_micros / 1_000;
        while self.earlier_streams.iter().chain(previous).any(|stream| stream.label == label(milliseconds)) {
            milliseconds += 1;
        }
        self.earlier_streams.extend(previous.cloned());
        self.earlier_streams.retain(|stream| stream.is_in(feed));
        self.earlier_streams.iter_mut().for_each(|stream| stream.finish(&start));
        self.earlier_streams.drain(..self.earlier_streams.len().saturating_sub(EARLIER_MAX));
        if let Some(stream) = &mut self.stream {
            stream.label = label(milliseconds);
            stream.created_seconds = milliseconds / 1_000;
            stream.span = Some(Span { feed, start, ..Span::default() });
        }
    }

    pub(crate) fn forget_expired_streams(&mut self, now_seconds: u64) {
        self.earlier_streams.retain(|stream| !stream.has_expired(now_seconds));
        self.stream.take_if(|stream| stream.has_expired(now_seconds));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RELEASED: &str = r#"{"label":"","view":"KEYS_ONLY","created_seconds":60,"is_enabled":true}"#;

    fn released() -> Stream {
        serde_json::from_str(RELEASED).unwrap()
    }

    #[test]
    fn a_stream_of_cluster_version_4_keeps_its_format_and_its_label() {
        let mut stream = released();
        assert_eq!(serde_json::to_string(&stream).unwrap(), RELEASED);
        stream.follow(Some(0x0100_0007));
        assert_eq!(stream.label, "1970-01-01T00:01:00.007");
    }

    #[test]
    fn the_feed_is_needed_until_a_day_after_the_last_stream_was_disabled() {
        let mut description = Description::default();
        for round in 0..20 {
            let previous = description.stream.replace(released());
            description.open_stream(previous.as_ref(), Some(7), Cut::at(vec![round]), round / 2 * 1_000_000);
            assert!(previous.is_none_or(|previous| previous.label < description.stream.as_ref().unwrap().label));
            let stream = description.stream.as_mut().unwrap();
            stream.disable(Some(7), round);
            assert!(stream.is_ending());
            stream.finish(&Cut::at(vec![round + 1]));
        }
        assert_eq!(description.streams().count(), EARLIER_MAX + 1);
        description.forget_expired_streams(86_419);
        assert_eq!(
            description.streams().map(|stream| (stream.start(0), stream.end(0))).collect::<Vec<_>>(),
            [(19, Some(20))]
        );
        assert!(description.needs_feed());
        description.forget_expired_streams(86_420);
        assert!(!description.needs_feed());
    }
}
