//! Tests of the package. Those that run programs need strace, python3, sqlite3, git and redis-server; without one of them a test
//! reports a skip, or fails if the variable CI is set.
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

mod kernel;
mod known_answers;
mod models;
mod properties;
mod replay;
mod search;
mod support;
mod verdicts;
