//! Operating a node: health checks, the log, signals and broken output streams.

use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use serde_json::Value;

use crate::support::{ClusterFiles, Printed, STORMGLASS, Server, free_ports, printed, signal, stormglass, wait_until};

fn health(node: &str) -> Printed {
    stormglass(&["health", "--node", node, "--timeout", "500ms"])
}

/// Each line's level; every line must have time, level and reason.
#[track_caller]
fn levels(log: &str) -> Vec<&str> {
    let level = |line| {
        let [time, level, reason] = str::splitn(line, 3, ' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
        assert!(humantime::parse_rfc3339(time).is_ok() && reason.starts_with("stormglass: "), "{line}");
        level
    };
    log.lines().map(level).collect()
}

#[test]
fn health_is_lost_with_the_quorum_and_found_again_with_it() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 3, "");
    let (node, mut servers) = (cluster.address(1), vec![cluster.serve(1)]);
    let alone = health(&node);
    assert_eq!(alone.code, 1, "{alone:?}");
    assert!(alone.err.contains("no response yet from n2 and n3"), "{alone:?}");
    let status = stormglass(&["status", "--node", &node, "--json", "--timeout", "100ms"]);
    let facts: Value = serde_json::from_str(&status.out).unwrap();
    assert_eq!((status.code, &facts["can_write"], &facts["node"]), (1, &"no".into(), &"n1".into()), "{status:?}");

    servers.extend([2, 3].map(|node| cluster.serve(node)));
    wait_until("they have founded a cluster", || health(&node).code == 0);
    servers.drain(1..).for_each(Server::kill);
    wait_until("n1 is alone", || health(&node).err.contains("n2 does not respond; n3 does not respond"));
    servers.push(cluster.serve(2));
    wait_until("n1 has found n2", || health(&node).code == 0);
    let told = stormglass(&["health", "--node", &node, "--json"]);
    let facts: Value = serde_json::from_str(&told.out).unwrap();
    assert_eq!(facts, serde_json::json!({ "node": "n1", "can_write": true, "reason": null }));
    assert_eq!(stormglass(&["status", "--node", &node]).code, 0);
    for command in ["health", "status"] {
        let nobody = stormglass(&[command, "--node", &format!("127.0.0.1:{}", free_ports(1)[0])]);
        assert_eq!(nobody.code, 3, "{nobody:?}");
    }
}

#[test]
fn a_node_without_a_cluster_cannot_write() {
    let folder = tempfile::tempdir().unwrap();
    let (config, port) = (folder.path().join("n1.yaml"), free_ports(1)[0]);
    fs::write(&config, format!("node: n1\ndata: data\nlisten: 127.0.0.1:{port}\n")).unwrap();
    let _server = Server::start(Command::new(STORMGLASS).args(["serve", "--config"]).arg(&config));
    let asked = health(&format!("127.0.0.1:{port}"));
    assert_eq!(asked.code, 1, "{asked:?}");
    assert!(asked.err.contains("is not a member of a cluster yet"), "{asked:?}");
}

#[test]
fn an_engine_that_stops_writing_says_so_once_and_recovers_with_its_disk() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "memtable_bytes: 4096\n");
    let (server, node, value) = (cluster.serve(1), cluster.address(1), "v".repeat(10_000));
    wait_until("it writes", || stormglass(&["put", "k", &value, "--node", &node]).code == 0);
    // The WAL cannot create its next segment.
    fs::rename(cluster.data(1), folder.path().join("moved")).unwrap();
    wait_until("a write has failed", || stormglass(&["put", "k2", &value, "--node", &node]).code != 0);
    for _ in 0..3 {
        assert_ne!(stormglass(&["put", "k", "v", "--node", &node]).code, 0, "it stays so");
    }
    let asked = health(&node);
    assert_eq!(asked.code, 1, "{asked:?}");
    assert!(asked.err.contains("n1 cannot write: the storage engine is read-only after a failure"), "{asked:?}");
    assert_eq!(stormglass(&["get", "k", "--node", &node]).out, value, "reads go on");
    wait_until("the log says so", || server.log().contains("recovers by itself"));
    let log = server.log();
    assert_eq!(levels(&log).iter().filter(|level| **level == "ERROR").count(), 1, "{log}");
    assert!(log.contains("is now read-only") && log.contains("No such file"), "{log}");

    // As after an unmount: a directory that accepts writes, but is not the node's.
    fs::create_dir(cluster.data(1)).unwrap();
    wait_until("it has tried", || server.log().contains("cannot be reopened yet"));
    fs::rename(folder.path().join("moved"), cluster.data(1)).unwrap();
    wait_until("it writes again", || stormglass(&["put", "k3", "v", "--node", &node]).code == 0);
    assert_eq!(stormglass(&["get", "k", "--node", &node]).out, value);
    let status = stormglass(&["status", "--node", &node, "--json"]);
    assert_eq!(serde_json::from_str::<Value>(&status.out).unwrap()["reopenings"], "1", "{status:?}");
    assert!(server.stop().success(), "signals still reach it");
}

/// Incompressible text, so that each value fills its own block.
fn incompressible(seed: u64) -> String {
    let mut random = engine::world::Rng::from_seed(seed);
    (0..6_000).map(|_| char::from(b'A' + random.below(58) as u8)).collect()
}

#[test]
fn unreadable_rows_are_logged() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "memtable_bytes: 32768\n");
    let (server, node) = (cluster.serve(1), cluster.address(1));
    let tables = || -> Vec<_> {
        let files = fs::read_dir(cluster.data(1)).unwrap().map(|entry| entry.unwrap().path());
        files.filter(|path| path.extension().is_some_and(|kind| kind == "sst")).collect()
    };
    let mut keys = Vec::new();
    wait_until("there is a table", || {
        keys.push(format!("k{}", keys.len()));
        let value = incompressible(keys.len() as u64);
        assert_eq!(stormglass(&["put", &keys[keys.len() - 1], &value, "--node", &node]).code, 0);
        !tables().is_empty()
    });
    assert!(server.stop().success());
    for table in tables() {
        let mut bytes = fs::read(&table).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 0x10;
        fs::write(&table, bytes).unwrap();
    }
    let server = cluster.serve(1);
    let damaged = keys.iter().filter(|key| stormglass(&["get", key, "--node", &node]).code == 3).count();
    assert!(damaged > 0, "a value lies in the middle of the table");
    wait_until("the log says so", || server.log().contains("stored rows cannot be read"));
    let log = server.log();
    assert!(levels(&log).contains(&"ERROR") && log.contains(".sst: corrupt at offset"), "{log}");
}

#[test]
fn log_lines_have_time_level_and_message_including_startup_errors() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "");
    let server = cluster.serve(1);
    assert_eq!(levels(&server.greeting), ["INFO"]);
    let refused = cluster.refuse(1);
    assert_eq!((refused.code, levels(&refused.err)), (3, vec!["ERROR"]), "{refused:?}");
    let json = Command::new(STORMGLASS).args(["serve", "--json", "--config"]).arg(cluster.config(1)).output().unwrap();
    let line: Value = serde_json::from_slice(&json.stderr).unwrap();
    assert!(line["level"] == "ERROR" && line["message"].as_str().unwrap().contains("in use"), "{line}");
}

#[test]
fn a_hangup_changes_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "");
    let server = cluster.serve(1);
    server.signal("HUP");
    wait_until("the log reports it", || server.log().contains("ignoring SIGHUP"));
    assert_eq!(stormglass(&["put", "k", "v", "--node", &cluster.address(1)]).code, 0);
    assert!(server.stop().success());
}

/// Killed when dropped.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Asserts that the node keeps serving after it logs again, and shuts down cleanly.
fn lives_on(mut node: Running, address: &str) {
    wait_until("it serves", || stormglass(&["put", "k", "v", "--node", address]).code == 0);
    for _ in 0..3 {
        signal(node.0.id(), "HUP");
        assert_eq!(stormglass(&["get", "k", "--node", address]).out, "v");
    }
    signal(node.0.id(), "TERM");
    assert!(node.0.wait().unwrap().success());
}

#[test]
fn a_closed_or_full_log_does_not_stop_the_node() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "");
    let serve = || {
        let mut command = Command::new(STORMGLASS);
        command.args(["serve", "--config"]).arg(cluster.config(1));
        command
    };
    let mut child = serve().stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut first = String::new();
    BufReader::new(child.stderr.take().unwrap()).read_line(&mut first).unwrap();
    assert!(first.contains("serves on"), "{first}");
    lives_on(Running(child), &cluster.address(1));

    let Ok(full) = File::options().write(true).open("/dev/full") else { return };
    let child = serve().stdout(full.try_clone().unwrap()).stderr(full).spawn().unwrap();
    lives_on(Running(child), &cluster.address(1));
}

/// Two replicas that must both respond; one is paused while a write waits for it.
struct Waiting {
    cluster: ClusterFiles,
    first: Server,
    second: Server,
    write: Running,
}

impl Waiting {
    fn new(folder: &Path, request_timeout: &str) -> Self {
        let cluster = ClusterFiles::new(folder, 2, &format!("request_timeout: {request_timeout}\n"));
        let (first, second) = (cluster.serve(1), cluster.serve(2));
        let node = cluster.address(1);
        assert_eq!(stormglass(&["put", "k", "v", "--node", &node, "--timeout", "30s"]).code, 0);
        second.signal("STOP");
        // The count includes what the second node asked before the bootstrap.
        let requests = || -> u64 {
            let status = stormglass(&["status", "--node", &node, "--json", "--timeout", "1ms"]);
            serde_json::from_str::<Value>(&status.out).unwrap()["client_requests"].as_str().unwrap().parse().unwrap()
        };
        let before = requests();
        let mut write = Command::new(STORMGLASS);
        write.args(["put", "k", "later", "--node", &node, "--timeout", "50s"]);
        let write = Running(write.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap());
        wait_until("the write has begun", || requests() == before + 1);
        first.signal("TERM");
        Self { cluster, first, second, write }
    }
}

#[test]
fn shutdown_finishes_in_flight_requests() {
    let folder = tempfile::tempdir().unwrap();
    let Waiting { cluster, first, second, mut write } = Waiting::new(folder.path(), "50s");
    wait_until("nothing new is begun", || {
        let refused = stormglass(&["put", "other", "v", "--node", &cluster.address(1), "--timeout", "1ms"]);
        refused.err.contains("not applied: this node is stopping")
    });
    second.signal("CONT");
    let ended = write.0.wait().unwrap();
    assert!(ended.success(), "{ended:?}");
    assert!(first.wait().success());
    let again = cluster.serve(1);
    assert!(again.greeting.contains("the last shutdown was clean"), "{}", again.greeting);
}

#[test]
fn a_request_that_does_not_end_holds_up_a_stop_no_longer_than_the_request_timeout() {
    let folder = tempfile::tempdir().unwrap();
    let Waiting { cluster, first, second, write } = Waiting::new(folder.path(), "100ms");
    wait_until("the log reports it", || first.log().contains("1 requests were not answered within request_timeout"));
    assert!(first.wait().success());
    drop((write, second));
    assert!(cluster.serve(1).greeting.contains("the last shutdown was clean"));
}

#[test]
fn a_second_signal_stops_at_once() {
    let folder = tempfile::tempdir().unwrap();
    let Waiting { first, second, write, .. } = Waiting::new(folder.path(), "50s");
    wait_until("the first signal is logged", || first.log().contains("SIGTERM"));
    first.signal("INT");
    assert_eq!(first.wait().code(), Some(4));
    drop((write, second));
}

#[test]
fn every_command_has_help() {
    let commands = "serve get put delete scan status health cluster metadata keyspace ring bench";
    for command in commands.split(' ') {
        let help = printed(Command::new(STORMGLASS).args([command, "--help"]).output().unwrap());
        assert!(help.code == 0 && help.out.contains("--json"), "{help:?}");
    }
}
