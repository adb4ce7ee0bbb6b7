//! Batches, imports and exports against three real nodes, which all checks share.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write;
use std::process::{Command, Stdio};
use std::time::Duration;

use bytes::Bytes;
use cluster::cells::{Address, Rows, Selection};
use cluster::client::requester::Requester;
use cluster::client::{BatchPut, Row, Search};
use cluster::limits::{MAX_BATCH_ITEMS, MAX_VALUE_BYTES};
use cluster::outcome::{ErrorCode, Level};
use cluster::world::ClientId;
use cluster::world::real::{RealClusterWorld, TcpNetwork, TcpSettings};
use engine::world::real::RealWorld;
use engine::world::{Rng, World};
use serde_json::{Value, json};

use crate::support::{ClusterFiles, Printed, STORMGLASS, printed, wait_until};

const TIMEOUT: Duration = Duration::from_secs(30);

const KINDS: [(&str, &str); 5] = [
    ("lww", "--conflict lww"),
    ("siblings", "--conflict siblings"),
    ("linearizable", "--conflict linearizable"),
    ("document", "--kind document"),
    ("wide", "--kind wide --family f"),
];

async fn connect(address: &str, keyspace: &str) -> Requester {
    let world = RealWorld::new();
    let (identity, settings) = (ClientId(world.rng("client").next_u64()), TcpSettings::new(0, world.rng("reconnect")));
    let network = TcpNetwork::client(identity, BTreeMap::new(), settings);
    let node = network.dial(address).await.unwrap();
    Requester::new(RealClusterWorld::new(world, network), node).in_keyspace(keyspace)
}

struct Cluster(ClusterFiles);

impl Cluster {
    /// A shell in the cluster's folder, in which `$0` is the program.
    fn shell(&self, script: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script, STORMGLASS]).env("STORMGLASS_NODE", self.0.address(1)).current_dir(&self.0.folder);
        command
    }

    #[track_caller]
    fn run(&self, words: &str, code: i32) -> Printed {
        let printed = printed(self.shell(&format!("\"$0\" {words}")).output().unwrap());
        assert_eq!(printed.code, code, "{words}: {printed:?}");
        printed
    }

    #[track_caller]
    fn json(&self, words: &str, code: i32) -> Vec<Value> {
        self.run(&format!("{words} --json"), code).out.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.folder.join(name), text).unwrap();
    }

    fn read(&self, name: &str) -> Vec<u8> {
        fs::read(self.0.folder.join(name)).unwrap_or_default()
    }

    async fn client(&self, keyspace: &str) -> Requester {
        connect(&self.0.address(1), keyspace).await
    }

    /// Everything in a small keyspace, read without batches.
    async fn content(&self, keyspace: &str) -> Vec<(Bytes, Vec<Bytes>)> {
        let (mut client, mut content) = (self.client(keyspace).await, Vec::new());
        if keyspace.starts_with("wide") {
            let all = Selection::of(&Rows::Between(Bytes::new(), Bytes::new()), &[]);
            let cells = client.cells(&all, None, TIMEOUT).await.result.unwrap().cells;
            return cells.into_iter().map(|cell| (cell.address.key(), vec![cell.value])).collect();
        }
        for Row { key, .. } in client
            .search_unversioned(&Search::keys(Bytes::new(), Bytes::new()), Bytes::new(), 1_000, None, TIMEOUT)
            .await
            .result
            .unwrap()
            .rows
        {
            content.push((key.clone(), client.read(key, None, TIMEOUT).await.result.unwrap().values));
        }
        content
    }
}

fn column(rows: &[Value], name: &str) -> Value {
    rows.iter().map(|row| row[name].clone()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn batches_imports_and_exports_work_in_every_kind_of_keyspace() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = Cluster(ClusterFiles::new(folder.path(), 3, ""));
    let mut servers: Vec<_> = (1..=3).map(|node| cluster.0.serve(node)).collect();
    wait_until("the cluster can write", || cluster.shell("\"$0\" health").output().unwrap().status.success());
    for (name, options) in KINDS {
        cluster.run(&format!("keyspace create {name} {options} --timeout 30s"), 0);
    }
    export_then_import_is_the_identity(&cluster).await;
    each_item_of_a_batch_has_its_own_outcome(&cluster).await;
    a_batch_keeps_the_order_of_a_key_and_its_limits(&cluster).await;
    bad_rows_are_named_by_line_and_the_others_are_imported(&cluster);
    a_killed_import_resumes_without_duplicating_siblings(&cluster).await;
    an_export_resumes_after_its_disk_was_full(&cluster);

    servers.pop().unwrap().kill();
    cluster.write("few.csv", "key,value\na,1\nb,2\nc,3\n");
    cluster.run("import few.csv", 0);
    let outcomes = cluster.shell("\"$0\" batch put a 1 --consistency all --timeout 200ms --json").output().unwrap();
    let outcome: Value = serde_json::from_slice(&outcomes.stdout).unwrap();
    let expected = if outcome["outcome"] == "unknown" { 4 } else { 3 };
    assert_eq!(outcomes.status.code(), Some(expected), "{outcome}");
    let stopped = printed(
        cluster.shell("\"$0\" import few.csv --consistency all --timeout 200ms --retry-for 1ms").output().unwrap(),
    );
    assert!([3, 4].contains(&stopped.code), "{stopped:?}");
    assert_eq!(cluster.json("import few.csv --resume", 0)[0]["imported"], 3);
    assert_eq!(cluster.json("import few.csv --resume --generate-keys", 2)[0]["code"], "invalid_state");
}

fn random_bytes(rng: &mut Rng, least: u64) -> Vec<u8> {
    let pieces: [&[u8]; 12] = [b"=", b"-", b"'", b"\"", b",", b";", b"\r", b"\n", b"\0", b"\xff", "é".as_bytes(), b"a"];
    (0..least + rng.next_u64() % 3).flat_map(|_| pieces[rng.next_u64() as usize % pieces.len()]).copied().collect()
}

async fn export_then_import_is_the_identity(cluster: &Cluster) {
    let mut rng = Rng::from_seed(1);
    for (name, options) in KINDS {
        let mut items = Vec::new();
        for _ in 0..30 {
            let (key, value) = (random_bytes(&mut rng, 1), random_bytes(&mut rng, 0));
            let (qualifier, timestamp) = (random_bytes(&mut rng, 0).into(), rng.next_u64() >> 12);
            items.push(match name {
                "wide" => BatchPut::cell(&Address { row: key.into(), family: "f".into(), qualifier, timestamp }, value),
                "document" => BatchPut::new(key, format!("[1.0,\n {}]", json!(String::from_utf8_lossy(&value)))),
                _ => BatchPut::new(key, value),
            });
        }
        // Equal siblings, with another between them.
        items.extend([items[0].clone(), BatchPut::new(items[0].key.clone(), "-1"), items[0].clone()]);
        let written = cluster.client(name).await.put_batch(&items, Some(Level::All), TIMEOUT).await.unwrap();
        assert!(written.iter().all(Result::is_ok), "{written:?}");
        let original = cluster.content(name).await;
        assert!(original.len() > 15);
        for format in ["jsonl", "json", "csv"] {
            let (file, copy) = (format!("{name}.{format}"), format!("{name}-{format}"));
            cluster.run(&format!("keyspace create {copy} {options}"), 0);
            cluster.run(&format!("export {file} --keyspace {name}"), 0);
            cluster.run(&format!("import {file} --keyspace {copy}"), 0);
            assert_eq!(cluster.content(&copy).await, original, "{file}");
        }
    }
    cluster.run("import siblings.csv --keyspace siblings-csv", 0);
    assert_eq!(
        cluster.content("siblings-csv").await,
        cluster.content("siblings").await,
        "a second import adds nothing"
    );
    assert_eq!(cluster.json("export lww.csv --keyspace lww", 2)[0]["code"], "already_exists");
}

async fn each_item_of_a_batch_has_its_own_outcome(cluster: &Cluster) {
    let written = cluster.json("batch put ada '{}' grace '{' '' 1 --keyspace document", 2);
    assert_eq!(column(&written, "outcome"), json!(["ok", "not_applied", "not_applied"]));
    assert_eq!(column(&written, "code"), json!([null, "invalid_document", "invalid_request"]));
    assert_eq!(column(&cluster.json("batch get ada grace --keyspace document", 1), "value"), json!(["{}", null]));
    assert_eq!(cluster.json("batch get a --keyspace none", 2)[0]["code"], "keyspace_not_found");
    cluster.write("cells.csv", "row,family,qualifier,value\nr,f,q,1\nr,other,q,2\n");
    assert_eq!(
        column(&cluster.json("batch put --file cells.csv --keyspace wide", 2), "outcome"),
        json!(["ok", "not_applied"])
    );

    let (mut client, cart) = (cluster.client("siblings").await, [Bytes::from("cart")]);
    client.put_batch(&[BatchPut::new("cart", "tea"), BatchPut::new("cart", "rum")], None, TIMEOUT).await.unwrap();
    let read = client.read_batch(&cart, None, TIMEOUT).await.unwrap().remove(0).unwrap();
    assert_eq!(read.values, ["rum", "tea"]);
    client.put_batch(&[BatchPut::new("cart", "both").with_context(read.context)], None, TIMEOUT).await.unwrap();
    assert_eq!(client.read_batch(&cart, None, TIMEOUT).await.unwrap().remove(0).unwrap().values, ["both"]);
}

async fn a_batch_keeps_the_order_of_a_key_and_its_limits(cluster: &Cluster) {
    for keyspace in ["lww", "linearizable"] {
        let mut client = cluster.client(keyspace).await;
        let items: Vec<_> = (0..40).map(|n| BatchPut::new(format!("k{}", n % 2), n.to_string())).collect();
        let written = client.put_batch(&items, None, TIMEOUT).await.unwrap();
        assert!(written.into_iter().step_by(2).map(|written| written.unwrap().version).is_sorted());
        let read = client.read_batch(&["k0".into(), "k1".into()], None, TIMEOUT).await.unwrap();
        assert_eq!(read.into_iter().flat_map(|read| read.unwrap().values).collect::<Vec<_>>(), ["38", "39"]);
    }
    let (mut client, large) = (cluster.client("lww").await, BatchPut::new("large", vec![7; MAX_VALUE_BYTES]));
    let too_many = vec![BatchPut::new("a", "1"); MAX_BATCH_ITEMS + 1];
    assert_eq!(client.put_batch(&too_many, None, TIMEOUT).await.unwrap_err().code, ErrorCode::InvalidRequest);
    let too_large = [large.clone(), large.clone()];
    assert_eq!(client.put_batch(&too_large, None, TIMEOUT).await.unwrap_err().code, ErrorCode::ValueTooLarge);
    client.put_batch(&too_large[..1], None, TIMEOUT).await.unwrap();
    // More than fits in one reply.
    let read = client.read_batch(&vec![large.key; 3], None, TIMEOUT).await.unwrap();
    assert!(read.len() == 3 && read.into_iter().all(|read| read.unwrap().values == [large.value.clone()]));
}

fn bad_rows_are_named_by_line_and_the_others_are_imported(cluster: &Cluster) {
    let rows = "key,document\na,1\nb,{\n\nc\nd,\"[\n1]\"\na,2\n";
    cluster.write("bad.csv", rows);
    let report = cluster.json("import bad.csv --keyspace document --last-wins", 2);
    assert_eq!(column(&report, "line"), json!([3, 5, null]));
    assert_eq!(column(&report, "code"), json!(["invalid_document", "invalid_request", null]));
    assert_eq!((&report[2]["imported"], &report[2]["rejected"]), (&json!(3), &json!(2)));
    assert_eq!(column(&cluster.json("batch get a d --keyspace document", 0), "value"), json!(["2", "[\n1]"]));

    let strict = "import bad.csv --keyspace document --last-wins --max-errors 0 --batch-size 1 --concurrency 1";
    assert!(cluster.run(strict, 2).err.contains("stopped at line 3"));
    cluster.write("bad.csv", &rows.replace("a,1", "a,0"));
    assert_eq!(cluster.json(&format!("{strict} --resume"), 2)[0]["code"], "invalid_state");
    cluster.write("bad.csv", &rows.replace("b,{", "b,{}").replace("\nc\n", "\n"));
    assert_eq!(cluster.json("import bad.csv --keyspace lww --resume", 2)[0]["code"], "invalid_state");
    assert_eq!(cluster.json(&format!("{strict} --resume"), 0)[0]["resumed_after"], 1);
}

async fn a_killed_import_resumes_without_duplicating_siblings(cluster: &Cluster) {
    cluster.run("keyspace create carts --conflict siblings", 0);
    let rows: String = (0..120).map(|n| format!("{}\n", json!({ "key": n / 3, "value": "x".repeat(1_000) }))).collect();
    cluster.write("carts.jsonl", &rows);
    let options = "--keyspace carts --checkpoint carts.state --batch-size 4 --concurrency 2";
    let mut import = cluster.shell(&format!("exec \"$0\" import - {options}")).stdin(Stdio::piped()).spawn().unwrap();
    import.stdin.as_mut().unwrap().write_all(&rows.as_bytes()[..100_000]).unwrap();
    let saved = || serde_json::from_slice::<Value>(&cluster.read("carts.state")).unwrap_or_default();
    wait_until("some rows are imported", || saved()["position"]["rows"].as_u64() > Some(0));
    import.kill().unwrap();
    import.wait().unwrap();
    let summary = cluster.json(&format!("import carts.jsonl {options} --resume"), 0).remove(0);
    assert!(summary["imported"] == 120 && summary["resumed_after"] != 0 && saved().is_null(), "{summary}");
    let siblings: Vec<usize> = cluster.content("carts").await.iter().map(|(_, values)| values.len()).collect();
    assert_eq!(siblings, [3; 40]);
}

fn an_export_resumes_after_its_disk_was_full(cluster: &Cluster) {
    let rows: String = (0..1_100).map(|n| format!("r{},f,{n},{n}\n", n / 300)).collect();
    cluster.write("many.csv", &format!("row,family,qualifier,value\n{rows}"));
    cluster.run("import many.csv --keyspace wide", 0);
    let whole = cluster.run("export --keyspace wide --format json", 0).out;
    assert!(serde_json::from_str::<Vec<Value>>(&whole).unwrap().len() > 1_100);
    let script = format!("trap '' XFSZ; ulimit -f {}; \"$0\" export many.json --keyspace wide", whole.len() / 512 - 1);
    let stopped = printed(cluster.shell(&script).output().unwrap());
    assert!(
        stopped.code == 3 && stopped.err.contains("--resume") && cluster.read("many.json").is_empty(),
        "{stopped:?}"
    );
    assert_eq!(cluster.json("export many.json --keyspace wide --resume --format csv", 2)[0]["code"], "invalid_state");
    assert_eq!(cluster.run("export many.json --keyspace wide --resume", 0).err, "");
    assert!(cluster.read("many.json") == whole.as_bytes());
}
