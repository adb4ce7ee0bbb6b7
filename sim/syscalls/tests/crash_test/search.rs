//! What a search must reach and name: tears, hangs, wrong orders and recoveries.
//! Also what a test must cope with: holes, servers and other users.

use std::fs;
use std::time::Duration;

use stormglass_syscalls::Verdict;

use crate::support::{Case, EXT4, has_tools};

#[test]
fn the_tear_of_one_sector_is_found_among_many_unsynced_writes() {
    if has_tools(&[]) {
        let setup = r"head -c 4096 /dev/zero | tr '\0' a >record; tr a b <record >new; : >log";
        let workload = "for n in $(seq 40); do echo $n >>log; done; dd if=new of=record bs=4096 conv=notrunc,fsync";
        // Only the state without the third sector is rejected.
        let check = "test $(cut -c 1024,1025,1537 record) != bab";
        let report = Case::new(setup, workload, check).with(|it| it.survivors = 2).run().unwrap();
        assert!(report.json().contains("bytes 1024..1536 lost"), "{}", report.text());
        assert_eq!(report.coverage.single_tears_tried, report.coverage.single_tears);
        assert_eq!((report.coverage.single_tears, report.coverage.unsynced_max), (40 + 7 + 8, 41));
        assert!(report.coverage.single_losses_tried < report.coverage.single_losses);
    }
}

#[test]
fn a_hang_is_a_finding_and_hides_no_other() {
    if has_tools(&[]) {
        let workload = ": >lock; echo 1 >>lock; echo 2 >>lock; rm lock; sync .; echo new >x; echo saved";
        let check = "! test -e lock || sleep 60; ! grep -q saved || grep -q new x";
        let case = Case::new("echo old >x", workload, check);
        let case = case.with(|it| it.model = EXT4).with(|it| it.check_timeout = Duration::from_secs(3));
        let report = case.run().unwrap();
        let hang = report.findings.iter().find(|finding| finding.check_hangs);
        assert!(hang.is_some_and(|hang| hang.cause.contains("the creation of `lock`")), "{}", report.text());
        assert!(report.findings.iter().any(|finding| finding.check_status == 1), "{}", report.text());
    }
}

#[test]
fn a_wrong_order_names_the_operation_that_overtook_and_a_missing_sync_does_not() {
    if has_tools(&[]) {
        let workload = "printf D 1<>data; touch a; printf H 1<>head; touch b; echo saved";
        let setup = "printf 0 >data; printf 0 >head";
        let report = Case::new(setup, workload, "! grep -q H head || grep -q D data").run().unwrap();
        let overtaker = report.findings[0].overtaken_by.as_ref().map(|event| event.what.as_str());
        assert_eq!(overtaker, Some("the write of 1 byte at offset 0 of `head`"), "{}", report.text());
        let report = Case::new(setup, workload, "! grep -q saved || grep -q D data").run().unwrap();
        assert!(report.findings[0].overtaken_by.is_none(), "{}", report.text());
    }
}

#[test]
fn a_recovery_that_removes_its_journal_too_early_is_found() {
    if has_tools(&[]) {
        let workload = "echo new >t; sync t; mv t journal; sync .; echo saved";
        let case = |sync: &str| {
            let recover = format!("if test -e journal; then dd if=journal of=x conv=notrunc; {sync} rm journal; fi");
            Case::new("echo old >x", workload, &format!("{recover}; ! grep -q saved || grep -q new x"))
        };
        assert_eq!(case("").run().unwrap().verdict, Verdict::Holds);
        let report = case("").with(|it| it.recoveries = 4).run().unwrap();
        let [finding] = &report.findings[..] else { panic!("{}", report.text()) };
        assert!(finding.first_crash.is_some() && finding.cause.contains("the unlink of `journal` can persist first"));
        let report = case("sync x;").with(|it| it.recoveries = 4).run().unwrap();
        assert!(report.verdict == Verdict::Holds && report.recoveries > 0, "{}", report.text());
    }
}

#[test]
fn a_check_that_destroys_its_state_is_not_accused_in_its_recovery() {
    if has_tools(&[]) {
        let report = Case::new("touch x", "touch y", "rm x").with(|it| it.recoveries = 1).run().unwrap();
        assert!(report.verdict == Verdict::Undecided && report.findings.is_empty(), "{}", report.text());
    }
}

#[test]
fn holes_and_deleted_files_do_not_count_as_data() {
    if has_tools(&["fallocate"]) {
        let workload = "truncate -s 9G t; rm t; echo data >>db; fallocate -p -o 4096 -l 1G db; sync db .; echo saved";
        let check = "! grep -q saved || test $(tail -c 5 db) = data";
        assert_eq!(Case::new("truncate -s 2G db", workload, check).run().unwrap().verdict, Verdict::Holds);
    }
}

#[test]
fn a_server_in_a_new_session_is_gone_before_the_next_check() {
    if has_tools(&["setsid", "flock"]) {
        let mut case = Case::new("", "touch a b", "");
        let port = case.base.join("port").display().to_string();
        let server = format!("env -i setsid flock {port} sh -c ': >started; exec sleep 60' &");
        case.options.check =
            format!("flock -n {port} true || exit; {server} until test -e started; do sleep 0.01; done");
        assert_eq!(case.run().unwrap().verdict, Verdict::Holds);
        assert!(fs::File::open(port).unwrap().try_lock().is_ok());
    }
}

#[test]
fn a_check_that_stops_its_process_group_does_not_block_the_test() {
    if has_tools(&[]) {
        let report = Case::new("", "touch a; rm a", "! test -e a || kill -STOP 0").run().unwrap();
        assert_eq!(report.verdict, Verdict::Fails, "{}", report.text());
    }
}

#[test]
fn commands_can_switch_to_the_owner_of_the_files() {
    if rustix::process::geteuid().is_root() && has_tools(&["setpriv"]) {
        let user = "setpriv --reuid 4321 --regid 4321 --clear-groups sh -ec";
        let workload = format!("{user} 'cd $STORM_DIR; umask 77; echo new >t; sync t; mv t x; sync .'");
        let check = format!("{user} 'cd $STORM_DIR; cat $STORM_OUTPUT ./*; rm -f t; grep -q -e old -e new x'");
        let case = Case::new("echo old >x; chmod 700 . x; chown 4321:4321 . x", &workload, &check);
        assert_eq!(case.run().unwrap().verdict, Verdict::Holds);
    }
}
