//! Writes reports to a directory.
//!
//! ```text
//!   DIRECTORY/report.md      the Markdown report, which embeds the two charts
//!             report.json    the serialised results, including `trace` and `speed_ratio`
//!             timeline.svg   operations over virtual time, with the faults above them
//!             latency.svg    the 99th percentile over virtual time, and the percentiles of each kind
//!             report.html    all of it and every operation, in one page
//!
//!   campaign.html, campaign.md, coverage.svg, speed.svg
//!   amplification.html, amplification.md, amplification.csv, ways.svg, debt.svg, sweep.svg
//!   amplification-report.html, .md, .csv, .json, deviations.svg
//!   coverage.html, coverage.json
//!   cap.html, cap.md, cap.csv, cap-unanswered.svg, cap-stale.svg, cap-lost.svg, cap-latency.svg
//! ```
//!
//! Existing files are overwritten. Nothing is synced, and a failure may leave some of the files behind.

use std::fs;
use std::path::{Path, PathBuf};

use crate::amplification::{self, AmplificationFacts};
use crate::campaign::{self, CampaignFacts};
use crate::cap::{self, CapFacts, Picture};
use crate::coverage::{self, CoverageFacts};
use crate::detail::RunDetail;
use crate::error::ReportError;
use crate::evidence::{self, EvidenceFacts};
use crate::facts::RunFacts;
use crate::load::LoadFacts;
use crate::markdown::markdown;
use crate::run_page::run_page_with_load;
use crate::svg::{Screen, latency_svg, timeline_svg};

/// The paths of a run report's four files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Written {
    /// The Markdown report.
    pub markdown: PathBuf,
    /// The results as JSON.
    pub json: PathBuf,
    /// The chart of operations and faults.
    pub timeline: PathBuf,
    /// The latency chart.
    pub latency: PathBuf,
}

/// Writes the report of a run into `directory`, which is created with its parents when it is missing.
pub fn write(directory: &Path, facts: &RunFacts) -> Result<Written, ReportError> {
    let json = serde_json::to_string_pretty(facts)? + "\n";
    let (timeline, latency) = (timeline_svg(facts)?, latency_svg(facts)?);
    create(directory)?;
    Ok(Written {
        markdown: write_file(directory, "report.md", &markdown(facts))?,
        json: write_file(directory, "report.json", &json)?,
        timeline: write_file(directory, "timeline.svg", &timeline)?,
        latency: write_file(directory, "latency.svg", &latency)?,
    })
}

/// Writes the HTML page of a run into `directory` and returns its path.
pub fn write_page(directory: &Path, facts: &RunFacts, detail: &RunDetail) -> Result<PathBuf, ReportError> {
    write_page_with_load(directory, facts, detail, &LoadFacts::default())
}

/// The same, with a section about the load.
pub fn write_page_with_load(
    directory: &Path,
    facts: &RunFacts,
    detail: &RunDetail,
    load: &LoadFacts,
) -> Result<PathBuf, ReportError> {
    let page = run_page_with_load(facts, detail, None, load)?;
    create(directory)?;
    write_file(directory, "report.html", &page)
}

/// Writes the report of a campaign into `directory` and returns the path of its HTML page.
pub fn write_campaign(directory: &Path, facts: &CampaignFacts) -> Result<PathBuf, ReportError> {
    write_campaign_with_matrix(directory, facts, None)
}

/// Like [`write_campaign`], with a section on the faults and features that overlapped.
pub fn write_campaign_with_matrix(
    directory: &Path,
    facts: &CampaignFacts,
    matrix: Option<&campaign::OverlapMatrix>,
) -> Result<PathBuf, ReportError> {
    write_campaign_with(directory, facts, &campaign::Extras { matrix: matrix.cloned(), ..Default::default() })
}

/// Like [`write_campaign`], with a section for each of the extras.
pub fn write_campaign_with(
    directory: &Path,
    facts: &CampaignFacts,
    extras: &campaign::Extras,
) -> Result<PathBuf, ReportError> {
    let page = campaign::page_with(facts, extras)?;
    create(directory)?;
    write_file(directory, "campaign.md", &campaign::markdown_with(facts, extras))?;
    for (name, svg) in [("coverage.svg", campaign::coverage_svg(facts)), ("speed.svg", campaign::speed_svg(facts))] {
        if let Some(svg) = svg {
            write_file(directory, name, &svg?)?;
        }
    }
    write_file(directory, "campaign.html", &page)
}

/// Writes the CAP report into `directory` and returns the path of its HTML page.
pub fn write_cap(directory: &Path, facts: &CapFacts) -> Result<PathBuf, ReportError> {
    create(directory)?;
    write_file(directory, "cap.md", &cap::cap_markdown(facts))?;
    write_file(directory, "cap.csv", &cap::cap_csv(facts))?;
    for picture in Picture::ALL {
        write_file(directory, picture.file(), &cap::cap_svg(facts, picture))?;
    }
    write_file(directory, "cap.html", &cap::cap_page(facts))
}

/// Writes the coverage report into `directory` and returns the path of its HTML page.
pub fn write_coverage(directory: &Path, facts: &CoverageFacts) -> Result<PathBuf, ReportError> {
    let json = serde_json::to_string_pretty(facts)? + "\n";
    create(directory)?;
    write_file(directory, "coverage.json", &json)?;
    write_file(directory, "coverage.html", &coverage::coverage_page(facts))
}

/// Writes the amplification report of one simulation into `directory` and returns the path of its HTML page.
pub fn write_amplification(directory: &Path, facts: &AmplificationFacts) -> Result<PathBuf, ReportError> {
    let page = amplification::amplification_page(facts)?;
    create(directory)?;
    write_file(directory, "amplification.md", &amplification::amplification_markdown(facts))?;
    write_file(directory, "amplification.csv", &amplification::amplification_csv(facts))?;
    write_file(directory, "ways.svg", &amplification::ways_svg(facts, Screen::Desk)?)?;
    let (debt, sweep) = (amplification::debt_svg(facts, Screen::Desk), amplification::sweep_svg(facts, Screen::Desk));
    for (name, svg) in [("debt.svg", debt), ("sweep.svg", sweep)] {
        if let Some(svg) = svg {
            write_file(directory, name, &svg?)?;
        }
    }
    write_file(directory, "amplification.html", &page)
}

/// Writes the compaction simulator's validation report into `directory` and returns the path of its HTML page.
pub fn write_evidence(directory: &Path, facts: &EvidenceFacts) -> Result<PathBuf, ReportError> {
    let page = evidence::evidence_page(facts)?;
    let json = serde_json::to_string_pretty(facts)? + "\n";
    create(directory)?;
    write_file(directory, "amplification-report.md", &evidence::evidence_markdown(facts))?;
    write_file(directory, "amplification-report.csv", &evidence::evidence_csv(facts))?;
    write_file(directory, "amplification-report.json", &json)?;
    write_file(directory, "deviations.svg", &evidence::deviations_svg(facts, Screen::Desk)?)?;
    write_file(directory, "amplification-report.html", &page)
}

fn create(directory: &Path) -> Result<(), ReportError> {
    fs::create_dir_all(directory)
        .map_err(|source| ReportError::CreateDirectory { path: directory.to_path_buf(), source })
}

fn write_file(directory: &Path, name: &str, content: &str) -> Result<PathBuf, ReportError> {
    let path = directory.join(name);
    fs::write(&path, content).map_err(|source| ReportError::WriteFile { path: path.clone(), source })?;
    Ok(path)
}
