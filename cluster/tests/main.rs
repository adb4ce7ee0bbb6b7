//! The integration tests of `stormglass`, with real processes on loopback.
//!
//! They are one program, so that the product is linked once and tests that wait overlap. Select a module by its name:
//! `cargo test -p cluster http::`.
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]
#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "tests of real processes need the real world")]

mod bad_input;
mod bench;
mod browser;
mod bulk;
mod changing_members;
mod client;
mod client_commands;
mod corruption;
mod defaults;
mod demo;
mod deployment;
mod durability;
mod dynamodb;
mod embedded;
mod experiments;
mod fuzz;
mod handover;
mod healing;
mod health;
mod http;
mod import_files;
mod large_values;
mod lost_disks;
mod migrations;
mod offline;
mod online_restore;
mod operator;
mod proposers;
mod queries;
mod recipes;
mod restored_clusters;
mod running;
mod security;
mod strange_messages;
mod support;
mod three_nodes;
mod transactions;
