//! A secured node with one keyspace of each kind, and a principal for each role.
//! Commands are written as one string, whose words are separated by single spaces.

use std::path::PathBuf;
use std::process::Command;

use crate::support::{ClusterFiles, Printed, STORMGLASS, Server, free_ports, printed, wait_until};

/// Each role's letter in the tables of expectations, and its grants. `K` stands for each keyspace of the tests.
pub(crate) const ROLES: [(char, &str); 7] = [
    ('o', "--admin other"),
    ('r', "--read K"),
    ('w', "--write K"),
    ('b', "--read K --write K"),
    ('a', "--admin K"),
    ('m', "--monitor"),
    ('c', "--cluster-admin"),
];

const KEYSPACES: [&str; 4] = ["kv", "docs", "wide", "scratch"];

pub(crate) struct Secured {
    pub(crate) folder: tempfile::TempDir,
    pub(crate) address: String,
    pub(crate) http: u16,
    pub(crate) server: Server,
}

/// Runs `stormglass` in a folder.
pub(crate) fn run_in(folder: &tempfile::TempDir, words: &str) -> Printed {
    printed(Command::new(STORMGLASS).current_dir(folder).args(words.split(' ')).output().unwrap())
}

impl Secured {
    pub(crate) fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(run_in(&folder, "cert init n1=db.example n2").code, 0);
        Self::with_certificates(folder)
    }

    /// Starts the node, with the certificates in `certs/n1` and `certs/root`.
    pub(crate) fn with_certificates(folder: tempfile::TempDir) -> Self {
        let http = free_ports(1)[0];
        let extra = format!("http: 127.0.0.1:{http}\nsecurity: {{ certs: certs/n1, audit_log: audit.jsonl }}\n");
        let files = ClusterFiles::new(folder.path(), 1, &extra);
        let secured = Self { address: files.address(1), http, server: files.serve(1), folder };
        wait_until("the node is ready", || secured.curl("/ready", &[]).0 == 200);
        secured
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub(crate) fn run(&self, words: &str) -> Printed {
        run_in(&self.folder, &format!("{words} --node {}", self.address))
    }

    /// Runs a command as `root`, which must succeed, and returns its output.
    pub(crate) fn must(&self, words: &str) -> String {
        let printed = self.run(&format!("{words} --certs certs/root"));
        assert_eq!(printed.code, 0, "{words}: {printed:?}");
        printed.out.trim().to_string()
    }

    /// Creates a principal, and returns its token. The token is also in the file `NAME.token`.
    pub(crate) fn principal(&self, name: &str, options: &str) -> String {
        let token = self.must(&format!("access create {name} {options} --token"));
        std::fs::write(self.path(&format!("{name}.token")), &token).unwrap();
        token
    }

    /// Creates the keyspaces, and returns each role's token.
    pub(crate) fn roles(&self) -> Vec<(char, String)> {
        for keyspace in ["kv --conflict linearizable", "docs --kind document", "wide --kind wide --family f"] {
            self.must(&format!("keyspace create {keyspace} --replication 1"));
        }
        let create = |(letter, grants): (char, &str)| {
            let grants = if grants.contains('K') {
                KEYSPACES.map(|name| grants.replace('K', name)).join(" ")
            } else {
                grants.into()
            };
            (letter, self.principal(&letter.to_string(), &grants))
        };
        ROLES.map(create).into()
    }

    /// Revokes a principal's only token.
    pub(crate) fn revoke(&self, name: &str) {
        let listed = self.must("access list --json");
        let mut principals = listed.lines().map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
        let principal = principals.find(|principal| principal["name"] == name).unwrap();
        self.must(&format!("access revoke {name} --token {}", principal["tokens"][0]["id"].as_str().unwrap()));
    }

    /// Returns the status, which is 0 if TLS failed, and the body.
    pub(crate) fn curl(&self, path: &str, options: &[&str]) -> (u16, String) {
        let mut curl = Command::new("curl");
        curl.current_dir(&self.folder).args([
            "-s",
            "--noproxy",
            "*",
            "-w",
            "%{http_code}",
            "--cacert",
            "certs/root/ca.crt",
        ]);
        let out =
            printed(curl.args(options).arg(format!("https://127.0.0.1:{}{path}", self.http)).output().unwrap()).out;
        let (body, status) = out.split_at(out.len() - 3);
        (status.parse().unwrap(), body.to_string())
    }

    pub(crate) fn curl_with(&self, token: &str, path: &str) -> (u16, String) {
        self.curl(path, &["-H", &format!("Authorization: Bearer {token}")])
    }
}
