//! What monitors, auditors and load balancers see of a secured node.

use std::process::Command;

use super::secured::{Secured, run_in};
use crate::support::{ClusterFiles, free_ports, lacks, printed, wait_until};

#[test]
fn the_hot_keys_of_a_truncated_keyspace_are_not_shown_as_the_default_keyspaces() {
    if lacks("curl") {
        return;
    }
    let secured = Secured::new();
    secured.must("keyspace create payroll");
    secured.must("put --keyspace payroll salary 100");
    let operator = secured.principal("operator", "--monitor --read=");
    secured.must(&format!("batch get --keyspace payroll{}", " salary".repeat(200)));
    assert!(secured.must("system hot --json").contains("salary"));
    secured.must("keyspace truncate payroll");
    let (status, rows) = secured.curl_with(&operator, "/v1/system/hot");
    assert!(status == 200 && !rows.contains("salary"), "{rows}");
}

#[test]
fn a_denial_names_the_address_of_its_client() {
    if lacks("curl") {
        return;
    }
    let secured = Secured::new();
    let token = secured.principal("shop", "--read orders");
    assert_eq!(secured.curl("/v1/keys/k", &[]).0, 401);
    assert_eq!(secured.curl_with(&token, "/v1/keys/k").0, 403);
    assert_eq!(secured.curl_with("malformed", "/v1/keys/k").0, 401);
    assert_eq!(secured.run("get k --certs certs/root --token-file shop.token").code, 2);
    let denials = || {
        let log = std::fs::read_to_string(secured.path("audit.jsonl")).unwrap();
        Vec::from_iter(log.lines().filter(|line| line.contains(r#""denied":true"#)).map(String::from))
    };
    wait_until("the denials are logged", || denials().len() >= 4);
    assert!(denials().iter().all(|line| line.contains(r#""address":"127.0.0.1:"#)), "{:?}", denials());
    assert_eq!(secured.curl("/ready", &["--http1.0", "--no-alpn", "-H", "Host:"]).0, 200);
}

#[test]
fn a_permissive_node_counts_all_that_it_serves_in_plaintext() {
    if lacks("curl") {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    assert_eq!(run_in(&folder, "cert init n1").code, 0);
    let http = free_ports(1)[0];
    let extra = format!("http: 127.0.0.1:{http}\nsecurity: {{ certs: certs/n1, mode: permissive }}\n");
    let files = ClusterFiles::new(folder.path(), 1, &extra);
    let secured = Secured { address: files.address(1), http, server: files.serve(1), folder };
    wait_until("the node is ready", || secured.curl("/ready", &[]).0 == 200);
    let bearer = format!("Authorization: Bearer {}", secured.principal("shop", "--read="));
    for (path, header) in [("/ready", "A: b"), ("/v1/keys", &bearer), ("/v1/keys", "Authorization: Basic YTpi")] {
        let url = format!("http://127.0.0.1:{http}{path}");
        let curl = Command::new("curl").args(["-sf", "--noproxy", "*", "-H", header, &url]).output().unwrap();
        assert_eq!(printed(curl).code, 0, "{path} {header}");
    }
    assert_eq!(secured.run("put k v").code, 0);
    let metrics = secured.curl("/metrics", &[]).1;
    assert!(
        metrics.contains("stormglass_requests_plaintext_total{} 4")
            || metrics.contains("stormglass_requests_plaintext_total 4"),
        "{metrics}"
    );
}
