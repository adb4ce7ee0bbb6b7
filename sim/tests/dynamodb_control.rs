//! The faults and the control API of `storm dynamodb`, without sockets. The plugins' tests are in `.ci/dynamodb/plugins`.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use serde_json::{Value, json};
use stormglass_runner::scenario::Scenario;
use stormglass_sim_dynamodb::{
    Accepted, Delivery, Fault, FaultKind, Plan, Reply, SearchOptions, Service, Settings, shrink,
};
use stormglass_world::Rng;

struct Client(Service);

fn key(name: &str) -> Value {
    json!({ "TableName": "items", "Key": { "id": { "S": name } } })
}

fn addition(name: &str) -> Value {
    let mut update = key(name);
    update["UpdateExpression"] = "ADD n :one".into();
    update["ExpressionAttributeValues"] = json!({ ":one": { "N": "1" } });
    update
}

fn body(reply: &Reply) -> Value {
    serde_json::from_slice(&reply.body).unwrap()
}

fn options(faults: &str) -> SearchOptions {
    SearchOptions { faults: faults.parse().unwrap(), seed: 1, plans_max: 100, replay: None }
}

fn replaying(plan: &str) -> SearchOptions {
    SearchOptions { replay: Some(plan.parse().unwrap()), ..options("all") }
}

impl Client {
    /// With the table `items`, which is created under this plan.
    fn start(plan: &str) -> Self {
        Self::start_with(plan, options("all"), "")
    }

    fn start_with(plan: &str, search: SearchOptions, accepted: &str) -> Self {
        let text = "name: one\nabout: One node.\n\
            cluster: { nodes: 1, replication: 1, partitions: 4 }\nexpect: { converged: true }";
        let settings = Settings {
            scenario: Scenario::parse("one", text).unwrap(),
            plan: plan.parse().unwrap(),
            search,
            observe: Arc::new(|_| ()),
        };
        let client = Self(Service::start(settings, accepted.parse().unwrap()));
        assert_eq!(client.create(1).status, 200);
        client
    }

    fn create(&self, definitions: usize) -> Reply {
        let table = json!({
            "TableName": "items",
            "BillingMode": "PAY_PER_REQUEST",
            "KeySchema": [{ "AttributeName": "id", "KeyType": "HASH" }],
            "AttributeDefinitions": vec![json!({ "AttributeName": "id", "AttributeType": "S" }); definitions],
        });
        self.send("CreateTable", &table)
    }

    fn post(&self, path: &str, headers: &[(&str, &str)], body: &Value) -> Reply {
        let header = |name: &str| headers.iter().find(|(other, _)| *other == name).map(|(_, value)| value.to_string());
        self.0.post(path, &header, body.to_string().into()).blocking_recv().unwrap()
    }

    fn send_with(&self, header: (&str, &str), operation: &str, request: &Value) -> Reply {
        self.post("/", &[header, ("x-amz-target", &format!("DynamoDB_20120810.{operation}"))], request)
    }

    fn send(&self, operation: &str, request: &Value) -> Reply {
        self.send_with(("x-storm-call", "{}"), operation, request)
    }

    fn control(&self, path: &str, arguments: Value) -> Value {
        let reply = self.post(&format!("/storm/{path}"), &[], &arguments);
        assert_eq!(reply.status, 200, "{}", body(&reply));
        body(&reply)
    }

    fn begin(&self, plan: &str) {
        self.control("storm/begin", json!({ "plan": plan }));
    }

    /// Searches a test that returns whether it passes, and returns the report.
    fn search(&self, mut test: impl FnMut() -> bool) -> Value {
        let mut answer = self.control("storm/search", json!({ "name": "test" }));
        while answer["again"] == true {
            let failure = (!test()).then(|| json!({ "location": "test:1", "assertion": true }));
            answer = self.control("storm/next", json!({ "failure": failure }));
        }
        self.control("report", json!({}))
    }

    fn add(&self, name: &str) -> Reply {
        self.send("UpdateItem", &addition(name))
    }

    fn put(&self, name: &str, count: u64) {
        let item = json!({ "id": { "S": name }, "n": { "N": count.to_string() } });
        assert_eq!(self.send("PutItem", &json!({ "TableName": "items", "Item": item })).status, 200);
    }

    /// Reads a count and writes it back, from a function that is named after the item.
    fn increment(&self, actor: &str, name: &str) {
        let site = json!({ "file": "app", "line": 1, "function": name });
        let call = json!({ "actor": actor, "concurrent": true, "site": site }).to_string();
        let mut read = key(name);
        read["ConsistentRead"] = true.into();
        let stored = body(&self.send_with(("x-storm-call", &call), "GetItem", &read));
        let count: u64 = stored["Item"]["n"]["N"].as_str().map_or(0, |count| count.parse().unwrap());
        let item = json!({ "id": { "S": name }, "n": { "N": (count + 1).to_string() } });
        self.send_with(("x-storm-call", &call), "PutItem", &json!({ "TableName": "items", "Item": item }));
    }

    /// Makes an item's count its time of expiry.
    fn enable_expiry(&self) {
        let expiry =
            json!({ "TableName": "items", "TimeToLiveSpecification": { "AttributeName": "n", "Enabled": true } });
        assert_eq!(self.send("UpdateTimeToLive", &expiry).status, 200);
    }

    fn count(&self, name: &str) -> u64 {
        let reply = self.send("GetItem", &key(name));
        assert_eq!(reply.status, 200);
        body(&reply)["Item"]["n"]["N"].as_str().map_or(0, |count| count.parse().unwrap())
    }
}

#[test]
fn each_error_applies_its_write_when_it_says() {
    let client = Client::start("none");
    for (kind, status, counts) in [
        ("throttling", 400, [0, 0]),
        ("unavailable", 503, [0, 0]),
        ("server-error", 500, [0, 0]),
        ("lost-response", 500, [1, 1]),
        ("late-write", 500, [0, 1]),
        ("reset", 200, [1, 1]),
        ("late-response", 200, [1, 1]),
    ] {
        client.begin(&format!("{kind}@UpdateItem.1"));
        let reply = client.add(kind);
        assert_eq!((reply.status, [client.count(kind), client.count(kind)]), (status, counts), "{kind}");
        assert_eq!(reply.delivery == Delivery::Now, status != 200, "{kind}");
    }
    client.begin("reordered-write@DeleteItem.1");
    assert_eq!([(); 2].map(|()| client.send("DeleteItem", &key("a")).status), [500, 200]);
    assert_eq!((client.add("a").status, client.count("a")), (200, 0));
}

#[test]
fn overlapping_calls_succeed_on_their_second_attempt() {
    let client = Client::start("none");
    let mut failures = 0;
    for seed in 1..=4 {
        client.begin(&format!("all,seed={seed}"));
        let fails = |id: &u64| {
            client.send_with(("amz-sdk-invocation-id", &id.to_string()), "UpdateItem", &addition("a")).status != 200
        };
        let failed: Vec<_> = (0..30).filter(fails).collect();
        assert!(!failed.iter().any(fails));
        failures += failed.len();
    }
    assert!(failures > 10, "{failures}");
}

#[test]
fn a_transaction_is_cancelled_only_until_its_token_has_committed() {
    let client = Client::start("capacity@TransactWriteItems.1,conflict@TransactWriteItems.2");
    let order = json!({ "ClientRequestToken": "order", "TransactItems": [{ "Update": addition("a") }] });
    let send = || client.send("TransactWriteItems", &order);
    assert_eq!(body(&send())["CancellationReasons"][0]["Code"], "ThrottlingError");
    assert_eq!((send().status, send().status, client.count("a")), (200, 200, 1));
    client.control("storm/advance", json!({ "seconds": 601 }));
    assert_eq!((send().status, client.count("a")), (200, 2));
}

#[test]
fn time_ends_creation_and_staleness() {
    let client = Client::start("creating@CreateTable.1,stale-read@GetItem.1,stale-read@GetItem.2");
    assert_eq!(body(&client.add("a"))["message"], "Requested resource not found");
    client.control("storm/advance", json!({ "seconds": 2 }));
    assert_eq!((client.add("a").status, client.count("a")), (200, 0));
    std::thread::sleep(Duration::from_millis(1_100));
    assert_eq!(client.count("a"), 1);
}

#[test]
fn an_item_expires_by_the_applications_clock() {
    let client = Client::start("expiry@GetItem.1,expiry@GetItem.2");
    client.enable_expiry();
    client.put("a", 1);
    let is_there = |call| body(&client.send_with(("x-storm-call", call), "GetItem", &key("a")))["Item"].is_object();
    assert_eq!([r#"{"now": 0}"#, r#"{"now": 5}"#].map(is_there), [true, false]);

    client.begin("expiry@GetItem.2");
    client.put("a", 1);
    assert!(is_there(r#"{"now": 0}"#));
    client.control("storm/advance", json!({ "seconds": 5 }));
    assert!(!is_there(r#"{"now": 0}"#), "a clock that stands still has undone the advance");
}

#[test]
fn a_replay_has_the_recorded_pauses() {
    let client = Client::start("none");
    let is_stale = |plan: &str, pause_ms| {
        client.begin(plan);
        let before = client.count("a");
        assert_eq!(client.add("a").status, 200);
        std::thread::sleep(Duration::from_millis(pause_ms));
        client.count("a") == before
    };
    assert!(is_stale("stale-read@GetItem.2", 150));
    let recorded = client.control("storm/end", json!({}))["plan"].clone();
    assert!(is_stale(recorded.as_str().unwrap(), 1_100), "{recorded}");
    assert_eq!(client.control("storm/end", json!({}))["plan"], recorded);
    assert!(!is_stale("stale-read@GetItem.2,pauses=0x2-1100", 0));
}

#[test]
fn a_replay_has_the_recorded_date_unless_expiry_follows_the_applications_clock() {
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs();
    let search = |options, until| {
        let client = Client::start_with("none", options, "");
        client.enable_expiry();
        client.search(|| {
            client.put("a", until);
            client.count("a") == until
        })
    };
    let plan = |faults, until| search(options(faults), until)["findings"][0]["plan"].as_str().unwrap().to_string();
    assert!(plan("stale-read", now + 60).contains(",date="));
    assert_eq!(plan("expiry", now - 60), "expiry@GetItem.1");
    let verdict = |date| search(replaying(&format!("expiry@GetItem.1,date={date}")), 1_000)["verdict"].clone();
    assert_eq!([900, 1_100].map(verdict), ["vacuous", "fails"]);
}

#[test]
fn a_reset_restores_a_dropped_table_and_leaves_other_worlds_alone() {
    let client = Client::start("none");
    assert_eq!(client.add("a").status, 200);
    client.control("storm/checkpoint", json!({}));
    assert_eq!(client.add("a").status, 200);
    client.control("other/copy", json!({}));
    assert_eq!(client.send("DeleteTable", &json!({ "TableName": "items" })).status, 200);
    client.control("storm/reset", json!({}));
    assert_eq!(client.count("a"), 1);
    let other = client.send_with(("authorization", "AWS4-HMAC-SHA256 Credential=other/date"), "GetItem", &key("a"));
    assert_eq!(body(&other)["Item"]["n"]["N"], "2");
    client.0.finish().unwrap();
}

#[test]
fn a_search_finds_a_repeated_write_without_an_assertion_and_keeps_the_clean_runs_tables() {
    let client = Client::start("none");
    let mut answer = client.control("storm/search", json!({ "name": "<a> & \u{1b}" }));
    while answer["again"] == true {
        assert!((0..2).any(|_| client.add("a").status == 200));
        answer = client.control("storm/next", json!({}));
    }
    let report = client.control("report", json!({}));
    assert_eq!(report["findings"].as_array().unwrap().len(), 1, "{report}");
    assert_eq!(report["findings"][0]["kinds"], json!(["late-write", "lost-response"]));
    assert_eq!(client.count("a"), 1);
    roxmltree::Document::parse(&client.0.report().junit()).unwrap();
}

#[test]
fn a_search_that_is_cut_short_is_undecided() {
    let verdict = |options, reads: fn(usize) -> usize| {
        let client = Client::start_with("none", options, "");
        let mut runs = 0;
        let report = client.search(|| {
            runs += 1;
            client.add("a").status == 200 && (0..reads(runs)).all(|_| client.count("a") <= 1)
        });
        assert_eq!(client.0.report().junit().contains("<failure"), report["verdict"] != "holds");
        report["verdict"].clone()
    };
    let stale = || options("stale-read");
    assert_eq!(verdict(stale(), |_| 3), "holds");
    assert_eq!(verdict(SearchOptions { plans_max: 1, ..stale() }, |_| 3), "undecided", "later calls are left");
    assert_eq!(verdict(stale(), |run| usize::from(run == 1)), "undecided", "the read is cached");
    assert_eq!(verdict(stale(), |run| 1 + usize::from(run == 1)), "undecided", "a second read is cached");
    let both = || replaying("stale-read@GetItem.1,stale-read@GetItem.2");
    assert_eq!(verdict(both(), |_| 2), "holds");
    assert_eq!(verdict(both(), |_| 1), "undecided", "half of the plan is left");

    let client = Client::start_with("none", options("none"), "");
    assert_eq!(client.search(|| true)["verdict"], "holds");
    client.control("storm/search", json!({ "name": "abandoned" }));
    let report = client.control("report", json!({}));
    assert_eq!((&report["verdict"], &report["not_fully_searched"]), (&json!("undecided"), &json!(["abandoned"])));
}

#[test]
fn an_accepted_race_hides_neither_another_race_nor_a_stale_read() {
    let search = |options, accepted: &str| {
        let client = Client::start_with("none", options, accepted);
        client.search(|| {
            std::thread::scope(|scope| {
                for actor in ["1", "2"] {
                    let client = &client;
                    scope.spawn(move || ["likes", "views"].map(|name| client.increment(actor, name)));
                }
            });
            client.count("likes") + client.count("views") == 4
        })
    };
    let report = search(options("stale-read"), "race PutItem app likes");
    let findings = report["findings"].as_array().unwrap();
    let ids: Vec<_> = findings.iter().map(|finding| finding["id"].as_str().unwrap()).collect();
    assert_eq!(ids, ["stale-read GetItem test", "race PutItem app views"], "{report}");
    let replayed = search(replaying(findings[1]["plan"].as_str().unwrap()), "race PutItem app likes");
    assert_eq!(replayed["findings"][0]["id"], ids[1]);
}

#[test]
fn invalid_calls_are_refused_and_unknown_operations_pass_through() {
    let client = Client::start("none");
    for (path, arguments) in [
        ("storm", json!({})),
        ("storm/export", json!({})),
        ("storm/next", json!({})),
        ("storm/end", json!({})),
        ("storm/close", json!({})),
        ("storm/settle", json!({ "seconds": 1 })),
        ("storm/advance", json!({ "seconds": -1 })),
        ("storm/begin", json!({ "plan": "order=1x99999999999" })),
        ("storm/begin", json!({ "plan": "pauses=99999999999" })),
        ("storm/begin", json!({ "plan": "date=18446744073709551615" })),
    ] {
        assert_eq!(client.post(&format!("/storm/{path}"), &[], &arguments).status, 400, "{path}");
    }
    assert_eq!(client.send_with(("x-storm-call", "{"), "GetItem", &key("a")).status, 400);
    assert!(body(&client.create(2))["message"].as_str().unwrap().contains("Duplicate"));
    client.begin("all");
    assert!(body(&client.send("Unheard", &json!({})))["__type"].as_str().unwrap().contains("UnknownOperation"));
    assert_eq!(client.control("storm/end", json!({}))["trace"][0]["possible"], json!([]));
}

#[test]
fn random_plans_are_refused_or_print_as_they_parse() {
    let words = ["reset@Scan", "all", "expiry", "order=", "seed=", "delay=", "pauses=", "date="];
    let pieces = [&words[..], &[",", ":", ".", ".1", "7", "x", "-", "é", " ", "\n", "#"]].concat();
    let mut rng = Rng::from_seed(1);
    let mut parsed = 0;
    for _ in 0..50_000 {
        let text: String = (0..rng.within(1..7)).map(|_| *rng.pick(&pieces).unwrap()).collect();
        if let Ok(plan) = text.parse::<Plan>() {
            assert_eq!(plan.to_string().parse(), Ok(plan), "{text}");
            parsed += 1;
        }
        assert!(text.parse::<Accepted>().err().is_none_or(|error| error.starts_with("line ")));
    }
    assert!(parsed > 1_000, "{parsed}");
}

#[test]
fn shrinking_keeps_exactly_the_needed_faults() {
    let fault = |number: u64| format!("stale-read@GetItem.{number}").parse::<Fault>().unwrap();
    for needed in [&[][..], &[1], &[100], &[7, 8], &[3, 50, 99]] {
        let needed: Vec<_> = needed.iter().copied().map(fault).collect();
        let mut faults: Vec<_> = (1..=100).map(fault).collect();
        let mut runs = 0;
        let rerun = |fewer: Vec<Fault>| {
            runs += 1;
            Ok::<_, ()>(needed.iter().all(|fault| fewer.contains(fault)).then_some(fewer))
        };
        shrink(&mut faults, Vec::clone, rerun).unwrap();
        assert_eq!(faults, needed);
        assert!(runs <= 1 + 16 * needed.len(), "{runs} runs for {needed:?}");
    }
}

#[test]
fn the_manual_has_every_fault_with_its_source() {
    let manual = include_str!("../docs/dynamodb-faults.md");
    for kind in FaultKind::all() {
        let row = manual.lines().find(|line| line.starts_with(&format!("| `{}` ", kind.name())));
        assert!(row.is_some_and(|row| row.contains(&kind.source())), "{}", kind.name());
    }
}
