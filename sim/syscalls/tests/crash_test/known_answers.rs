//! The scripts in `examples/`, on programs whose behavior after a power loss is known.

use stormglass_syscalls::{Finding, Model, Report, Verdict};

use crate::support::{Case, EXT4, POSIX, TORN, has_tools};

fn example(name: &str, variant: &str, model: Model, survivors: usize) -> Report {
    let script = format!("'{}/examples/{name}.sh'", env!("CARGO_MANIFEST_DIR"));
    let case =
        Case::new(&format!("{script} setup"), &format!("{script} workload {variant}"), &format!("{script} check"));
    case.with(|options| (options.model, options.survivors) = (model, survivors)).run().unwrap()
}

/// The finding whose cause and check output contain these texts.
#[track_caller]
fn finding<'a>(report: &'a Report, cause: &str, output: &str) -> &'a Finding {
    assert_eq!(report.verdict, Verdict::Fails, "{}", report.text());
    let found = report.findings.iter().find(|found| found.cause.contains(cause) && found.check_output.contains(output));
    found.unwrap_or_else(|| panic!("{}", report.text()))
}

#[track_caller]
fn assert_holds(report: &Report) {
    assert!(report.verdict == Verdict::Holds && report.notes.is_empty(), "{}", report.text());
}

#[test]
fn write_then_rename_needs_both_of_its_syncs() {
    if has_tools(&[]) {
        let report = example("rename", "unsynced", POSIX, 24);
        let renamed = finding(&report, "`config` was not followed by an fsync of its directory", "is old");
        let written = finding(&report, "`config.tmp` was not followed by an fsync of the file", "neither");
        assert_eq!((renamed.model, written.model, report.findings.len()), (Some(EXT4), Some(POSIX), 2));
        assert_holds(&example("rename", "synced", TORN, 24));
    }
}

#[test]
fn sqlite_corrupts_without_syncs() {
    if has_tools(&["sqlite3"]) {
        finding(&example("sqlite", "OFF", POSIX, 4), "was not followed by an fsync", "corrupt");
    }
}

#[test]
fn sqlite_can_lose_a_commit_by_default_but_does_not_corrupt() {
    if has_tools(&["sqlite3"]) {
        let report = example("sqlite", "FULL", POSIX, 6);
        let lost =
            finding(&report, "the unlink of `db-journal` was not followed by an fsync of its directory", "is lost");
        assert_eq!((lost.lost.len(), report.findings.len()), (1, 1), "{}", report.text());
    }
}

#[test]
#[ignore = "slow"]
fn sqlite_passes_with_synchronous_extra() {
    if has_tools(&["sqlite3"]) {
        assert_holds(&example("sqlite", "EXTRA", TORN, 24));
    }
}

#[test]
fn a_default_git_commit_can_be_lost() {
    if has_tools(&["git"]) {
        finding(&example("git", "", EXT4, 2), "to `.git/refs/heads/main` was not followed by an fsync", "is lost");
    }
}

#[test]
#[ignore = "slow"]
fn redis_loses_acknowledged_writes_with_everysec_only() {
    if has_tools(&["redis-server", "redis-cli"]) {
        finding(&example("redis", "everysec", EXT4, 24), "was not followed by an fsync of the file", "is lost");
        assert_holds(&example("redis", "always", EXT4, 24));
        // A zero-filled tail stops the server from starting, but no acknowledged write is lost.
        let report = example("redis", "always", POSIX, 24);
        assert_eq!(finding(&report, "can persist in part", "Bad file format").model, Some(POSIX));
        assert_eq!(report.findings.len(), 1, "{}", report.text());
    }
}
