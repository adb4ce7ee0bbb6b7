//! What default settings must not do, on real processes: expose a port, keep one copy, trust a copy of files, or hide a value.
//! Each test sets no option that would make it safer.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::http::served::Served;
use crate::security::secured::{Secured, run_in};
use crate::support::{ClusterFiles, Printed, STORMGLASS, Server, free_ports, printed, stormglass, wait_until};

fn ask(address: &str, words: &str) -> Printed {
    stormglass(&words.split(' ').chain(["--node", address]).collect::<Vec<_>>())
}

#[track_caller]
fn must(address: &str, words: &str) -> String {
    let printed = ask(address, words);
    assert_eq!(printed.code, 0, "{words}: {printed:?}");
    printed.out
}

fn serve(config: &Path) -> Server {
    Server::start(Command::new(STORMGLASS).args(["serve", "--config"]).arg(config))
}

#[test]
fn a_port_beyond_loopback_needs_security_or_a_declaration() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("n1.yaml");
    let check = |keys: &str, flags: &[&str], variables: &[(&str, &str)]| {
        fs::write(&file, format!("node: n1\ndata: data\nnodes: {{ n1: '127.0.0.1:7101' }}\n{keys}\n")).unwrap();
        let mut command = Command::new(STORMGLASS);
        command.args(["serve", "--check", "--config"]).arg(&file).args(flags).envs(variables.iter().copied());
        printed(command.output().unwrap())
    };
    for open in ["listen: 0.0.0.0:7101", "http: '[::]:8101'", "dynamodb: 0.0.0.0:8000"] {
        let refused = check(open, &[], &[]);
        assert!(refused.code == 2 && refused.err.contains("stormglass cert init n1"), "{open}: {refused:?}");
        assert_eq!(check(&format!("{open}\ninsecure: true"), &[], &[]).code, 0);
        assert_eq!(check(open, &["--insecure"], &[]).code, 0);
        assert_eq!(check(open, &[], &[("STORMGLASS_INSECURE", "true")]).code, 0);
    }
}

#[test]
fn a_foreign_host_name_gets_no_rows() {
    let served = Served::new();
    let status = |host: &str| {
        let url = format!("http://127.0.0.1:{}/v1/keys", served.port);
        let options =
            ["-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", "-H", &format!("Host: {host}"), &url];
        printed(Command::new("curl").args(options).output().unwrap()).out
    };
    assert_eq!(["rebound.example:8101", "localhost:8101", "127.0.0.1"].map(status), ["421", "200", "200"]);
}

#[test]
fn scans_schemas_and_exports_hide_and_leak_nothing() {
    let served = Served::new();
    served.keyspace("carts", "siblings");
    for value in ["milk", "tea"] {
        served.must(&format!("put ann {value} --keyspace carts"));
    }
    let row: Value = serde_json::from_str(&served.must("scan --keyspace carts")).unwrap();
    assert_eq!(row["other_siblings"], 1);
    assert_eq!(served.expect(200, "GET /v1/keys?keyspace=carts", "")["rows"][0]["other_siblings"], 1);
    assert!(must(&served.node, "scan --keyspace carts").contains("\t(and 1 sibling)"));

    served.must("keyspace create people --kind wide --family about");
    assert_eq!(served.command("scan --keyspace people").code, 2);

    served.must("keyspace create users --kind document");
    for (query, status) in [("", 400), ("?refuse=false", 200)] {
        served.expect(200, &format!("PUT /v1/keyspaces/users/schema{query}"), r#"{"required": ["email"]}"#);
        served.expect(status, "PUT /v1/documents/users/ada", "{}");
    }

    let file = served.folder.path().join("users.jsonl");
    served.must(&format!("export {} --keyspace users", file.display()));
    assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o077, 0);
}

#[test]
fn a_lone_founder_is_pinned_before_it_grows_to_three_copies() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 1, "");
    let (founder, first) = (files.serve(1), files.address(1));
    wait_until("the cluster has formed", || ask(&first, "put account open").code == 0);
    must(&first, "keyspace create following");
    must(&first, "keyspace create single --replication 1");
    let addresses = free_ports(2).into_iter().map(|port| format!("127.0.0.1:{port}"));
    let joining: Vec<(String, Server)> = (2..)
        .zip(addresses)
        .map(|(node, address)| {
            fs::write(files.config(node), format!("node: n{node}\ndata: data-n{node}\nlisten: {address}\n")).unwrap();
            (format!("cluster add n{node} {address}"), serve(&files.config(node)))
        })
        .collect();

    let refused = ask(&first, &joining[0].0);
    let message = refused.err.split_whitespace().collect::<Vec<_>>().join(" ");
    let key = message.split('`').find(|part| part.starts_with("cluster: ")).unwrap_or_else(|| panic!("{refused:?}"));
    founder.stop();
    fs::write(files.config(1), format!("{}{key}\n", fs::read_to_string(files.config(1)).unwrap())).unwrap();
    let _founder = files.serve(1);
    joining.iter().for_each(|(add, _)| wait_until("the node is added", || ask(&first, add).code == 0));
    must(&first, "cluster rebalance");

    let replicas = |keyspace: &str| {
        let read: Value =
            serde_json::from_str(&must(&first, &format!("put k v --consistency all --report --json{keyspace}")))
                .unwrap();
        read["report"]["required"].clone()
    };
    assert_eq!(["", " --keyspace following", " --keyspace single"].map(replicas), [3, 3, 1]);
}

#[test]
fn a_copy_of_files_counts_in_no_quorum_until_its_witness_is_back() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 3, "");
    let [first, second, third] = [1, 2, 3].map(|node| files.serve(node));
    wait_until("all replicas serve", || ask(&files.address(1), "put account open --consistency all").code == 0);
    let copy = folder.path().join("copy");
    third.signal("STOP");
    assert!(Command::new("cp").arg("-a").arg(files.data(3)).arg(&copy).status().unwrap().success());
    third.signal("CONT");
    first.stop();
    wait_until("two replicas serve", || ask(&files.address(2), "put account locked").code == 0);
    // Before it has stored what it has seen of n3.
    second.kill();
    third.kill();
    fs::remove_dir_all(files.data(3)).unwrap();
    fs::rename(&copy, files.data(3)).unwrap();

    let (_first, third) = (files.serve(1), files.serve(3));
    assert!(third.greeting.contains("a copy of files"), "{}", third.greeting);
    assert_ne!(ask(&files.address(1), "get account --timeout 4s").code, 0);
    let second = files.serve(2);
    wait_until("n3 is rebuilt", || third.log().contains("is rebuilt from the other replicas"));
    wait_until("all replicas serve", || ask(&files.address(1), "get other --consistency all").code == 1);
    second.kill();
    wait_until("a quorum serves", || ask(&files.address(3), "get account").code == 0);
    assert_eq!(must(&files.address(3), "get account").trim(), "locked");
}

/// The contents of every file below a folder.
fn contents(folder: &Path) -> Vec<(PathBuf, Vec<u8>)> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.extend(contents(&path));
        } else {
            files.push((path.clone(), fs::read(&path).unwrap()));
        }
    }
    files
}

/// Reverts a folder as a snapshot of its device would: a file that still exists keeps its inode.
fn revert(folder: &Path, snapshot: &[(PathBuf, Vec<u8>)]) {
    for (path, _) in contents(folder) {
        if !snapshot.iter().any(|(kept, _)| *kept == path) {
            fs::remove_file(path).unwrap();
        }
    }
    for (path, bytes) in snapshot {
        fs::write(path, bytes).unwrap();
    }
}

#[test]
fn a_witness_that_shuts_down_right_after_a_write_detects_a_snapshot_without_it() {
    for coordinator in [2, 3] {
        let folder = tempfile::tempdir().unwrap();
        let files = ClusterFiles::new(folder.path(), 3, "");
        let [first, second, third] = [1, 2, 3].map(|node| files.serve(node));
        wait_until("all replicas serve", || ask(&files.address(1), "put account open --consistency all").code == 0);
        first.stop();
        // The metadata must not change after the snapshot, or its log would show the rollback.
        wait_until("the others have a leader", || ask(&files.address(2), "metadata get cluster").code == 0);
        third.signal("STOP");
        let snapshot = contents(&files.data(3));
        third.signal("CONT");
        wait_until("two replicas serve", || ask(&files.address(coordinator), "put account locked").code == 0);
        second.stop();
        third.kill();
        revert(&files.data(3), &snapshot);

        let _others = [2, 1].map(|node| files.serve(node));
        let third = files.serve(3);
        assert!(!third.greeting.contains("a copy of files"), "{}", third.greeting);
        wait_until("the rollback is detected", || (third.log() + &third.greeting).contains("was rolled back"));
        wait_until("a quorum serves", || ask(&files.address(3), "get account").code == 0);
        assert_eq!(must(&files.address(3), "get account").trim(), "locked");
    }
}

#[test]
fn a_revoked_certificate_stays_revoked_when_its_name_returns() {
    let secured = Secured::new();
    let reads = |holder: &str| secured.run(&format!("scan --certs certs/{holder}")).code == 0;
    let issue = |holder: &str| assert_eq!(run_in(&secured.folder, &format!("cert client {holder}")).code, 0);
    issue("ada");
    secured.must("access create ada --read *");
    assert!(reads("ada"));
    secured.must("access drop ada");
    secured.must("access create ada --read *");
    assert!(!reads("ada"));
    issue("ada");
    assert!(reads("ada"));
}

#[test]
fn the_certificate_of_a_removed_node_is_no_administrator() {
    let folder = tempfile::tempdir().unwrap();
    assert_eq!(run_in(&folder, "cert init n1 n2").code, 0);
    let addresses: Vec<String> = free_ports(2).into_iter().map(|port| format!("127.0.0.1:{port}")).collect();
    let servers = [1, 2].map(|node| {
        let (file, address) = (folder.path().join(format!("n{node}.yaml")), &addresses[node - 1]);
        fs::write(
            &file,
            format!("node: n{node}\ndata: data-n{node}\nlisten: {address}\nsecurity: {{ certs: certs/n{node} }}\n"),
        )
        .unwrap();
        serve(&file)
    });
    let succeeds = |words: &str, holder: &str| {
        run_in(&folder, &format!("{words} --node {} --certs certs/{holder}", addresses[0])).code == 0
    };
    assert_eq!(run_in(&folder, &format!("cluster init n1={} --certs certs/root", addresses[0])).code, 0);
    wait_until("n2 is added", || succeeds(&format!("cluster add n2 {}", addresses[1]), "root"));
    assert!(succeeds("keyspace create before", "n2"));
    wait_until("n2 is removed", || succeeds("cluster remove n2", "root"));
    assert!(!succeeds("keyspace create after", "n2") && !succeeds("scan", "n2"));
    wait_until("n1 ends its connections with n2", || servers[0].log().contains("was revoked"));
}

#[test]
fn the_certificate_of_a_removed_node_stays_revoked_when_a_new_voter_has_its_name() {
    let folder = tempfile::tempdir().unwrap();
    assert_eq!(run_in(&folder, "cert init n1 n2 n3").code, 0);
    let addresses: Vec<String> = free_ports(4).into_iter().map(|port| format!("127.0.0.1:{port}")).collect();
    let start = |node: &str, address: &str, holder: &str| {
        let file = folder.path().join(format!("{holder}.yaml"));
        let text =
            format!("node: {node}\ndata: data-{holder}\nlisten: {address}\nsecurity: {{ certs: certs/{holder} }}\n");
        fs::write(&file, text).unwrap();
        serve(&file)
    };
    let administer = |words: &str| run_in(&folder, &format!("{words} --node {} --certs certs/root", addresses[0]));
    let three_vote = || administer("cluster status").out.matches("voter").count() == 2;
    fs::rename(folder.path().join("certs/n3"), folder.path().join("certs/former")).unwrap();
    let _others = [start("n1", &addresses[0], "n1"), start("n2", &addresses[1], "n2")];
    let former = start("n3", &addresses[2], "former");
    assert_eq!(run_in(&folder, &format!("cluster init n1={} --certs certs/root", addresses[0])).code, 0);
    wait_until("n2 is added", || administer(&format!("cluster add n2 {}", addresses[1])).code == 0);
    wait_until("n3 is added", || administer(&format!("cluster add n3 {}", addresses[2])).code == 0);
    wait_until("three vote", three_vote);
    former.stop();
    wait_until("n3 is removed", || administer("cluster remove n3").code == 0);

    assert_eq!(run_in(&folder, "cert node n3").code, 0);
    let _new = start("n3", &addresses[3], "n3");
    wait_until("the new n3 is added", || administer(&format!("cluster add n3 {}", addresses[3])).code == 0);
    wait_until("three vote again", three_vote);
    let former = start("n3", &addresses[2], "former");
    wait_until("the former n3 is refused", || (former.log() + &former.greeting).contains("was revoked"));
}
