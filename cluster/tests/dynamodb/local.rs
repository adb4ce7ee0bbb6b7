//! The local mode: its options, its databases, and the settings that only it accepts.

use serde_json::{Value, json};

use super::{Endpoint, describe, in_memory, item, single, table, things, with};
use crate::support::{stormglass, wait_until};

#[test]
fn each_access_key_and_region_has_a_database_unless_they_share_one() {
    let folder = tempfile::tempdir().unwrap();
    let separate = Endpoint::local(&["-dbPath", folder.path().to_str().unwrap()]);
    let shared = Endpoint::local(&["-inMemory", "-sharedDb", "-disableTelemetry"]);
    for (node, expected) in [(separate, [200, 200, 200, 400]), (shared, [200, 400, 400, 400])] {
        let statuses = [("a", "eu"), ("a", "us"), ("..", "eu"), ("a", "eu")].map(|(key, region)| {
            let header =
                format!("Authorization: AWS4-HMAC-SHA256 Credential={key}/20260101/{region}/dynamodb/aws4_request\r\n");
            node.post("CreateTable", &header, table("things").to_string().as_bytes()).0
        });
        assert_eq!(statuses, expected);
    }
    assert!(folder.path().join("%2E%2E_eu.stormglass").is_dir());
}

#[test]
fn a_database_on_disk_outlasts_its_process_and_has_only_one() {
    let folder = tempfile::tempdir().unwrap();
    let options = ["-sharedDb", "-dbPath", folder.path().to_str().unwrap()];
    let node = Endpoint::local(&options);
    node.must("CreateTable", table("things"));
    node.put(item("a", 1));
    assert_eq!(stormglass(&[&["local", "-port", "0"], &options[..]].concat()).code, 3);
    node.server.kill();
    for _ in 0..2 {
        let node = Endpoint::local(&options);
        assert_eq!(node.all("Scan", things(json!({}))), [item("a", 1)]);
        assert!(node.server.stop().success());
    }
}

#[test]
fn a_second_instance_on_one_directory_fails_before_it_prints_a_url() {
    let folder = tempfile::tempdir().unwrap();
    let options = ["-dbPath", folder.path().to_str().unwrap()];
    let _first = Endpoint::local(&options);
    let second = stormglass(&[&["local", "-port", "0", "--end-with-input"], &options[..]].concat());
    assert_eq!((second.code, second.out.as_str()), (3, ""), "{second:?}");
}

#[test]
fn wrong_options_are_refused() {
    for options in ["-inMemory -dbPath .", "-dbPath /nonexistent", "-inMemory -cors nowhere", "-delayTransientStatuses"]
    {
        let words: Vec<_> = ["local", "-port", "0"].into_iter().chain(options.split(' ')).collect();
        assert_eq!(stormglass(&words).code, 2, "{options}");
    }
}

#[test]
fn a_page_needs_its_origin_among_the_allowed_ones() {
    let preflight = "Origin: http://localhost:3000\r\nAccess-Control-Request-Method: POST\r\n";
    let (status, _, refusal) = in_memory().exchange("OPTIONS /", preflight, b"");
    assert_eq!(status, 403);
    assert!(String::from_utf8(refusal).unwrap().contains("`local --cors`"));
    for (allowed, expected) in
        [("*", 204), ("http://localhost:1,http://localhost:3000", 204), ("http://localhost:1", 403)]
    {
        let (status, head, _) = Endpoint::local(&["-inMemory", "-cors", allowed]).exchange("OPTIONS /", preflight, b"");
        assert_eq!((status, head.contains("allow-origin: http://localhost:3000")), (expected, expected == 204));
    }
}

#[test]
fn settings_without_an_effect_are_echoed_and_logged_but_refused_in_production() {
    let local = in_memory();
    let (production, _folder) = single();
    let warm = json!({ "WarmThroughput": { "ReadUnitsPerSecond": 20_000 } });
    let of_index = with(warm.clone(), json!({ "IndexName": "by-g" }));
    let encrypted = json!({ "SSESpecification": { "Enabled": true } });
    let recovery = json!({ "PointInTimeRecoverySpecification": { "PointInTimeRecoveryEnabled": true } });
    let resource = json!({ "ResourceArn": describe(&local, "things")["TableArn"] });
    for (operation, request, refusal) in [
        ("CreateTable", with(table("secret"), encrypted), "ValidationException"),
        ("UpdateTable", things(warm), "ValidationException"),
        (
            "UpdateTable",
            things(json!({ "GlobalSecondaryIndexUpdates": [{ "Update": of_index }] })),
            "ValidationException",
        ),
        ("UpdateContinuousBackups", things(recovery), "UnknownOperationException"),
        ("PutResourcePolicy", with(resource.clone(), json!({ "Policy": "{}" })), "UnknownOperationException"),
    ] {
        local.must(operation, request.clone());
        production.refuses(refusal, operation, request);
    }
    wait_until("each is logged", || local.server.log().matches("has no effect").count() == 5);
    assert_eq!(describe(&local, "secret")["SSEDescription"]["Status"], "ENABLED");
    let table = describe(&local, "things");
    assert_eq!(table["SSEDescription"], Value::Null);
    for owner in [&table, &table["GlobalSecondaryIndexes"][0]] {
        assert_eq!(owner["WarmThroughput"]["ReadUnitsPerSecond"], 20_000);
    }
    for (node, status) in [(&local, "ENABLED"), (&production, "DISABLED")] {
        let backups = node.must("DescribeContinuousBackups", things(json!({})))["ContinuousBackupsDescription"].take();
        assert_eq!(backups["PointInTimeRecoveryDescription"]["PointInTimeRecoveryStatus"], status);
    }
    assert_eq!(local.must("GetResourcePolicy", resource.clone())["Policy"], "{}");
    local.must("DeleteResourcePolicy", resource.clone());
    local.refuses("PolicyNotFoundException", "GetResourcePolicy", resource);
}
