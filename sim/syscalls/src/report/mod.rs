//! The report of a crash test: its data in `facts`, and its renderings in `text`, `junit` and `page`.
//! Commands, file names and outputs are the user's, so every rendering escapes them.

mod facts;
mod junit;
mod page;
mod text;

pub use self::facts::{Coverage, Event, Fate, Finding, Lost, Report, Verdict};
