//! Histories whose verdict depends on version orders that no single read shows.

use super::store::Store;
use super::*;
use TransactionVerdict::{Fails, Holds, Undecided};

fn verdict(level: &str, history: &TransactionHistory) -> TransactionVerdict {
    verify_transactions(history, Level::named(level).expect("a level"), None).verdict
}

#[test]
fn a_fractured_read_of_blind_writes_fails_with_a_proof() {
    let lines = ["0..1 ok: w a 10, w b 11", "2..3 ok: w a 20, w b 21", "4..5 ok: r a 20, r b 11"];
    assert_eq!(verdict("read-committed", &history(&lines)), Holds);
    assert_eq!(verdict("snapshot", &history(&lines)), Fails);
    let proof = &explained("serializable", &lines)[0];
    for part in [
        "(1) T0's write of 10 to key a precedes T1's write of 20, or else there is a cycle",
        "(2) T1's write of 21 to key b precedes T0's write of 11, or else there is a cycle",
        "(3) this cycle is unavoidable",
    ] {
        assert!(proof.contains(part), "{proof}");
    }
}

#[test]
fn a_session_orders_versions_only_at_levels_that_guarantee_it() {
    let with = |second| history(&["3@0..1 ok: w k 5", second, "3@4..5 ok: r k 5"]);
    let stale = with("3@2..3 ok: w k 6");
    assert_eq!(verdict("serializable", &stale), Holds);
    assert_eq!(verdict("strong-session-snapshot", &stale), Fails);
    assert_eq!(verdict("strong-session-serializable", &stale), Fails);
    for second in ["3@2..3 info: w k 6", "3@2..3 fail: w k 6", "4@2..3 ok: w k 6"] {
        assert_eq!(verdict("strong-session-serializable", &with(second)), Holds, "{second}");
    }
}

#[test]
fn appends_that_were_never_read_still_conflict_under_snapshot_isolation() {
    let lines = ["0..9 ok: r x nil, append y 1, append z 1", "1..8 ok: r y nil, append x 2, append z 2"];
    assert_eq!(verdict("snapshot", &history(&lines)), Fails);
}

#[test]
fn a_failure_that_needs_case_analysis_is_found_by_search() {
    // Either order of x is possible by itself, and either order of y, but none of the four combinations.
    let text = "0..9 ok: w x 1, w a 1|0..9 ok: w x 2, w b 1|0..9 ok: w y 1, w c 1|0..9 ok: w y 2, w d 1|\
                0..9 ok: r x 1, r c 1, r d 1|0..9 ok: r x 2, r c 1, r d 1|\
                0..9 ok: r y 1, r a 1, r b 1|0..9 ok: r y 2, r a 1, r b 1";
    let proof = &explained("serializable", &text.split('|').collect::<Vec<_>>())[0];
    assert!(proof.contains("(1) if T") && proof.contains("(4) this cycle is unavoidable"), "{proof}");
    // Without any one of the reads, a combination is possible.
    for (at, _) in text.match_indices(", r ") {
        let relaxed = format!("{}{}", &text[..at], &text[at + ", r a 1".len()..]);
        assert_eq!(verdict("serializable", &history(&relaxed.split('|').collect::<Vec<_>>())), Holds, "{relaxed}");
    }
}

#[test]
fn a_low_bound_gives_the_right_verdict_or_none() {
    let model = TransactionModel::RwRegister;
    let store = Store { model, clients: 5, keys: 3, lag: 1, stale_reads_percent: 5, is_serializable: true };
    let mut undecided = 0;
    for history in (0..40).map(|seed| store.run(seed, 30)) {
        for level in Level::ALL {
            let expected = verify_transactions(&history, level, None).verdict;
            for steps in [0, 100, 1_000, 10_000] {
                let bounded = verify_transactions(&history, level, Some(steps)).verdict;
                assert!(bounded == expected || bounded == Undecided, "{level}, {steps} steps");
                undecided += u32::from(bounded != expected);
            }
        }
    }
    assert!(undecided > 100, "{undecided}");
}

#[test]
fn valid_histories_of_ten_thousand_transactions_are_decided() {
    let model = TransactionModel::RwRegister;
    let strict = TransactionSpecimen::new(model, 10_000).draw();
    for level in Level::ALL {
        assert_eq!(verdict(level.name(), &strict), Holds, "{level}");
    }
    for (level, is_serializable) in [("snapshot", false), ("serializable", true)] {
        let store = Store { model, clients: 10, keys: 20, lag: 20, stale_reads_percent: 0, is_serializable };
        assert_eq!(verdict(level, &store.run(1, 10_000)), Holds, "{level}");
    }
}
