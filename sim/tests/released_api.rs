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

// This package knows the node as `cluster`. The real `cluster`, the server and the command line are in `cluster/tests`.
use cluster as stormglass_node;

include!("../../.ci/api/ec931bdf/engine.rs");
include!("../../.ci/api/ec931bdf/reports.rs");
include!("../../.ci/api/ec931bdf/scenarios.rs");
include!("../../.ci/api/ec931bdf/sim.rs");
include!("../../.ci/api/ec931bdf/stormglass_check.rs");
include!("../../.ci/api/ec931bdf/stormglass_harness.rs");
include!("../../.ci/api/ec931bdf/stormglass_node.rs");
include!("../../.ci/api/ec931bdf/stormglass_runner.rs");
include!("../../.ci/api/ec931bdf/stormglass_runtime.rs");
include!("../../.ci/api/ec931bdf/stormglass_syscalls.rs");
include!("../../.ci/api/ec931bdf/stormglass_text.rs");
include!("../../.ci/api/ec931bdf/stormglass_world.rs");

include!("../../.ci/api/ccebf750/engine.rs");
include!("../../.ci/api/ccebf750/reports.rs");
include!("../../.ci/api/ccebf750/scenarios.rs");
include!("../../.ci/api/ccebf750/sim.rs");
include!("../../.ci/api/ccebf750/stormglass_check.rs");
include!("../../.ci/api/ccebf750/stormglass_harness.rs");
include!("../../.ci/api/ccebf750/stormglass_node.rs");
include!("../../.ci/api/ccebf750/stormglass_runner.rs");
include!("../../.ci/api/ccebf750/stormglass_runtime.rs");
include!("../../.ci/api/ccebf750/stormglass_syscalls.rs");
include!("../../.ci/api/ccebf750/stormglass_text.rs");
include!("../../.ci/api/ccebf750/stormglass_tools.rs");
include!("../../.ci/api/ccebf750/stormglass_world.rs");
