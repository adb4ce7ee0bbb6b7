//! Runs a child process and collects its output, exit status and CPU time.
//!
//! ```text
//!   spawn ─▶ read its output, poll /proc/ID/stat ─▶ a zombie? its times are final ─▶ wait
//!                                  ╰─ over its limit: killed
//! ```
//!
//! Without `/proc`, wall-clock time is used instead of CPU time.

use std::io::{self, Read};
use std::process::{Child, Command, Stdio};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use rustix::process::Pid;

/// Polling interval.
const LOOK_EVERY: Duration = Duration::from_millis(20);

/// The lowest nice value of a child process.
pub(super) const NICENESS: i32 = 10;

/// Linux reports CPU time in hundredths of a second on every platform.
const TICK_MILLIS: u64 = 10;

/// How a program ended.
#[derive(Debug)]
pub(super) struct Ended {
    /// Its exit code; `None` when a signal ended it.
    pub(super) code: Option<i32>,
    /// It was killed because `may_go_on` returned false.
    pub(super) is_killed: bool,
    pub(super) output: String,
    pub(super) errors: String,
    pub(super) processor_time: Duration,
}

/// Runs a program until it exits, or kills it when `may_go_on` returns false for its CPU time so far.
pub(super) fn run(command: &mut Command, niceness: i32, may_go_on: impl Fn(Duration) -> bool) -> io::Result<Ended> {
    let started = Instant::now();
    // Runs must stay in the process whose CPU time is read.
    command.env(crate::watchdog::LIMIT, "0s");
    let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    // Errors are ignored: the priority does not affect what the child finds.
    let _ = rustix::process::setpriority_process(Some(Pid::from_child(&child)), niceness);
    let (output, errors) = (reader(child.stdout.take()), reader(child.stderr.take()));
    let (mut processor_time, mut is_killed) = (Duration::ZERO, false);
    while !is_killed {
        let is_over;
        (is_over, processor_time) = look(&mut child, started)?;
        if is_over {
            break;
        }
        if may_go_on(processor_time) {
            thread::sleep(LOOK_EVERY);
        } else {
            is_killed = true;
            child.kill()?;
        }
    }
    let status = child.wait()?;
    let text = |reader: JoinHandle<String>| reader.join().unwrap_or_default();
    Ok(Ended { code: status.code(), is_killed, output: text(output), errors: text(errors), processor_time })
}

/// Drains a pipe on a separate thread, because a full pipe blocks the child.
fn reader(pipe: Option<impl Read + Send + 'static>) -> JoinHandle<String> {
    thread::spawn(move || {
        let mut bytes = Vec::new();
        // After a read error, keep what was read.
        let _ = pipe.map(|mut pipe| pipe.read_to_end(&mut bytes));
        String::from_utf8_lossy(&bytes).into_owned()
    })
}

/// Whether the child has exited, and its CPU time so far.
fn look(child: &mut Child, started: Instant) -> io::Result<(bool, Duration)> {
    match std::fs::read_to_string(format!("/proc/{}/stat", child.id())).ok().as_deref().and_then(times) {
        Some(found) => Ok(found),
        None => Ok((child.try_wait()?.is_some(), started.elapsed())),
    }
}

/// Parses `/proc/ID/stat`. After the parenthesized name, field 1 is the state, and fields 12 and 13 are user and system ticks.
fn times(line: &str) -> Option<(bool, Duration)> {
    let (_, behind) = line.rsplit_once(')')?;
    let fields: Vec<&str> = behind.split_whitespace().collect();
    let ticks = |place: usize| fields.get(place)?.parse::<u64>().ok();
    let millis = (ticks(11)? + ticks(12)?) * TICK_MILLIS;
    Some((matches!(*fields.first()?, "Z" | "X"), Duration::from_millis(millis)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn processor_time_is_read_also_behind_a_name_with_brackets() {
        let line = "7 (a (b) c) Z 1 7 7 0 -1 4194304 96 0 0 0 12 30 0 0 20 0 1 0 100 0 0";
        assert_eq!(times(line), Some((true, Duration::from_millis(420))));
        assert_eq!(times("7 (storm) S 1"), None);
    }

    #[test]
    fn a_program_is_heard_out_and_one_that_may_not_go_on_is_killed() {
        let run = |script: &str, most: Duration| {
            run(Command::new("sh").args(["-c", script]), NICENESS, |time| time <= most).expect("sh runs")
        };
        let ended = run("echo said; echo told >&2; exit 7", Duration::from_secs(60));
        assert_eq!((ended.code, ended.is_killed), (Some(7), false));
        assert_eq!((ended.output.as_str(), ended.errors.as_str()), ("said\n", "told\n"));
        let ended = run("while :; do :; done", Duration::from_millis(100));
        assert!(ended.is_killed && ended.code.is_none());
        assert!(ended.processor_time > Duration::from_millis(100));
    }
}
