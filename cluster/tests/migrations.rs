//! Migrations, increments and contended keys on three real nodes.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::support::{ClusterFiles, Printed, stormglass, wait_until};

const SWAP: &str = r#"[{"move":{"from":"a","to":"t"}},{"move":{"from":"b","to":"a"}},{"move":{"from":"t","to":"b"}}]"#;

struct Nodes(ClusterFiles);

impl Nodes {
    fn ask(&self, node: usize, words: &str) -> Printed {
        let address = self.0.address(node);
        stormglass(&words.split_whitespace().chain(["--node", &address, "--timeout", "20s"]).collect::<Vec<_>>())
    }

    fn run(&self, words: &str) -> String {
        let printed = self.ask(1, words);
        assert_eq!(printed.code, 0, "{words}: {printed:?}");
        printed.out
    }

    fn refuses(&self, words: &str, code: &str) {
        let printed = self.ask(2, &format!("{words} --json"));
        assert!(printed.code == 2 && format!("{printed:?}").contains(code), "{words}: {printed:?}");
    }

    fn get(&self, keyspace: &str, key: &str) -> Value {
        serde_json::from_str(&self.run(&format!("document get {key} --keyspace {keyspace}"))).unwrap()
    }

    fn status(&self) -> Value {
        serde_json::from_str(&self.run("keyspace migration status d --json")).unwrap()
    }
}

#[test]
fn documents_survive_a_swap_and_counters_survive_contention() {
    let folder = tempfile::tempdir().unwrap();
    let nodes = Nodes(ClusterFiles::new(folder.path(), 3, ""));
    let _servers: Vec<_> = (1..=3).map(|node| nodes.0.serve(node)).collect();
    wait_until("the cluster serves", || nodes.ask(1, "scan --consistency all").code == 0);
    swap_restore_and_undo(&nodes, &folder.path().join("backups").display().to_string());
    increment_through_all_nodes(&nodes);
    restore_an_older_schema_version(&nodes, &folder.path().join("backups").display().to_string());
}

fn restore_an_older_schema_version(nodes: &Nodes, backups: &str) {
    nodes.run("keyspace create p --kind document");
    nodes.run(r#"document put k {"a":1,"b":2} --keyspace p"#);
    nodes.run("cluster backup");
    nodes.run(&format!("keyspace migration begin p {SWAP}"));
    nodes.run("document delete k --keyspace p");
    let into = nodes.0.address(1);
    let restore = || {
        stormglass(&[
            "cluster",
            "restore",
            "--into",
            &into,
            "--backups",
            backups,
            "--keyspace",
            "p",
            "--existing",
            "overwrite",
        ])
    };
    assert_eq!((restore().code, nodes.get("p", "k")), (0, json!({ "a": 2, "b": 1 })));
}

fn swap_restore_and_undo(nodes: &Nodes, backups: &str) {
    nodes.run("keyspace create d --kind document");
    nodes.run(r#"document put one {"a":1,"b":2} --keyspace d"#);
    nodes.run(r#"document put misfit {"a":1,"b":2,"t":3} --keyspace d"#);
    let tried = nodes.ask(1, &format!("keyspace migration begin d {SWAP} --dry-run"));
    assert!(tried.code == 1 && tried.out.contains("misfit: not converted: `t` already exists"), "{tried:?}");
    assert_eq!(nodes.get("d", "one"), json!({ "a": 1, "b": 2 }));

    nodes.run(&format!("keyspace migration begin d {SWAP}"));
    wait_until("the backfill has reported", || nodes.status()["documents_unconverted"] == 1);
    assert_eq!(
        (&nodes.status()["unconverted"][0]["key"], &nodes.status()["schema_version"]),
        (&json!("misfit"), &json!(1))
    );
    nodes.refuses(r#"document put two {"a":1,"b":2} --keyspace d"#, "ambiguous_schema_version");
    nodes.run(r#"document put two {"a":1,"b":2} --keyspace d --schema-version 0"#);
    nodes.run(r#"document patch two --merge {"a":null} --keyspace d --schema-version 1"#);
    assert_eq!(nodes.get("d", "two"), json!({ "b": 1 }));
    nodes.refuses("increment one --path a --keyspace d", "ambiguous_schema_version");
    nodes.refuses("increment one --path a --keyspace d --schema-version 2", "schema_version_mismatch");
    nodes.run("increment one --path a --by 10 --keyspace d --schema-version 0");

    nodes.run("cluster backup");
    let into = nodes.0.address(1);
    let restore = ["cluster", "restore", "--into", &into, "--backups", backups, "--keyspace", "d", "--as", "copy"];
    let restored = stormglass(&restore);
    assert_eq!(restored.code, 0, "{restored:?}");
    for keyspace in ["d", "copy"] {
        assert_eq!(nodes.get(keyspace, "one"), json!({ "a": 2, "b": 11 }), "{keyspace}");
        nodes.run(&format!("keyspace migration undo {keyspace}"));
        assert_eq!(nodes.get(keyspace, "one"), json!({ "a": 11, "b": 2 }), "{keyspace}");
        assert_eq!(nodes.get(keyspace, "misfit"), json!({ "a": 1, "b": 2, "t": 3 }), "{keyspace}");
    }
}

fn increment_through_all_nodes(nodes: &Nodes) {
    nodes.run("keyspace create counters --conflict linearizable");
    let client = |node: usize| {
        let increment = |_| {
            let printed = nodes.ask(node, "increment hits --keyspace counters");
            printed.out.trim().parse::<u32>().unwrap_or_else(|_| panic!("{printed:?}"))
        };
        (0..5).map(increment).collect::<Vec<_>>()
    };
    let seen: BTreeSet<u32> = std::thread::scope(|scope| {
        let clients: Vec<_> = (0..6).map(|number| scope.spawn(move || client(1 + number % 3))).collect();
        clients.into_iter().flat_map(|client| client.join().unwrap()).collect()
    });
    assert_eq!(seen, (1..=30).collect());
    nodes.run("put word text --keyspace counters");
    assert_eq!(nodes.ask(1, "increment word --keyspace counters").code, 1);
    nodes.refuses("increment hits", "unsupported_operation");
}
