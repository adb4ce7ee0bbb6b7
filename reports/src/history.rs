//! An HTML page for a linearizability check: each violation with a minimal set of calls and a diagram.
//!
//! ```text
//!   process 1   ├─● write 5 ─┤                       bars    calls, from invocation to completion, in event order
//!   process 2         ├─● write 7 ─┤                 ●       linearization points of the longest linearizable prefix
//!   process 3                          ├ read 5 ┤   red     the first call that cannot be linearized; darker: the minimal set
//! ```
//!
//! The page is one self-contained file without scripts. All text from the history is escaped.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use serde::Serialize;

/// Pixels from one event to the next.
const STEP: f64 = 46.0;
const ROW: f64 = 40.0;
const LEFT: f64 = 110.0;
const TOP: f64 = 16.0;

/// The result of checking a history for linearizability.
#[derive(Debug, Clone, Serialize)]
pub struct HistoryFacts {
    /// Its file.
    pub file: String,
    /// The model that the history was checked against.
    pub model: String,
    /// Keys checked.
    pub keys: u64,
    /// Calls checked.
    pub calls: u64,
    /// Keys that are not linearizable.
    pub failed_keys: u64,
    /// Keys without a verdict, each with the reason.
    pub undecided: Vec<UndecidedFacts>,
    /// Details of the first keys that failed.
    pub violations: Vec<ViolationFacts>,
    /// Bytes read.
    pub bytes: u64,
    /// Time that reading took.
    pub read_seconds: f64,
    /// Time that the check took.
    pub check_seconds: f64,
}

/// A key without a verdict.
#[derive(Debug, Clone, Serialize)]
pub struct UndecidedFacts {
    /// The key.
    pub key: String,
    /// Its calls.
    pub calls: u64,
    /// Why the check was inconclusive.
    pub reason: String,
}

/// A linearizability violation on one key.
#[derive(Debug, Clone, Serialize)]
pub struct ViolationFacts {
    /// The key.
    pub key: String,
    /// What is wrong.
    pub sentence: String,
    /// Acknowledged calls in the longest linearizable prefix.
    pub prefix_calls: u64,
    /// Acknowledged calls of the key.
    pub completed_calls: u64,
    /// The possible states of the object after that prefix.
    pub states: Vec<String>,
    /// Whether `states` is truncated.
    pub more_states: bool,
    /// The smallest set of calls found that shows the violation.
    pub needed: Vec<BarFacts>,
    /// The calls in the diagram.
    pub bars: Vec<BarFacts>,
}

/// One call.
#[derive(Debug, Clone, Serialize)]
pub struct BarFacts {
    /// The process that called.
    pub process: i64,
    /// The operation and its result.
    pub label: String,
    /// Lines and times.
    pub place: String,
    /// Index of its invocation among all events.
    pub from: u32,
    /// Index of its completion; `None` if the outcome is unknown.
    pub until: Option<u32>,
    /// Its linearization point, on the scale of event indexes.
    pub point: Option<f64>,
    /// Whether it is in the minimal set.
    pub is_needed: bool,
    /// Whether it is the call that cannot be linearized.
    pub is_culprit: bool,
}

/// Optional annotations for the page. Start from `Remarks::default()`.
#[derive(Debug, Clone, Default, Serialize)]
#[non_exhaustive]
pub struct Remarks {
    /// The verdict: `linearizable`, `not linearizable`, `undecided` or `nothing judged`. If empty, it is derived from the results.
    pub verdict: String,
    /// Caveats and assumptions of the verdict, as sentences.
    pub notes: Vec<String>,
    /// The names of clients, by the negative numbers that stand for them.
    pub clients: BTreeMap<i64, String>,
}

impl Remarks {
    /// `process 3`, or the name of a client.
    pub fn process(&self, number: i64) -> String {
        self.clients.get(&number).cloned().unwrap_or_else(|| format!("process {number}"))
    }
}

const STYLE: &str = "\
:root{color-scheme:light dark;--ink:#1c2430;--faint:#68727f;--line:#d5dae1;--bar:#dfe7f1;--needed:#a9c7ee;--wrong:#d23c3c;\
--point:#1f6f43;--page:#fff}\
@media(prefers-color-scheme:dark){:root{--ink:#e6e9ee;--faint:#98a2b0;--line:#38414e;--bar:#2b3543;--needed:#31557f;\
--wrong:#ee6a6a;--point:#6fd39b;--page:#151a21}}\
body{font:15px/1.5 system-ui,sans-serif;color:var(--ink);background:var(--page);max-width:72rem;margin:2rem auto;padding:0 1rem}\
h1{font-size:1.4rem}h2{font-size:1.1rem;margin-top:2.5rem}p.faint,figcaption{color:var(--faint)}\
figure{margin:1rem 0;overflow-x:auto;border:1px solid var(--line);border-radius:6px}figcaption{padding:.5rem 1rem}\
table{border-collapse:collapse}td,th{text-align:left;padding:.2rem 1rem .2rem 0;vertical-align:top}\
tr.wrong td{color:var(--wrong);font-weight:600}\
svg text{font:12px system-ui,sans-serif;fill:var(--ink)}svg .row{stroke:var(--line)}svg .name{fill:var(--faint)}\
svg .bar{fill:var(--bar);stroke:var(--faint)}svg .needed{fill:var(--needed)}svg .wrong{stroke:var(--wrong);stroke-width:2.5}\
svg .open{stroke-dasharray:4 3}svg .point{fill:var(--point)}svg .misfit{stroke:var(--wrong);stroke-width:2.5}";

/// Renders the result of a linearizability check as an HTML page.
pub fn history_page(facts: &HistoryFacts) -> String {
    history_page_with(facts, &Remarks::default())
}

/// Like [`history_page`], with annotations.
pub fn history_page_with(facts: &HistoryFacts, remarks: &Remarks) -> String {
    let mut page = String::new();
    let HistoryFacts { file, model, keys, calls, failed_keys, violations, undecided, .. } = facts;
    let verdict = match (failed_keys, undecided.is_empty()) {
        _ if !remarks.verdict.is_empty() => remarks.verdict.as_str(),
        (0, true) => "linearizable",
        (0, false) => "undecided",
        _ => "not linearizable",
    };
    let title = format!("{}: {verdict}", escaped(file));
    put(&mut page, &format!("<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><title>{title}</title>"));
    put(&mut page, "<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">");
    put(&mut page, &format!("<style>{STYLE}</style><h1>{title}</h1>"));
    let counted = format!("{calls} calls on {keys} keys, each checked as a {}", escaped(model));
    put(&mut page, &format!("<p class=\"faint\">{counted}; {failed_keys} of them are not linearizable.</p>"));
    for note in &remarks.notes {
        put(&mut page, &format!("<p>{}.</p>", escaped(note)));
    }
    for undecided in undecided {
        let (key, reason) = (escaped(&undecided.key), escaped(&undecided.reason));
        put(&mut page, &format!("<p>{key} ({} calls) is undecided: {reason}.</p>", undecided.calls));
    }
    for violation in violations {
        section(&mut page, violation, remarks);
    }
    page
}

fn put(page: &mut String, text: &str) {
    page.push_str(text);
    page.push('\n');
}

fn section(page: &mut String, violation: &ViolationFacts, remarks: &Remarks) {
    let ViolationFacts { key, sentence, prefix_calls, completed_calls, states, more_states, needed, bars } = violation;
    put(page, &format!("<h2>{}</h2><p>{}.</p>", escaped(key), escaped(sentence)));
    put(page, &format!("<p>Longest linearizable prefix: {prefix_calls} of {completed_calls} acknowledged calls.</p>"));
    if !states.is_empty() {
        let states: Vec<String> = states.iter().map(|state| format!("<li>{}</li>", escaped(state))).collect();
        let more = if *more_states { "<li>and others</li>" } else { "" };
        put(page, &format!("<p>Possible states before that:</p><ul>{}{more}</ul>", states.concat()));
    }
    put(page, "<p>Smallest counterexample found:</p><table><tr><th>client<th>call<th>where</tr>");
    for call in needed {
        let class = if call.is_culprit { " class=\"wrong\"" } else { "" };
        let (label, place) = (escaped(&call.label), escaped(&call.place));
        put(page, &format!("<tr{class}><td>{}<td>{label}<td>{place}</tr>", escaped(&remarks.process(call.process))));
    }
    put(page, "</table><figure>");
    put(page, &picture(bars, remarks));
    put(
        page,
        "<figcaption>Calls from invocation to completion, in event order; time is not to scale. Green point: the \
         linearization point within the linearizable prefix. Red: the call that cannot be linearized. Darker: part \
         of the counterexample. Dashed: unknown outcome.</figcaption></figure>",
    );
}

/// The x axis: the events of the drawn calls, evenly spaced.
struct Axis {
    places: Vec<u32>,
}

impl Axis {
    fn of(bars: &[BarFacts]) -> Self {
        let mut places: Vec<u32> = bars.iter().flat_map(|bar| [Some(bar.from), bar.until]).flatten().collect();
        places.sort_unstable();
        places.dedup();
        Self { places }
    }

    fn at(&self, place: u32) -> f64 {
        LEFT + STEP * self.places.partition_point(|&other| other < place) as f64
    }

    fn end(&self) -> f64 {
        LEFT + STEP * self.places.len() as f64
    }

    /// Which gap between two events a moment falls into.
    fn gap(&self, moment: f64) -> usize {
        self.places.partition_point(|&place| f64::from(place) <= moment)
    }
}

fn picture(bars: &[BarFacts], remarks: &Remarks) -> String {
    let axis = Axis::of(bars);
    let mut processes: Vec<i64> = bars.iter().map(|bar| bar.process).collect();
    processes.sort_unstable();
    processes.dedup();
    let (width, height) = (axis.end() + STEP, TOP + ROW * processes.len() as f64 + 8.0);
    let mut svg = format!("<svg width=\"{width:.0}\" height=\"{height:.0}\" role=\"img\">");
    for (row, process) in processes.iter().enumerate() {
        let y = TOP + ROW * row as f64;
        let middle = y + 14.0;
        let name = escaped(&remarks.process(*process));
        let _ = write!(svg, "<text class=\"name\" x=\"8\" y=\"{:.0}\">{name}</text>", middle + 4.0);
        let _ = write!(
            svg,
            "<line class=\"row\" x1=\"{LEFT:.0}\" x2=\"{width:.0}\" y1=\"{middle:.0}\" y2=\"{middle:.0}\"/>"
        );
    }
    // Calls that take effect between the same two events share the gap.
    let mut moments: Vec<f64> = bars.iter().filter_map(|bar| bar.point).collect();
    moments.sort_by(f64::total_cmp);
    for bar in bars {
        let row = processes.partition_point(|&process| process < bar.process);
        let y = TOP + ROW * row as f64;
        draw(&mut svg, &axis, bar, y, &escaped(&remarks.process(bar.process)));
        if let Some(moment) = bar.point {
            let gap = axis.gap(moment);
            let sharing: Vec<f64> = moments.iter().copied().filter(|&other| axis.gap(other) == gap).collect();
            let rank = sharing.iter().filter(|&&other| other < moment).count() as f64;
            let x = LEFT + STEP * (gap as f64 - 1.0 + (rank + 1.0) / (sharing.len() as f64 + 1.0));
            let _ = write!(svg, "<circle class=\"point\" cx=\"{x:.1}\" cy=\"{:.0}\" r=\"4\"/>", y + 28.0);
        }
    }
    svg + "</svg>"
}

fn draw(svg: &mut String, axis: &Axis, bar: &BarFacts, y: f64, name: &str) {
    let from = axis.at(bar.from);
    let width = (bar.until.map_or(axis.end(), |until| axis.at(until)) - from).max(6.0);
    let mut class = "bar".to_string();
    for (applies, name) in [(bar.is_needed, " needed"), (bar.is_culprit, " wrong"), (bar.until.is_none(), " open")] {
        class += if applies { name } else { "" };
    }
    let (label, place) = (escaped(&bar.label), escaped(&bar.place));
    let _ = write!(svg, "<g><title>{name}: {label} ({place})</title>");
    let _ = write!(
        svg,
        "<rect class=\"{class}\" x=\"{from:.0}\" y=\"{y:.0}\" width=\"{width:.0}\" height=\"28\" rx=\"3\"/>"
    );
    let _ = write!(
        svg,
        "<svg x=\"{from:.0}\" y=\"{y:.0}\" width=\"{width:.0}\" height=\"28\"><text x=\"5\" y=\"18\">{label}</text></svg>"
    );
    if bar.is_culprit {
        let (x, middle) = (from + width + 10.0, y + 14.0);
        for side in [-1.0, 1.0] {
            let (top, bottom) = (middle - 5.0 * side, middle + 5.0 * side);
            let _ = write!(
                svg,
                "<line class=\"misfit\" x1=\"{:.0}\" y1=\"{top:.0}\" x2=\"{:.0}\" y2=\"{bottom:.0}\"/>",
                x - 5.0,
                x + 5.0
            );
        }
    }
    svg.push_str("</g>");
}

/// Escapes text for HTML.
fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '\'' => escaped.push_str("&#39;"),
            // Control characters have no meaning on a page, and some are not allowed on it.
            '\0'..='\x1f' | '\x7f'..='\u{9f}' => escaped.push('\u{fffd}'),
            other => escaped.push(other),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bar(process: i64, label: &str, from: u32, until: Option<u32>) -> BarFacts {
        let place = "line 3".to_string();
        let (is_needed, is_culprit) = (true, until == Some(9));
        BarFacts { process, label: label.to_string(), place, from, until, point: Some(2.5), is_needed, is_culprit }
    }

    #[test]
    fn whatever_a_history_says_is_text_on_the_page() {
        let evil = "</svg><script>alert('x')</script>&\u{1}";
        let bars = vec![bar(1, evil, 2, Some(4)), bar(2, "read 5", 5, Some(9)), bar(3, "write 7", 1, None)];
        let violation = ViolationFacts {
            key: evil.to_string(),
            sentence: evil.to_string(),
            prefix_calls: 1,
            completed_calls: 2,
            states: vec![evil.to_string()],
            more_states: true,
            needed: bars.clone(),
            bars,
        };
        let facts = HistoryFacts {
            file: evil.to_string(),
            model: "register".to_string(),
            keys: 1,
            calls: 3,
            failed_keys: 1,
            undecided: vec![UndecidedFacts { key: evil.to_string(), calls: 1, reason: evil.to_string() }],
            violations: vec![violation],
            bytes: 1,
            read_seconds: 0.0,
            check_seconds: 0.0,
        };
        let clients = BTreeMap::from([(3, evil.to_string())]);
        let page = history_page_with(&facts, &Remarks { notes: vec![evil.to_string()], clients, ..Remarks::default() });
        assert!(!page.contains("<script") && !page.contains('\u{1}') && page.contains("&lt;script&gt;"), "{page}");
        assert_eq!(page.matches("<svg").count(), page.matches("</svg>").count());
        assert_eq!(page.matches("class=\"misfit\"").count(), 2, "the misfit is crossed out");
        assert_eq!(page.matches(" open\"").count(), 1, "an unknown call is drawn open");
    }
}
