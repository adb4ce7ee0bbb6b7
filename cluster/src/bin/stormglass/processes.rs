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
use std::path::Path;
use std::process::{Child, Command as Process, Stdio};

use rustix::process::{Pid, Signal, kill_process};

/// Distinct loopback addresses whose ports are currently free.
pub(crate) fn free_addresses(count: usize) -> io::Result<Vec<SocketAddr>> {
    // Bind them all at once, so that the ports are distinct.
    let listeners: Result<Vec<_>, _> = (0..count).map(|_| TcpListener::bind("127.0.0.1:0")).collect();
    listeners?.iter().map(TcpListener::local_addr).collect()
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
