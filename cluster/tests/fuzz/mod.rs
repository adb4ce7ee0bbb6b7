//! Fuzz targets for everything that parses or evaluates a client's input. They need only the stable toolchain.
//!
//! ```text
//!   cargo test -p cluster fuzz::                                                a fixed set of cases, about a second for each target
//!   FUZZ_SECONDS=300 FUZZ_SEED=7 cargo test -p cluster -- --exact fuzz::json    a campaign, under a memory cap
//!   FUZZ_CASE=1234 cargo test -p cluster -- --exact fuzz::json --nocapture      one case again, with its inputs
//! ```
//!
//! To add a target, write a function that draws its inputs from `Inputs` and panics on a wrong result, and list it below.
//! `.ci/night` runs every target in the list.

mod documents;
mod dynamodb;
mod http;
mod inputs;
mod migrations;
mod runner;
mod schemas;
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
    typed_payloads: wire::typed_payloads, 10_000;
    wire_messages: wire::messages, 20_000;
    dynamodb_expressions: dynamodb::expressions, 1_500;
    dynamodb_statements: dynamodb::statements, 1_500;
    dynamodb_numbers: dynamodb::numbers, 500;
}
