//! Runs nodes as child processes on this machine, for the commands that inject faults into real nodes or measure them.
//!
//! ```text
//!   free_addresses ─▶ n1.yaml names one ─▶ serve ─▶ NodeProcess: TERM closes its data, STOP and CONT pause it
//! ```
//!
//! A node is killed when its [`NodeProcess`] is dropped. It also exits if this process is killed, because it reads from a pipe whose
//! other end is held here.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "real processes and ports")]

use std::io;
use std::net::{SocketAddr, TcpListener};
use std::ops::Range;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

pub use rustix::process::Signal;
use rustix::process::{Pid, kill_process};

/// Below the ephemeral range, so that no outgoing connection takes a port before its node listens on it.
const PORTS: Range<u32> = 30_000..32_700;

/// Loopback addresses whose ports are currently free, and that earlier calls have not returned recently.
pub fn free_addresses(count: usize) -> io::Result<Vec<SocketAddr>> {
    static TRIED: AtomicU32 = AtomicU32::new(0);
    let first = std::process::id() % 100 * 27;
    let next = |_| PORTS.start + (first + TRIED.fetch_add(1, Ordering::Relaxed)) % (PORTS.end - PORTS.start);
    let addresses = PORTS.map(next).map(|port| SocketAddr::from(([127, 0, 0, 1], port as u16)));
    let free: Vec<SocketAddr> = addresses.filter(|address| TcpListener::bind(address).is_ok()).take(count).collect();
    if free.len() < count {
        return Err(io::Error::other(format!("fewer than {count} loopback ports in {PORTS:?} are free")));
    }
    Ok(free)
}

/// A command that runs `program` without the user's settings, which are meant for another cluster.
pub fn command(program: &Path) -> Command {
    let mut command = Command::new(program);
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("STORMGLASS_") {
            command.env_remove(name);
        }
    }
    command
}

/// The command of a node. Its output is discarded, unless the caller redirects it.
pub fn serve(program: &Path, config: &Path) -> Command {
    let mut command = command(program);
    command.args(["serve", "--end-with-input", "--config"]).arg(config);
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
    command
}

/// A running node.
#[derive(Debug)]
pub struct NodeProcess(Child);

impl NodeProcess {
    /// Starts a command from [`serve`].
    pub fn spawn(command: &mut Command) -> io::Result<Self> {
        command.spawn().map(Self)
    }

    pub fn id(&self) -> u32 {
        self.0.id()
    }

    /// `None` while it runs.
    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        self.0.try_wait().ok().flatten()
    }

    /// Does nothing once the process has exited, because another may have its id by then.
    pub fn signal(&mut self, signal: Signal) -> io::Result<()> {
        if self.exit_status().is_some() {
            return Ok(());
        }
        Ok(kill_process(Pid::from_child(&self.0), signal)?)
    }

    /// Shuts the node down, and waits for that.
    pub fn stop(mut self) -> io::Result<()> {
        self.signal(Signal::TERM)?;
        self.0.wait().map(drop)
    }
}

impl Drop for NodeProcess {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
