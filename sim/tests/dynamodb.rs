//! `storm dynamodb`, with shell scripts as the application.
//! The tutorial's Python application runs in `.ci/dynamodb/tutorial.py`.

use std::process::Command;

use serde_json::Value;

/// Writes an item twenty times, and requires each read to return the latest. `$1` goes into the read.
const READS_ITS_WRITES: &str = r#"
call() { curl -s --noproxy '*' -H "X-Amz-Target: DynamoDB_20120810.$1" -d "{\"TableName\": \"things\", $2}" "$AWS_ENDPOINT_URL_DYNAMODB"; }
call CreateTable '"BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "k", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "k", "AttributeType": "S"}]'
for n in $(seq 20); do
    call PutItem "\"Item\": {\"k\": {\"S\": \"a\"}, \"n\": {\"N\": \"$n\"}}"
    call GetItem "$1 \"Key\": {\"k\": {\"S\": \"a\"}}" | grep -q "\"$n\"" || { echo "write $n is missing"; exit 1; }
done"#;

fn storm(options: &str, command: &[&str]) -> (i32, Value) {
    let mut storm = Command::new(env!("CARGO_BIN_EXE_storm"));
    let output = storm.args(["dynamodb", "--json"]).args(options.split(' ')).arg("--").args(command).output().unwrap();
    (output.status.code().unwrap(), serde_json::from_slice(&output.stdout).unwrap_or_default())
}

#[test]
fn a_stale_read_is_found_shrunk_and_replayed_and_spares_a_consistent_read() {
    if Command::new("curl").arg("--version").output().is_err() {
        return eprintln!("skipped: curl is not installed");
    }
    let script = |read| ["sh", "-c", READS_ITS_WRITES, "sh", read];
    let (code, report) = storm("--seeds 1..3 --faults stale-read", &script(""));
    let failure = &report["failures"][0];
    assert_eq!((code, failure["faults"].as_array().map(Vec::len)), (1, Some(1)), "{report}");
    let fault = failure["faults"][0]["fault"].as_str().unwrap();
    let (code, replayed) = storm(&format!("--seed {} --faults {fault}", failure["seed"]), &script(""));
    assert_eq!((code, &replayed["failures"][0]["output"]), (1, &failure["output"]));
    assert_eq!(storm("--seeds 1..3 --faults stale-read", &script("\"ConsistentRead\": true,")).0, 0);
}

#[test]
fn each_failed_test_keeps_its_own_fault_and_a_flaky_one_blames_none() {
    if Command::new("curl").arg("--version").output().is_err() {
        return eprintln!("skipped: curl is not installed");
    }
    let script = READS_ITS_WRITES.replace("seq 20", "seq 2");
    let two_tests =
        script.replace(r#"echo "write $n is missing"; exit 1"#, r#"echo; echo "FAIL: $n"; s=1"#) + "; exit $s";
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path().to_str().unwrap();
    let options = format!("--seeds 1 --faults stale-read@GetItem.1,stale-read@GetItem.2 --out {folder}/out");
    let (_, report) = storm(&options, &["sh", "-c", &two_tests]);
    let faults: Vec<_> =
        report["failures"].as_array().unwrap().iter().map(|found| &found["faults"][0]["fault"]).collect();
    assert_eq!(faults, ["stale-read@GetItem.1", "stale-read@GetItem.2"]);
    assert_eq!(storm(&options, &["sh", "-c", &two_tests]), (1, report), "a resumed campaign reports the same");

    let flaky =
        format!("{script}; echo >>{folder}/runs; [ $(($(wc -l <{folder}/runs) % 3)) = 0 ]").replace("exit 1", ":");
    let (_, report) = storm("--seeds 1 --faults reset@PutItem.1", &["sh", "-c", &flaky]);
    assert_eq!(report["failures"][0]["shrinking"], "not_repeatable");
    assert_eq!(storm("--seeds 1 --faults conflict", &["sh", "-c", &script]).1["verdict"], "vacuous");
    assert_eq!(storm("--seeds 1 --faults none", &["sh", "-c", &script]).0, 0);
}

#[test]
fn a_command_that_proves_nothing_does_not_pass() {
    let (code, report) = storm("--seeds 1..50", &["true"]);
    assert_eq!((code, report["verdict"].as_str(), report["seeds"].as_u64()), (1, Some("vacuous"), Some(1)));
    let (code, report) = storm("--seed 1 --timeout 200ms", &["sleep", "60"]);
    assert_eq!((code, report["failures"][0]["outcome"].as_str()), (1, Some("did not finish in time")));
    assert_eq!(storm("--faults stale-red", &["true"]).0, 2);
    assert_eq!(storm("--faults stale-read@GetItm.1", &["true"]).0, 2);
}

#[test]
fn an_interrupted_campaign_reports_what_it_has_found() {
    // The command's parent is the supervisor that `storm` has started.
    let interrupt = "kill -INT $(cut -d ' ' -f 4 /proc/$PPID/stat); sleep 60";
    let (code, report) = storm("--seeds 1..50", &["sh", "-c", interrupt]);
    assert_eq!((code, report["interrupted"].as_bool(), report["seeds"].as_u64()), (4, Some(true), Some(0)));

    let folder = tempfile::tempdir().unwrap();
    let while_shrinking = format!("mkdir \"$0/ran\" && exit 1; {interrupt}");
    let (code, report) = storm("--seeds 1..50", &["sh", "-c", &while_shrinking, folder.path().to_str().unwrap()]);
    assert_eq!((code, report["failures"][0]["seed"].as_u64()), (1, Some(1)), "{report}");
}
