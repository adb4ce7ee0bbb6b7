//! Runs the real binary under strace: no crash state of its system calls loses an acknowledged write. Requires strace
//! (on Debian: apt-get install strace) and permission to trace. Without them the test reports a skip, or fails in CI.

use crate::program::{build_stormglass, cannot_trace, exits, storm_command};

#[test]
#[ignore = "slow"]
fn no_crash_state_of_the_real_programs_system_calls_loses_what_it_acknowledged() {
    if let Some(reason) = cannot_trace("trace=all") {
        return crate::skip(&format!("no system call was recorded: {reason}"));
    }
    build_stormglass();
    let folder = tempfile::tempdir().unwrap();
    let wanted: u64 = crate::quick_or_thorough(1_000, 2_000);
    let states = wanted.to_string();
    // Sample few crash states per crash point, so that the test covers a whole process lifetime and a recovery.
    let arguments =
        ["syscalls", "--seed", "1", "--states", &states, "--survivors", "4", "--time", "10m", "--json", "--out"];
    let printed = exits(storm_command().args(arguments).arg(folder.path()), 0).stdout;
    let facts: serde_json::Value = serde_json::from_str(printed.lines().last().unwrap()).unwrap();
    let count = |name: &str| facts[name].as_u64().unwrap();
    assert_eq!(count("violations"), 0, "{facts}");
    assert!(count("states") >= wanted && count("opened_by_stormglass") > 10 && count("torn_tails") > 10, "{facts}");
}
