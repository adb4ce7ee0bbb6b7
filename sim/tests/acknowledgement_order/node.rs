//! A one-node cluster on loopback. The node is killed when its handle is dropped.

use std::fs;
use std::io::{self, BufRead, BufReader};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};

/// The node's files and address.
pub(crate) struct Setup {
    /// Contains the configuration file and the data directory.
    pub(crate) folder: PathBuf,
    pub(crate) config: PathBuf,
    pub(crate) data: PathBuf,
    pub(crate) address: String,
}

impl Setup {
    /// Writes the configuration file, with `extra` appended.
    pub(crate) fn new(folder: &Path, extra: &str) -> Self {
        // Below the ephemeral range, so that no outgoing connection takes the port while the node is down.
        let first = 10_000 + std::process::id() % 100 * 200;
        let mut addresses = (first..30_000).map(|port| format!("127.0.0.1:{port}"));
        let address = addresses.find(|address| TcpListener::bind(address.as_str()).is_ok()).unwrap();
        let config = folder.join("n1.yaml");
        let text = format!("node: n1\ndata: data-n1\nnodes:\n  n1: {address}\npartitions: 16\n{extra}");
        fs::write(&config, text).unwrap();
        Self { folder: folder.to_path_buf(), config, data: folder.join("data-n1"), address }
    }
}

/// A running node.
pub(crate) struct Server(Child);

impl Server {
    /// Starts the node and waits until it serves requests.
    pub(crate) fn start(command: &mut Command) -> Self {
        let mut server = Self(command.stderr(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap());
        let mut errors = BufReader::new(server.0.stderr.take().unwrap());
        let mut log = String::new();
        while !log.contains("serves on") {
            assert!(errors.read_line(&mut log).unwrap() > 0, "the node exited during startup: {log}");
        }
        // Keep draining the log, so that the pipe never fills.
        std::thread::spawn(move || io::copy(&mut errors, &mut io::sink()));
        server
    }

    pub(crate) fn process(&self) -> u32 {
        self.0.id()
    }

    /// Sends SIGTERM and waits for the node to exit.
    pub(crate) fn stop(mut self) -> ExitStatus {
        assert!(Command::new("kill").arg("-TERM").arg(self.process().to_string()).status().unwrap().success());
        self.0.wait().unwrap()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
