//! The Rust client against real nodes.
//! `sim/tests/full_runs/client.rs` runs it under faults, and `security/client.rs` over TLS.

mod connections;
mod requests;
mod streams;

use stormglass_client::{Client, Error, ErrorCode, Level, Outcome};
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
            let level = Level::All.to_string();
            let read = ["get", "absent", "--consistency", &level, "--node", &files.address(node)];
            wait_until("the node reaches all replicas", || stormglass(&read).code == 1);
        }
        Self { servers, files, _folder: folder }
    }

    fn run(&self, command: &str) {
        let line = format!("{command} --timeout 60s --node {}", self.files.address(1));
        let printed = stormglass(&line.split(' ').collect::<Vec<_>>());
        assert_eq!(printed.code, 0, "{command}: {printed:?}");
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

/// The code of a call that was certainly not applied.
#[track_caller]
fn refusal<T: std::fmt::Debug>(result: Result<T, Error>) -> ErrorCode {
    let error = result.unwrap_err();
    assert_eq!(error.outcome, Outcome::NotApplied, "{error}");
    error.code
}
