//! `storm amplify --against theory`: compares the compaction simulator with closed-form results.
//!
//! ```text
//!   growing trees        write amplification                    equal
//!   overwritten trees    space, writes to the last level        upper bound, approximately equal
//!   absent keys          false-positive block reads             the optimum
//! ```

use std::process::ExitCode;

use reports::evidence::GrowthFact;
use serde_json::json;
use stormglass_tools::amplify::evidence::against_theory as growing;
use stormglass_tools::amplify::steady::{Steady, point_miss, point_miss_optimum, steady, strategies};
use stormglass_tools::amplify::textbook::{Spill, Textbook};

use crate::{print, print_as};

pub(crate) fn against_theory(is_json: bool) -> ExitCode {
    let mut holds = true;
    if !is_json {
        print("write amplification of growing three-level trees\n");
        print("fan-out  tree          level spills      simulated  theory");
    }
    for GrowthFact { fanout, tree, spills, simulated, expected } in growing() {
        holds &= (simulated / expected - 1.0).abs() < 0.001;
        let line =
            json!({ "fanout": fanout, "tree": tree, "spill": spills, "simulated": simulated, "theory": expected });
        print_as(is_json, line, &format!("{fanout:7}  {tree:12}  {spills:16}  {simulated:9.3}  {expected:6.3}"));
    }
    holds &= overwritten(is_json) & missed(is_json);
    ExitCode::from(u8::from(!holds))
}

/// Checks trees of constant size under overwrites: space amplification with the engine's strategies, and the bytes that whole-level merges
/// write to a full last level.
fn overwritten(is_json: bool) -> bool {
    if !is_json {
        print("\noverwrite-only trees: space amplification, and write amplification of the last level");
        print("fan-out  tree          space    bound   full merges  theory       per table");
    }
    let mut holds = true;
    for fanout in [4, 10] {
        for (name, strategy) in strategies(fanout) {
            let (levels, merges_upper) = (3, name == "leveled");
            let whole =
                Textbook { fanout, levels, merges_upper, merges_last: true, spill: Spill::WhenFull }.overwriting();
            let Steady { space_most: kept, last_level } = steady(strategy, 1_000, 4);
            let most = fanout as f64 / (fanout as f64 - 1.0);
            holds &= kept <= most && (whole / fanout as f64 - 1.0).abs() < 0.001;
            let line = json!({ "fanout": fanout, "tree": name, "kept": kept, "kept_most": most,
                "last_level_written": whole, "last_level_written_by_engine": last_level });
            let text =
                format!("{fanout:7}  {name:12}  {kept:5.3}  {most:7.3}  {whole:12.3}  {fanout:6}  {last_level:14.3}");
            print_as(is_json, line, &text);
        }
    }
    holds
}

/// Checks reads of absent keys, with filter memory allocated as the engine does.
fn missed(is_json: bool) -> bool {
    if !is_json {
        print("\nabsent keys: false-positive block reads per lookup, with 10 filter bits per key");
        print("fan-out  tree            simulated  optimum");
    }
    let mut holds = true;
    for fanout in [4, 10] {
        for (name, runs) in
            [("leveled", (1, 1)), ("tiered", (fanout - 1, fanout - 1)), ("lazy leveled", (fanout - 1, 1))]
        {
            let (simulated, optimum) = (point_miss(fanout, 8, runs, 10), point_miss_optimum(fanout, runs, 10));
            holds &= (simulated / optimum - 1.0).abs() < 0.01;
            let line =
                json!({ "fanout": fanout, "tree": name, "simulated_blocks": simulated, "optimum_blocks": optimum });
            print_as(is_json, line, &format!("{fanout:7}  {name:12}  {simulated:11.5}  {optimum:7.5}"));
        }
    }
    holds
}
