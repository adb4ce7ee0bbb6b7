//! Renders the results of simulation runs as text, tables, charts and HTML. Depends on no other crate of the workspace.
//!
//! The modules, in the order of data flow:
//!
//! ```text
//!   facts      the results of a run: plain serde structs that the caller fills; serialised as report.json
//!   detail     the run's operations, their consistency reports and sampled messages: too large for report.json
//!     ├─ numbers   number formatting: 1.24 ms, 12,000, 99.2%
//!     ├─ band      layout of faults in timeline rows, shared by text and charts
//!     ├─ tables    table rendering for a terminal and for Markdown
//!     ├─ rows      the tables that the output formats share
//!     │
//!     ├─▶ text      the 80-column terminal report
//!     ├─▶ markdown  report.md, which embeds the two charts
//!     ├─▶ svg       timeline.svg and latency.svg
//!     └─▶ run_page  report.html, from facts and detail; page has the shared HTML layout
//!   advice          a recommendation for the user's workload, with its evidence
//!   campaign        summarises results.jsonl: failure causes, coverage and speed
//!   cap             the CAP report; statistics computes its confidence intervals
//!   amplification   write, space and read amplification of a compaction strategy
//!   evidence        validation of the compaction simulator; the cost of filters, caches and other structures
//!   coverage        code that no run reached, largest function first
//!   explanation     why a run failed: the steps before the violation, and when it became inevitable
//!   history         an HTML page for linearizability violations
//!   files           writes reports to a directory; error has the error type
//! ```
//!
//! This crate checks nothing: verdicts are inputs. It uses no clock and no randomness, so the same input gives the same bytes. Charts use
//! floating point, but no decision of the simulator depends on them.

pub mod advice;
pub mod amplification;
mod band;
pub mod campaign;
pub mod cap;
pub mod coverage;
pub mod detail;
mod error;
pub mod evidence;
pub mod explanation;
pub mod facts;
mod files;
pub mod history;
pub mod load;
mod markdown;
mod numbers;
mod page;
mod rows;
mod run_page;
pub mod statistics;
mod svg;
mod tables;
mod text;

pub use detail::RunDetail;
pub use error::ReportError;
pub use facts::RunFacts;
pub use files::{
    Written, write, write_amplification, write_campaign, write_campaign_with, write_campaign_with_matrix, write_cap,
    write_coverage, write_evidence, write_page, write_page_with_load,
};
pub use markdown::{markdown, shell_word};
pub use numbers::count;
pub use run_page::{run_page, run_page_with_load, run_page_with_replay};
pub use svg::{Screen, latency_svg, timeline_svg};
pub use text::{Style, text, wrapped};
