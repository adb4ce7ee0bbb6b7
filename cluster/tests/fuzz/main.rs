//! Fuzz targets for everything that parses or evaluates a client's input. They need only the stable toolchain.
//!
//! ```text
//!   cargo test -p cluster --test fuzz                                      a fixed set of cases, about a second for each target
//!   FUZZ_SECONDS=300 FUZZ_SEED=7 cargo test -p cluster --test fuzz json    a campaign, under a memory cap
//!   FUZZ_CASE=1234 cargo test -p cluster --test fuzz json -- --nocapture   one case again, with its inputs
//! ```
//!
//! To add a target, write a function that draws its inputs from `Inputs` and panics on a wrong result, and list it below.
//! `.ci/night` runs every target in the list.
#![allow(clippy::unwrap_used, reason = "a failed step is a finding")]
#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "a campaign needs real time and threads")]

mod documents;
mod http;
mod inputs;
mod migrations;
mod runner;
mod schemas;
#[expect(dead_code, reason = "the HTTP tests use the rest")]
#[path = "../http/served.rs"]
mod served;
#[path = "../support/mod.rs"]
mod support;
mod wire;

/// Declares each target with its number of cases in an ordinary test run.
macro_rules! targets {
    ($($name:ident: $target:path, $cases:literal;)*) => {$(
        #[test]
        fn $name() {
            runner::run(stringify!($name), $cases, $target);
        }
    )*};
}

targets! {
    json: documents::json, 10_000;
    json_patches: documents::json_patches, 4_000;
    merge_patches: documents::merge_patches, 4_000;
    paths: documents::paths, 4_000;
    migrations: migrations::migrations, 4_000;
    schemas: schemas::schemas, 1_000;
    http_parameters: http::parameters, 1_000;
    wire_messages: wire::messages, 20_000;
}
