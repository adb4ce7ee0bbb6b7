//! Keeps every process that a command starts below one supervisor, and kills them all.
//!
//! ```text
//!   sh, a subreaper ─▶ the command ─▶ a daemon in a new session
//!        ▲───────────────────────────────┘ adopted when its parent exits
//! ```
//!
//! The supervisor stops itself when the command exits. While it is stopped it reaps nothing, so no id of its children is reused.

use std::fs;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

/// The trap keeps the supervisor alive when the command signals its own process group. The command does not inherit it.
const SUPERVISOR: &str = r#"trap : HUP INT TERM; "$@"; status=$?; kill -STOP $$; exit $status"#;

/// How long killed processes may take to exit.
const PATIENCE: Duration = Duration::from_secs(10);

/// A supervisor that runs the program and arguments of `command`, in a process group of its own.
pub(crate) fn supervised(command: &Command) -> Command {
    let mut supervisor = Command::new("sh");
    supervisor.args(["-c", SUPERVISOR, "sh"]).arg(command.get_program()).args(command.get_args()).process_group(0);
    #[cfg(target_os = "linux")]
    #[expect(unsafe_code, reason = "only the new process can make itself a subreaper")]
    // SAFETY: the closure makes two system calls, and neither allocates nor takes a lock.
    unsafe {
        supervisor.pre_exec(|| Ok(rustix::process::set_child_subreaper(Some(rustix::process::getpid()))?));
    }
    supervisor
}

/// Kills everything below a stopped supervisor, and waits until it has exited. Returns a process that does not.
pub(crate) fn kill_all(supervisor: Pid) -> Result<(), Pid> {
    let started = Instant::now();
    let mut exited = 0;
    loop {
        let children = children(supervisor);
        let running = children.iter().filter(|(_, has_exited)| !has_exited).map(|(id, _)| *id);
        // A child that has exited during this pass may have left orphans that the pass has missed.
        match running.inspect(|id| _ = kill_process(*id, Signal::KILL)).max_by_key(|id| id.as_raw_nonzero()) {
            None if children.len() == exited => return Ok(()),
            None => exited = children.len(),
            Some(id) if started.elapsed() > PATIENCE => return Err(id),
            Some(_) => std::thread::sleep(Duration::from_micros(500)),
        }
    }
}

/// The children of a process, and whether all threads of each have exited.
fn children(parent: Pid) -> Vec<(Pid, bool)> {
    let ids: Vec<String> = match fs::read_to_string(format!("/proc/{0}/task/{0}/children", parent.as_raw_nonzero())) {
        Ok(listed) => listed.split_whitespace().map(String::from).collect(),
        // That file is an option of the kernel.
        Err(_) => {
            let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
            entries.filter_map(|entry| entry.file_name().into_string().ok()).collect()
        }
    };
    let child = |id: &String| {
        let pid = Pid::from_raw(id.parse().ok()?)?;
        let stat = fs::read(format!("/proc/{id}/stat")).ok()?;
        let (of, has_exited) = parse_stat(&String::from_utf8_lossy(&stat))?;
        (of == parent.as_raw_nonzero().get()).then_some((pid, has_exited))
    };
    ids.iter().filter_map(child).collect()
}

/// The parent in a `/proc/PID/stat`, and whether the process is a zombie without other threads.
fn parse_stat(stat: &str) -> Option<(i32, bool)> {
    // The fields from the third on follow the name, which may contain anything.
    let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
    let threads: u32 = fields.get(17)?.parse().ok()?;
    Some((fields[1].parse().ok()?, fields[0] == "Z" && threads <= 1))
}
