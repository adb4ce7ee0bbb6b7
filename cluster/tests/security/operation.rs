//! What an operator relies on: hidden keys, the audit log, bounds on strangers, and the move from plaintext to TLS.
//! `.ci/upgrade/main.py` makes that move under load.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use super::secured::{Secured, run_in};
use crate::support::{ClusterFiles, lacks, wait_until};

#[test]
fn only_a_reader_sees_the_keys_that_a_migration_left_unconverted() {
    if lacks("curl") {
        return;
    }
    let secured = Secured::new();
    let (monitor, reader) = (secured.principal("m", "--monitor"), secured.principal("r", "--read *"));
    secured.must("keyspace create d --kind document --replication 1");
    secured.must(r#"document put secret-key {"a":1,"b":2} --keyspace d"#);
    secured.must(r#"keyspace migration begin d [{"move":{"from":"a","to":"b"}}]"#);
    let path = "/v1/keyspaces/d/migration";
    wait_until("the backfill has reported", || secured.curl_with(&reader, path).1.contains("secret-key"));
    let (status, body) = secured.curl_with(&monitor, path);
    assert!(status == 200 && !body.contains("secret"), "{status} {body}");
}

#[test]
fn a_missing_grant_is_not_reported_as_an_outage_or_an_old_version() {
    if lacks("curl") {
        return;
    }
    let secured = Secured::new();
    secured.principal("a", "--read other");
    for command in ["top --once", "hot", "repair status", "cluster ok-to-stop n1", "scrub", "cluster backup"] {
        let ran = secured.run(&format!("{command} --certs certs --token-file a.token"));
        assert!(ran.code == 2 && ran.err.contains("permission denied"), "{command}: {ran:?}");
    }
    let bench = secured.run("bench --operations 1 --certs certs --token-file a.token");
    assert!(bench.code == 1 && bench.out.contains("permission denied"), "{bench:?}");
}

#[test]
fn monitoring_shows_no_key_or_value_and_no_log_or_file_has_a_token() {
    if lacks("curl") {
        return;
    }
    let secured = Secured::new();
    let (monitor, reader) = (secured.principal("m", "--monitor"), secured.principal("r", "--monitor --read *"));
    secured.must("metadata set password secret-value");
    secured.must("keyspace create private --replication 1");
    let burst = ["batch get"].into_iter().chain(["secret-key"; 200]).collect::<Vec<_>>().join(" ");
    wait_until("the key is hot", || {
        secured.run(&format!("{burst} --certs certs/root"));
        secured.curl_with(&reader, "/v1/system/hot").1.contains("secret-key")
    });
    for path in [
        "system/hot",
        "system/hot?node=all",
        "system/history",
        "system/history?node=all",
        "system/requests",
        "overview",
    ] {
        let (status, body) = secured.curl_with(&monitor, &format!("/v1/{path}"));
        assert!(status == 200 && !body.contains("secret"), "{path}: {status} {body}");
    }
    let hot = secured.run("hot --json --certs certs --token-file m.token");
    assert!(hot.out.contains("(hidden)") && !hot.out.contains("secret"), "{hot:?}");
    assert!(secured.must("system history").contains("secret-value"));
    let other = secured.principal("o", "--read other");
    assert_eq!(secured.curl_with(&other, "/v1/keyspaces").1.trim(), r#"{"keyspaces":[]}"#);
    assert_eq!(secured.curl_with(&other, "/v1/keys/secret-key?keyspace=private").0, 403);

    let audit = || std::fs::read_to_string(secured.path("audit.jsonl")).unwrap();
    wait_until("the denial is audited", || {
        audit().contains(r#""outcome":"permission_denied","principal":"o","target":"private""#)
    });
    let created = audit().lines().find(|line| line.contains(r#""action":"create_keyspace""#)).unwrap().to_string();
    assert!(created.contains(r#""denied":false,"outcome":"ok","principal":"root","target":"private""#), "{created}");
    assert!(created.contains(r#""address":"127.0.0.1:"#), "{created}");
    assert!(!audit().contains("secret"), "{}", audit());
    let stored = secured.must("metadata get principal/") + &audit() + &secured.server.log();
    assert!([monitor, reader, other].iter().all(|token| !stored.contains(token)));
}

#[test]
fn idle_strangers_are_evicted_and_lock_nobody_out() {
    if lacks("curl") {
        return;
    }
    let secured = Secured::new();
    let http = format!("127.0.0.1:{}", secured.http);
    for (address, lifetime) in [(&secured.address, 5), (&http, 10)] {
        let began = Instant::now();
        let mut idle: Vec<TcpStream> = (0..200).map(|_| TcpStream::connect(address).unwrap()).collect();
        secured.must("status");
        assert_eq!(secured.curl("/health", &[]).0, 200);
        let mut is_closed = |place: usize| {
            idle[place].set_read_timeout(Some(Duration::from_secs(30))).unwrap();
            idle[place]
                .read(&mut [0])
                .map_or_else(|error| error.kind() == std::io::ErrorKind::ConnectionReset, |read| read == 0)
        };
        assert!(is_closed(0) && began.elapsed().as_secs() < lifetime, "the oldest is evicted before its time");
        assert!(is_closed(199));
    }
    let mut endless = TcpStream::connect(&http).unwrap();
    endless.write_all(b"GET / HTTP/1.1\r\n").unwrap();
    assert!((0..100_000).any(|_| endless.write_all(&[b'a'; 1_024]).is_err()), "its input is bounded");
}

#[test]
fn a_plaintext_cluster_moves_to_tls_one_node_at_a_time() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 3, "");
    let mut servers: Vec<_> = (1..=3).map(|node| files.serve(node)).collect();
    run_in(&folder, "cert init n1 n2 n3");
    let plain: Vec<String> = (1..=3).map(|node| std::fs::read_to_string(files.config(node)).unwrap()).collect();
    for (mode, credentials) in [("permissive", ""), ("enforced", " --certs certs/root")] {
        for node in 1..=3 {
            let security = format!("security: {{ certs: certs/n{node}, mode: {mode} }}\n");
            std::fs::write(files.config(node), plain[node - 1].clone() + &security).unwrap();
            assert!(servers.remove(0).stop().success());
            servers.push(files.serve(node));
            for through in 1..=3 {
                let put = format!("put k {mode} --consistency all --node {}{credentials}", files.address(through));
                wait_until(&format!("n{through} reaches all nodes while n{node} is {mode}"), || {
                    run_in(&folder, &put).code == 0
                });
            }
        }
    }
    assert_eq!(run_in(&folder, &format!("get k --node {}", files.address(1))).code, 2);
}
