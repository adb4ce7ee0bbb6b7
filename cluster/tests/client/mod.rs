//! The Rust client against real nodes.
//! `sim/tests/full_runs/client.rs` runs it under faults, and `security/client.rs` over TLS.

mod connections;
mod requests;
mod streams;

use stormglass_client::{Client, Error, ErrorCode, Outcome};
use tempfile::TempDir;

use crate::support::{ClusterFiles, PATIENCE, Server, stormglass, wait_until};

struct Nodes {
    servers: Vec<Server>,
    files: ClusterFiles,
    _folder: TempDir,
}

impl Nodes {
    fn start(count: usize) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let files = ClusterFiles::new(folder.path(), count, &format!("replication: {count}\n"));
        let servers = (1..=count).map(|node| files.serve(node)).collect();
        for node in 1..=count {
            let read = ["get", "absent", "--consistency", "all", "--node", &files.address(node)];
            wait_until("the node reaches all replicas", || stormglass(&read).code == 1);
        }
        Self { servers, files, _folder: folder }
    }

    fn in_three_data_centres() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let files = ClusterFiles::new(folder.path(), 3, "");
        let mut servers = Vec::new();
        let mut init = "cluster init --partitions 16 --timeout 60s".to_string();
        for node in 1..=3 {
            let address = files.address(node);
            std::fs::write(files.config(node), format!("node: n{node}\ndata: data-n{node}\nlisten: {address}\n"))
                .unwrap();
            servers.push(files.serve(node));
            init += &format!(" n{node}={address} --zone n{node}=centre-{node}");
        }
        must_run(&init);
        Self { servers, files, _folder: folder }
    }

    fn run(&self, command: &str) {
        must_run(&format!("{command} --timeout 60s --node {}", self.files.address(1)));
    }

    async fn client(&self) -> Client {
        Client::builder().timeout(PATIENCE).connect(self.files.address(1)).await.unwrap()
    }

    /// Creates the keyspace `k`, and returns a client of it.
    async fn keyspace(&self, options: &str) -> Client {
        self.run(&format!("keyspace create k --replication {} {options}", self.servers.len()));
        self.client().await.keyspace("k")
    }
}

fn must_run(command: &str) {
    let printed = stormglass(&command.split(' ').collect::<Vec<_>>());
    assert_eq!(printed.code, 0, "{command}: {printed:?}");
}

/// The code of a call that was certainly not applied.
#[track_caller]
fn refusal<T: std::fmt::Debug>(result: Result<T, Error>) -> ErrorCode {
    let error = result.unwrap_err();
    assert_eq!(error.outcome, Outcome::NotApplied, "{error}");
    error.code
}
