//! A program written against the released libraries still compiles. Compiling it is the test: see `.ci/api/README.md`.
#![allow(warnings, clippy::all, reason = "generated code that is type-checked and never run")]

/// A value of whichever type the generated code needs.
fn any<T>() -> T {
    unreachable!("the generated code is never run")
}

include!("../../.ci/api/161a69c/engine.rs");
include!("../../.ci/api/161a69c/cluster.rs");
include!("../../.ci/api/161a69c/sim.rs");
include!("../../.ci/api/161a69c/reports.rs");
include!("../../.ci/api/161a69c/scenarios.rs");
