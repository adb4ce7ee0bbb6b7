//! Runs nodes as local child processes, for the demo and for experiments that kill or measure them.
//!
//! ```text
//!   free_addresses ─▶ n1.yaml names one ─▶ serve ─▶ a process ─▶ signal: TERM closes its data, STOP and CONT pause it
//! ```
//!
//! The caller stops and reaps the children. They exit with this process at the latest, even if it is killed, because each reads from a pipe
//! whose other end is held here.

use std::io;
use std::net::{SocketAddr, TcpListener};
use std::ops::Range;
use std::path::Path;
use std::process::{Child, Command as Process, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

use rustix::process::{Pid, Signal, kill_process};

/// Below the ephemeral range, so that no outgoing connection takes a port before its node listens on it.
const PORTS: Range<u32> = 30_000..32_700;

/// Loopback addresses whose ports are currently free, and that earlier calls have not returned recently.
pub(crate) fn free_addresses(count: usize) -> io::Result<Vec<SocketAddr>> {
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

/// A command that runs a node from this executable, with output discarded unless the caller redirects it. The node stops when its `Child`
/// or that child's `stdin` is dropped.
pub(crate) fn serve(config: &Path) -> io::Result<Process> {
    let mut process = Process::new(std::env::current_exe()?);
    process.args(["serve", "--end-with-input", "--config"]).arg(config);
    process.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
    Ok(process)
}

/// Signals a child process that has not been reaped yet.
pub(crate) fn signal(process: &Child, signal: Signal) -> io::Result<()> {
    match Pid::from_raw(process.id().cast_signed()) {
        Some(number) => Ok(kill_process(number, signal)?),
        None => Ok(()),
    }
}
