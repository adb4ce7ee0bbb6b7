//! Real processes for tests: nodes on loopback, commands with their output, ports that are free.
//! A node that a test leaves behind is killed when its handle is dropped.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// The program under test.
pub(crate) const STORMGLASS: &str = env!("CARGO_BIN_EXE_stormglass");

/// Longer than anything here takes on a busy machine.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);

/// What a finished command printed.
#[derive(Debug)]
pub(crate) struct Printed {
    pub(crate) code: i32,
    pub(crate) out: String,
    pub(crate) err: String,
}

/// Runs the program to its end.
pub(crate) fn stormglass(arguments: &[&str]) -> Printed {
    printed(Command::new(STORMGLASS).args(arguments).output().unwrap())
}

pub(crate) fn printed(output: Output) -> Printed {
    Printed {
        code: output.status.code().unwrap_or(-1),
        out: String::from_utf8(output.stdout).unwrap(),
        err: String::from_utf8(output.stderr).unwrap(),
    }
}

/// Chooses the size of a slow test. `.ci/night` sets `THOROUGH`.
pub(crate) fn quick_or_thorough<T>(quick: T, thorough: T) -> T {
    if std::env::var_os("THOROUGH").is_some() { thorough } else { quick }
}

/// Reports that the current test cannot run on this machine. CI skips nothing, so there it fails.
#[track_caller]
pub(crate) fn skip(reason: &str) {
    assert!(std::env::var_os("CI").is_none(), "{reason}");
    // Not `println!`, which is shown only when a test fails.
    let _ = writeln!(std::io::stderr(), "skipped: {}: {reason}", thread::current().name().unwrap_or("a test"));
}

/// Whether the current test is skipped because this program is not installed.
#[track_caller]
pub(crate) fn lacks(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_missing = !std::env::split_paths(&path).any(|folder| folder.join(program).is_file());
    if is_missing {
        skip(&format!("{program} is not installed"));
    }
    is_missing
}

/// Unused ports that no other test of this process gets. They lie below the ephemeral range, so that no outgoing connection takes one
/// before its node listens.
pub(crate) fn free_ports(count: usize) -> Vec<u16> {
    static TAKEN: AtomicU32 = AtomicU32::new(0);
    let first = std::process::id() % 100 * 200;
    let next = || 10_000 + ((first + TAKEN.fetch_add(1, Ordering::Relaxed)) % 20_000) as u16;
    std::iter::repeat_with(next).filter(|port| TcpStream::connect(("127.0.0.1", *port)).is_err()).take(count).collect()
}

/// Configuration files of a cluster, one a node, in a folder.
pub(crate) struct ClusterFiles {
    pub(crate) folder: PathBuf,
    pub(crate) ports: Vec<u16>,
}

impl ClusterFiles {
    pub(crate) fn new(folder: &Path, nodes: usize, extra: &str) -> Self {
        let ports = free_ports(nodes);
        let members: String = (1..).zip(&ports).map(|(node, port)| format!("  n{node}: 127.0.0.1:{port}\n")).collect();
        for node in 1..=nodes {
            let text = format!("node: n{node}\ndata: data-n{node}\nnodes:\n{members}partitions: 16\n{extra}");
            std::fs::write(folder.join(format!("n{node}.yaml")), text).unwrap();
        }
        Self { folder: folder.to_path_buf(), ports }
    }

    pub(crate) fn config(&self, node: usize) -> PathBuf {
        self.folder.join(format!("n{node}.yaml"))
    }

    pub(crate) fn data(&self, node: usize) -> PathBuf {
        self.folder.join(format!("data-n{node}"))
    }

    pub(crate) fn address(&self, node: usize) -> String {
        format!("127.0.0.1:{}", self.ports[node - 1])
    }

    /// Starts a node and waits until it serves.
    pub(crate) fn serve(&self, node: usize) -> Server {
        Server::start(Command::new(STORMGLASS).args(["serve", "--config"]).arg(self.config(node)))
    }

    /// Starts a node that must fail to start, and waits for it to exit.
    pub(crate) fn refuse(&self, node: usize) -> Printed {
        printed(Command::new(STORMGLASS).args(["serve", "--config"]).arg(self.config(node)).output().unwrap())
    }
}

/// A running node.
pub(crate) struct Server {
    child: Child,
    /// Its log up to the moment that it was ready.
    pub(crate) greeting: String,
    /// Its log after that.
    log: Arc<Mutex<String>>,
}

impl Server {
    pub(crate) fn start(command: &mut Command) -> Self {
        let mut child = command.stderr(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap();
        let mut errors = BufReader::new(child.stderr.take().unwrap());
        let mut greeting = String::new();
        while !greeting.contains("serves on") {
            let mut line = String::new();
            if errors.read_line(&mut line).unwrap() == 0 {
                panic!("the node ended before it served: {greeting}{:?}", child.wait());
            }
            greeting.push_str(&line);
        }
        // Keep draining the log, so that the pipe never fills.
        let log = Arc::new(Mutex::new(String::new()));
        let rest = log.clone();
        thread::spawn(move || {
            for line in errors.lines().map_while(Result::ok) {
                rest.lock().push_str(&format!("{line}\n"));
            }
        });
        Self { child, greeting, log }
    }

    /// Its resident memory without mapped files; `None` on systems other than Linux.
    pub(crate) fn anonymous_kib(&self) -> Option<u64> {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.child.id())).ok()?;
        let line = status.lines().find_map(|line| line.strip_prefix("RssAnon:"))?;
        Some(line.trim_end_matches("kB").trim().parse().unwrap())
    }

    /// Its log since it was ready.
    pub(crate) fn log(&self) -> String {
        self.log.lock().clone()
    }

    /// Sends a signal by its name, such as `TERM`.
    pub(crate) fn signal(&self, name: &str) {
        signal(self.child.id(), name);
    }

    /// Waits for it to exit.
    pub(crate) fn wait(mut self) -> ExitStatus {
        self.child.wait().unwrap()
    }

    /// kill -9.
    pub(crate) fn kill(mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    /// Sends SIGTERM and waits for a clean exit.
    pub(crate) fn stop(self) -> ExitStatus {
        self.signal("TERM");
        self.wait()
    }

    pub(crate) fn is_running(&mut self) -> bool {
        self.child.try_wait().unwrap().is_none()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        if thread::panicking() {
            let log = self.log();
            let last = Vec::from_iter(log.lines().rev().take(20));
            eprintln!("{}{}", self.greeting, String::from_iter(last.iter().rev().flat_map(|line| [line, "\n"])));
        }
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Sends a signal by its name to a process of this test.
pub(crate) fn signal(process: u32, name: &str) {
    assert!(Command::new("kill").args([&format!("-{name}"), &process.to_string()]).status().unwrap().success());
    if name == "STOP" {
        // The other threads go on serving until the one that takes the signal is scheduled.
        wait_until("the process has stopped", || is_stopped(process));
    }
}

/// True without `/proc`, where it cannot tell.
fn is_stopped(process: u32) -> bool {
    let threads = std::fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten().flatten();
    let mut states = threads.filter_map(|thread| std::fs::read_to_string(thread.path().join("status")).ok());
    states.all(|status| status.contains("State:\tT"))
}

/// Polls until `look` returns true; panics with `what` on timeout. Most polls start a process, so a long wait polls less often and
/// leaves the cores to other tests.
pub(crate) fn wait_until(what: &str, mut look: impl FnMut() -> bool) {
    let started = Instant::now();
    while !look() {
        assert!(started.elapsed() < PATIENCE, "waited in vain until {what}");
        thread::sleep((started.elapsed() / 4).clamp(Duration::from_millis(5), Duration::from_millis(200)));
    }
}

/// The sizes and paths of the files with this prefix.
pub(crate) fn listed(folder: &Path, prefix: &str) -> Vec<(u64, PathBuf)> {
    let entries = std::fs::read_dir(folder).unwrap().flatten();
    let entries = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(prefix));
    entries.filter_map(|entry| Some((entry.metadata().ok()?.len(), entry.path()))).collect()
}

/// Overwrites four bytes at each of these percentages of the largest such file.
pub(crate) fn rot(folder: &Path, prefix: &str, percentages: impl IntoIterator<Item = u64>) {
    let (bytes, path) = listed(folder, prefix).into_iter().max().unwrap();
    let file = std::fs::OpenOptions::new().write(true).open(path).unwrap();
    percentages.into_iter().for_each(|percent| file.write_all_at(b"XXXX", bytes * percent / 100).unwrap());
}
