//! A report that answers for one workload: a recommendation, how to apply it, and the evidence.
//!
//! ```text
//!   Advice ─┬─▶ text    80 columns, without charts
//!           ╰─▶ page    one HTML file
//! ```
//!
//! The caller words everything. All of it is treated as text, because names come from the user's files. A page shows
//! what stands between backticks as code.

use maud::{Markup, html};

use crate::error::ReportError;
use crate::page::{figure, page, section, table};
use crate::svg::{Chart, lines_chart};
use crate::tables::{COLUMNS, Column, Rows, fold, labelled, plain};

/// The most lines that a plot shows.
pub const LINES_MAX: usize = 4;

/// Whether the targets can be met.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Finding {
    Meets,
    Undecided,
    Misses,
}

#[derive(Debug, Clone)]
pub struct Advice {
    pub title: String,
    pub finding: Finding,
    /// One or two sentences.
    pub recommendation: String,
    /// Commands or configuration, each after a sentence that says where it goes.
    pub steps: Vec<(String, String)>,
    pub sections: Vec<Section>,
    /// The command that reproduces it.
    pub command: String,
}

/// Shown in the order of the fields.
#[derive(Debug, Clone, Default)]
pub struct Section {
    pub heading: &'static str,
    pub paragraphs: Vec<String>,
    pub facts: Vec<(&'static str, String)>,
    pub plots: Vec<Plot>,
    /// The headings of its table. One that starts with `#` has numbers.
    pub columns: Vec<&'static str>,
    pub rows: Vec<Vec<String>>,
    pub notes: Vec<String>,
    /// Whether the terminal omits it.
    pub is_detail: bool,
}

#[derive(Debug, Clone)]
pub struct Plot {
    pub title: String,
    pub axes: (&'static str, &'static str),
    pub lines: Vec<(String, Vec<(f64, f64)>)>,
}

/// A duration with three significant digits and its unit.
pub fn duration(micros: u64) -> String {
    crate::numbers::duration(micros)
}

/// A size with three significant digits and a decimal unit.
pub fn bytes(bytes: f64) -> String {
    crate::numbers::bytes(bytes)
}

impl Finding {
    fn word(self) -> &'static str {
        match self {
            Self::Meets => "MEETS THE TARGETS",
            Self::Undecided => "UNDECIDED",
            Self::Misses => "MISSES THE TARGETS",
        }
    }

    fn class(self) -> &'static str {
        match self {
            Self::Meets => "verdict holds",
            Self::Undecided => "verdict undecided",
            Self::Misses => "verdict fails",
        }
    }
}

impl Advice {
    /// For a terminal. Only commands can exceed its width, so that they can be copied.
    pub fn text(&self) -> String {
        let mut lines = fold(&plain(&self.recommendation), COLUMNS);
        for (place, code) in &self.steps {
            lines.push(String::new());
            lines.extend(fold(&plain(place), COLUMNS));
            lines.extend(code.lines().map(|line| format!("  {}", plain(line))));
        }
        for part in self.sections.iter().filter(|part| !part.is_detail) {
            lines.extend([String::new(), part.heading.to_string()]);
            lines.extend(part.paragraphs.iter().flat_map(|text| labelled("", 2, &plain(text))));
            lines.extend(part.facts.iter().flat_map(|(name, text)| labelled(&format!("  {name}"), 14, &plain(text))));
            lines.extend(part.table().terminal());
            lines.extend(part.notes.iter().flat_map(|text| labelled("  -", 4, &plain(text))));
        }
        lines.join("\n") + "\n"
    }

    /// A standalone HTML page.
    pub fn page(&self) -> Result<String, ReportError> {
        let sections = self.sections.iter().map(Section::markup).collect::<Result<Vec<_>, _>>()?;
        let body = html! {
            h1 { (plain(&self.title)) }
            p { span class=(self.finding.class()) { (self.finding.word()) } }
            p style="font-size:18px" { (prose(&self.recommendation)) }
            @for (place, code) in &self.steps { p { (prose(place)) } pre { (code) } }
            @for part in sections { (part) }
            (section("Reproduce", true, &html! { pre { (plain(&self.command)) } }))
        };
        Ok(page(&self.title, &body, None))
    }
}

/// A backtick without a partner stays text.
fn prose(text: &str) -> Markup {
    let text = plain(text);
    let parts: Vec<&str> = text.split('`').collect();
    html! {
        @for (place, part) in parts.iter().enumerate() {
            @if place.is_multiple_of(2) { (part) }
            @else if place + 1 < parts.len() { code style="font-size:.9em" { (part) } }
            @else { "`" (part) }
        }
    }
}

impl Section {
    fn table(&self) -> Rows {
        let column = |name: &&'static str| name.strip_prefix('#').map_or(Column::Words(name), Column::Number);
        let mut rows = Rows::new(self.columns.iter().map(column).collect());
        self.rows.iter().for_each(|row| rows.push(row.clone()));
        rows
    }

    fn markup(&self) -> Result<Markup, ReportError> {
        let plots = self.plots.iter().map(Plot::markup).collect::<Result<Vec<_>, _>>()?;
        let body = html! {
            @for text in &self.paragraphs { p { (prose(text)) } }
            @if !self.facts.is_empty() {
                dl.facts { @for (name, text) in &self.facts { dt { (name) } dd { (plain(text)) } } }
            }
            @for plot in plots { (plot) }
            (table(&self.table()))
            @if !self.notes.is_empty() { ul.sentences { @for text in &self.notes { li { (prose(text)) } } } }
        };
        Ok(section(self.heading, true, &body))
    }
}

impl Plot {
    fn markup(&self) -> Result<Markup, ReportError> {
        let lines: Vec<_> =
            self.lines.iter().take(LINES_MAX).map(|(name, points)| (name.as_str(), points.clone())).collect();
        let (flat, upright) = self.axes;
        figure(|screen| lines_chart(&Chart { picture: "advice", title: &self.title, flat, upright, screen }, &lines))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pairs_of_backticks_become_code() {
        let markup = prose("See `a <b>`, and ` alone.").into_string();
        assert_eq!(markup, r#"See <code style="font-size:.9em">a &lt;b&gt;</code>, and ` alone."#);
    }

    #[test]
    fn the_recommendation_comes_first_and_names_stay_text() {
        let name = "<script>alert(1)</script> \u{1b}[31m".repeat(5);
        let plot = Plot { title: name.clone(), axes: ("x", "y"), lines: vec![(name.clone(), vec![(1.0, 2.0)])] };
        let part = Section {
            heading: "Choices",
            facts: vec![("name", name.clone())],
            plots: vec![plot],
            columns: vec!["name", "#count"],
            rows: vec![vec![name.clone(), "1".to_string()]],
            notes: vec![name.clone()],
            ..Section::default()
        };
        let advice = Advice {
            title: name.clone(),
            finding: Finding::Meets,
            recommendation: "Use this.".to_string(),
            steps: vec![(name.clone(), "<script>".to_string())],
            sections: vec![part],
            command: name,
        };
        assert!(!advice.page().expect("it renders").contains("<script"));
        let text = advice.text();
        assert!(text.starts_with("Use this.\n") && !text.contains('\u{1b}'), "{text}");
        assert!(text.lines().all(|line| line.chars().count() <= COLUMNS), "{text}");
    }
}
