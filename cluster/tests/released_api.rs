//! A program written against the released server and command line still compiles. Compiling it is the test: see `.ci/api/README.md`.
//! The other packages are in `sim/tests`.
#![allow(warnings, clippy::all, reason = "generated code that is type-checked and never run")]

/// A value of whichever type the generated code needs.
fn any<T>() -> T {
    unreachable!("the generated code is never run")
}

include!("../../.ci/api/ec931bdf/cluster.rs");
include!("../../.ci/api/ec931bdf/stormglass_cli.rs");
include!("../../.ci/api/ec931bdf/stormglass_server.rs");

include!("../../.ci/api/ccebf750/cluster.rs");
include!("../../.ci/api/ccebf750/stormglass_cli.rs");
include!("../../.ci/api/ccebf750/stormglass_dynamodb.rs");
include!("../../.ci/api/ccebf750/stormglass_server.rs");
