//! The integration tests of the reports, as one program.

mod pages;
mod reports;
mod support;
