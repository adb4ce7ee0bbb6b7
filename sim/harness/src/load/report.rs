//! Describes a run's load: the curves of its page, and which resource was saturated by what.
//! It checks nothing.

use std::ops::Range;

use reports::load::{LoadFacts, LoadPoint};
use stormglass_runtime::Meters;

use super::record::{SATURATED, Span, Utilisation};
use super::{Ending, LoadRecord};
use crate::yaml::time_text;

const POINTS_MAX: usize = 120;
const SAMPLES_PER_POINT_MIN: usize = 3;

impl LoadRecord {
    /// The busiest resource of a period, and what its node sends.
    pub(super) fn describe(&self, during: &Range<u64>) -> String {
        let Some((span, Utilisation { node, resource, share })) =
            self.span(during).and_then(|span| Some((span, span.busiest().filter(|used| used.share > 0.0)?)))
        else {
            return "no limited resource is in use".to_string();
        };
        let before = &span.first.nodes[&node].bytes_sent;
        let mut sent: Vec<_> = span.last.nodes[&node]
            .bytes_sent
            .iter()
            .map(|(name, bytes)| (bytes - before.get(name).unwrap_or(&0), name))
            .filter(|(bytes, _)| *bytes > 0)
            .collect();
        sent.sort_unstable();
        let total: u64 = sent.iter().map(|(bytes, _)| bytes).sum();
        let most: Vec<_> =
            sent.iter().rev().take(3).map(|(bytes, name)| format!("{name} {}%", bytes * 100 / total)).collect();
        let state = if share >= SATURATED { "saturated" } else { "the busiest resource" };
        let messages = if most.is_empty() {
            String::new()
        } else {
            format!(", and its node sends, by bytes: {}", most.join(", "))
        };
        format!("the {} of {node} is {state} ({:.0}% busy){messages}", Meters::RESOURCES[resource], share * 100.0)
    }

    /// A backlog drains only with capacity to spare.
    pub(super) fn check_room(&self, during: &Range<u64>) -> Result<(), String> {
        match self.span(during).and_then(Span::busiest) {
            Some(used) if used.share >= SATURATED => {
                Err(format!("the twin has no room to spare: {}", self.describe(during)))
            }
            _ => Ok(()),
        }
    }

    /// What a page shows.
    pub fn facts(&self) -> LoadFacts {
        let step = self.samples.len().div_ceil(POINTS_MAX).max(SAMPLES_PER_POINT_MIN);
        let mut facts = LoadFacts::default();
        let mut saturated: Vec<Range<u64>> = Vec::new();
        for samples in self.samples.windows(step + 1).step_by(step) {
            let span = Span { first: &samples[0], last: &samples[step] };
            let during = span.first.at_micros..span.last.at_micros;
            let rate = |count: usize| count as f64 * 1e6 / (during.end - during.start) as f64;
            let ended = |ending| {
                self.attempts
                    .iter()
                    .filter(|attempt| attempt.ending == ending && during.contains(&attempt.during.end))
                    .count()
            };
            let mut point = LoadPoint {
                seconds: during.end as f64 / 1e6,
                requests: [
                    self.begun(&during).count(),
                    ended(Ending::Served),
                    ended(Ending::Refused),
                    ended(Ending::Unknown),
                ]
                .map(rate),
                ..LoadPoint::default()
            };
            for Utilisation { node, resource, share } in span.utilisations() {
                point.busy_percent[resource] = point.busy_percent[resource].max(100.0 * share);
                let longest =
                    samples[1..].iter().map(|sample| sample.nodes[&node].queue_micros[resource]).max().unwrap_or(0);
                point.queue_millis[resource] = point.queue_millis[resource].max(longest as f64 / 1e3);
                if share >= SATURATED {
                    match saturated.last_mut() {
                        Some(last) if last.end >= during.start => last.end = during.end,
                        _ => saturated.push(during.clone()),
                    }
                }
            }
            facts.points.push(point);
        }
        let longest = saturated.into_iter().max_by_key(|period| period.end - period.start);
        let during = longest.unwrap_or(0..self.samples.last().map_or(0, |last| last.at_micros));
        facts.summary =
            format!("From {} to {}, {}.", time_text(during.start), time_text(during.end), self.describe(&during));
        for (node, meters) in self.samples.last().iter().flat_map(|last| &last.nodes) {
            let heap = self.samples.iter().map(|sample| sample.nodes[node].heap_bytes).max().unwrap_or(0);
            let totals = [
                meters.messages,
                meters.bytes_sent.values().sum(),
                meters.frames_dropped,
                meters.bytes_written,
                meters.bytes_read,
                meters.syncs,
                meters.polls,
                heap,
            ];
            facts.meters.push((node.to_string(), totals));
        }
        facts
    }
}
