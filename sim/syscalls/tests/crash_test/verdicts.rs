//! Verdicts, errors and reports of whole tests: what is refused, what is undecided, and what is left on the disk.

use std::assert_matches;
use std::fs;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use stormglass_syscalls::{Error, Options, Verdict, crash_test};

use crate::support::{Case, TORN, has_tools};

const SETUP: &str = "echo old >x";
const REPLACE: &str = "echo new >t; mv t x";
const CHECK: &str = "grep -qx -e old -e new x";

#[track_caller]
fn assert_error(case: &Case, expected: &str) {
    let message = case.run().unwrap_err().to_string();
    assert!(message.contains(expected), "{message}");
}

#[test]
fn invalid_options_are_refused_before_anything_runs() {
    let refused =
        |expected, change: fn(&mut Options)| assert_error(&Case::new(SETUP, REPLACE, CHECK).with(change), expected);
    refused("invalid --dir", |options| options.dir.push("missing"));
    refused("is not a directory", |options| options.dir.push("x"));
    refused("invalid --survivors", |options| options.survivors = 1);
    refused("invalid --jobs", |options| options.jobs = 0);
    refused("the command is empty", |options| options.check = " ".into());
    refused("runs in a copy", |options| options.workload = format!("rm {}/x", options.dir.display()));
    refused("inside --dir", |options| options.out = Some(options.dir.join("a/b")));
    refused("contains --dir", |options| options.out = options.dir.parent().map(Into::into));
    let case = Case::new("mkdir ../out; echo mine >../out/report.html", REPLACE, CHECK);
    assert_error(&case, "not the output of an earlier test");
}

#[test]
fn commands_that_fail_without_a_crash_are_errors() {
    if has_tools(&[]) {
        assert_error(&Case::new(SETUP, "echo oops >&2; exit 3", CHECK), "workload exited with status 3\n  | oops");
        assert_error(&Case::new(SETUP, REPLACE, "grep -q new x"), "on the initial directory");
        assert_error(&Case::new(SETUP, REPLACE, "grep -q old x"), "on the directory that the workload left");
        assert_error(&Case::new(SETUP, "truncate -s 2T x", "true"), "exceeds the limit");
    }
}

#[test]
fn a_check_cannot_change_the_users_directory() {
    if has_tools(&[]) {
        let mut case = Case::new(SETUP, REPLACE, &format!("{CHECK}; status=$?; rm -r ./*; exit $status"));
        assert_eq!(case.run().unwrap().verdict, Verdict::Fails);
        let script = case.base.join("check.sh");
        let dir = case.options.dir.display();
        fs::write(&script, format!("echo bad >{dir}/x; rm -r {dir}; cd {dir} && rm x; true")).unwrap();
        case.options.check = format!("sh {}", script.display());
        assert_error(&case, "instead of the crash state");
        assert_eq!(fs::read_to_string(case.options.dir.join("x")).unwrap(), "old\n");
    }
}

#[test]
fn a_workload_that_reaches_the_users_directory_is_reported_with_a_backup() {
    if has_tools(&[]) {
        let mut case = Case::new(&format!("{SETUP}; ln -s dir ../alias"), "", "true");
        case.options.workload = format!("rm {}/alias/x", case.base.display());
        let Err(Error::DirectoryChanged { saved, .. }) = case.run() else { panic!("the change went unnoticed") };
        assert_eq!(fs::read_to_string(saved.join("x")).unwrap(), "old\n");
        fs::remove_dir_all(saved).unwrap();
    }
}

#[test]
fn a_write_by_an_untraced_process_is_refused() {
    if has_tools(&[]) {
        let mut case = Case::new("mkfifo ../ask ../done", "", "true");
        let base = case.base.display();
        case.options.workload = format!("pwd >{base}/ask; cat {base}/done");
        let writer = format!("echo unseen >\"$(cat {base}/ask)/x\"; echo >{base}/done");
        let mut writer = Command::new("sh").args(["-c", &writer]).spawn().unwrap();
        let result = case.run();
        writer.kill().and_then(|()| writer.wait()).unwrap();
        assert_matches!(result, Err(Error::Diverged { .. }));
    }
}

#[test]
fn a_workload_that_changes_nothing_is_vacuous() {
    if has_tools(&[]) {
        assert_eq!(Case::new(SETUP, "cat x", CHECK).run().unwrap().verdict, Verdict::Vacuous);
    }
}

#[test]
fn a_failure_without_any_loss_is_reported_as_such() {
    if has_tools(&[]) {
        let report = Case::new(SETUP, "rm x; sync .; echo new >t; sync t; mv t x", CHECK).run().unwrap();
        let [finding] = &report.findings[..] else { panic!("{}", report.text()) };
        assert_eq!(finding.model, None);
        assert!(
            finding.cause.contains("stops after the unlink of `x` and before the creation of `t`"),
            "{}",
            finding.cause
        );
    }
}

#[test]
fn a_finding_names_torn_sectors_if_it_needs_them() {
    if has_tools(&[]) {
        let case = Case::new(SETUP, "printf new | dd of=x conv=notrunc,fsync", CHECK);
        assert_eq!(case.run().unwrap().verdict, Verdict::Holds);
        let report = case.with(|options| (options.model, options.jobs) = (TORN, 3)).run().unwrap();
        assert!(report.text().contains("needs     ext4, torn sectors"), "{}", report.text());
    }
}

#[test]
fn a_failure_that_needs_two_losses_is_reduced_to_them() {
    if has_tools(&[]) {
        let workload = "for name in a b c d e; do touch $name; done; echo saved";
        let report = Case::new("", workload, "! grep -q saved || test -e b || test -e d").run().unwrap();
        let [finding] = &report.findings[..] else { panic!("{}", report.text()) };
        let lost: Vec<&str> = finding.lost.iter().map(|lost| lost.operation.as_str()).collect();
        assert_eq!(lost, ["the creation of `b`", "the creation of `d`"]);
    }
}

#[test]
fn limits_and_flaky_checks_are_undecided() {
    if has_tools(&[]) {
        let cut = Case::new(SETUP, REPLACE, "true").with(|options| options.states = Some(2));
        let mut flaky = Case::new(SETUP, REPLACE, "");
        flaky.options.check = format!("! test -e t || ! mkdir {}/once", flaky.base.display());
        for (case, note) in [(cut, "--states"), (flaky, "not deterministic")] {
            let report = case.run().unwrap();
            assert!(report.verdict == Verdict::Undecided && report.notes.concat().contains(note), "{}", report.text());
        }
    }
}

#[test]
fn a_shared_writable_mapping_is_undecided_unless_it_is_ignored() {
    if has_tools(&["sqlite3"]) {
        let setup = "sqlite3 db 'PRAGMA journal_mode = WAL; CREATE TABLE t (a)'";
        let check = "n=$(sqlite3 db 'SELECT count(*) FROM t') && { ! grep -q saved || test $n = 1; }";
        let case = Case::new(setup, "sqlite3 db 'INSERT INTO t VALUES (1)' && echo saved", check);
        let case = case.with(|options| options.survivors = 2);
        let report = case.run().unwrap();
        assert!(report.verdict == Verdict::Undecided && report.notes[0].contains("`db-shm`"), "{}", report.text());
        let case = case.with(|options| options.ignore_mapped = vec!["./db-shm".into()]);
        assert_eq!(case.run().unwrap().verdict, Verdict::Holds);
        assert_error(&case.with(|options| options.ignore_mapped.push("db".into())), "mapped files: `db-shm`");
    }
}

#[test]
fn a_workload_that_leaves_a_daemon_times_out_and_the_daemon_is_killed() {
    if has_tools(&["setsid"]) {
        let mut case = Case::new("", "", "true").with(|options| options.time = Duration::from_secs(1));
        let file = case.base.join("pid");
        case.options.workload = format!("setsid sleep 60 & echo $! >{}", file.display());
        assert_error(&case, "must also stop every process");
        let status = format!("/proc/{}/status", fs::read_to_string(file).unwrap().trim());
        let is_dead = || fs::read_to_string(&status).ok().is_none_or(|status| status.contains("zombie"));
        assert!((0..500).any(|_| is_dead() || {
            std::thread::sleep(Duration::from_millis(10));
            false
        }));
    }
}

#[test]
fn a_test_can_be_cancelled() {
    if has_tools(&[]) {
        let (case, cancel) = (Case::new(SETUP, REPLACE, CHECK), AtomicBool::new(false));
        let result = crash_test(&case.options, &cancel, &mut |_| cancel.store(true, Ordering::Relaxed));
        assert_matches!(result, Err(Error::Interrupted));
    }
}

#[test]
fn reports_escape_the_users_text_and_the_saved_state_replays() {
    if has_tools(&[]) {
        let check = r"! grep -q saved || test -e '<b>&' || { printf '<script>]]>\033[31m\0\n'; exit 7; }";
        let case = Case::new("", "touch '<b>&'; echo '<i>saved'", check);
        let report = case.run().unwrap();
        let read = |name| fs::read_to_string(case.base.join("out").join(name)).unwrap();
        let (page, junit, text) = (read("report.html"), read("junit.xml"), report.text());
        assert!(["<b>", "<i>", "<script", "\u{1b}"].iter().all(|markup| !page.contains(markup)), "{page}");
        assert!(
            text.lines().all(|line| line.len() <= 80 || line.contains("/out/")) && !text.contains('\u{1b}'),
            "{text}"
        );
        let junit = roxmltree::Document::parse(&junit).unwrap();
        let failure = junit.descendants().find(|node| node.has_tag_name("failure")).unwrap();
        assert!(failure.text().unwrap().contains("<script>]]>"));
        let json: serde_json::Value = serde_json::from_str(&read("report.json")).unwrap();
        assert_eq!((&json["verdict"], &json["findings"][0]["check_status"]), (&"fails".into(), &7.into()));
        let replay = Command::new(format!("{}/replay", report.findings[0].kept)).output().unwrap();
        assert_eq!(replay.status.code(), Some(7));
    }
}

#[test]
fn a_replay_stops_the_daemons_of_its_check() {
    if has_tools(&[]) {
        let check = "(cd /; setsid sleep 100) & ! grep -q saved || test -e file";
        let case = Case::new("", "touch file; echo saved", check);
        let report = case.run().unwrap();
        let began = std::time::Instant::now();
        // The daemon holds the pipes open.
        let replay = Command::new(format!("{}/replay", report.findings[0].kept)).output().unwrap();
        assert!(replay.status.code() == Some(1) && began.elapsed().as_secs() < 90);
    }
}

#[test]
fn many_unsynced_writes_to_another_file_do_not_hide_a_wrong_order() {
    if has_tools(&[]) {
        let workload =
            "for n in $(seq 60); do echo $n >>cache; done; printf D 1<>data; printf H 1<>head; sync data head";
        let case =
            Case::new("printf 0 >data; printf 0 >head; touch cache", workload, "! grep -q H head || grep -q D data");
        let report = case.with(|options| options.survivors = 12).run().unwrap();
        assert!(report.findings.iter().any(|finding| finding.cause.contains("`data`")), "{}", report.text());
    }
}

#[test]
fn a_syncfs_outside_the_directory_is_named_and_the_saved_trace_is_readable() {
    if has_tools(&[]) {
        let case = Case::new("", "echo a >config; sync -f /", "true");
        assert!(case.run().unwrap().notes.iter().any(|note| note.contains("syncfs")));
        let trace = std::fs::read_to_string(case.base.join("out/trace.txt")).unwrap();
        assert!(trace.contains("\"config\"") && trace.contains(r#""a\x0a""#), "{trace}");
    }
}
