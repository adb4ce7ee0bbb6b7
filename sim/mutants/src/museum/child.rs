//! Runs a child process and collects its output, exit status and CPU time.
//!
//! ```text
//!   spawn ─▶ read its output, poll /proc/ID/stat ─▶ a zombie? its times are final ─▶ wait
//!                                  ╰─ over its limit: killed
//! ```
//!
//! Without `/proc`, wall-clock time is used instead of CPU time.

use std::io::{self, BufRead, BufReader, Read};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::Pid;

use crate::Failed;

/// Polling interval.
pub(super) const LOOK_EVERY: Duration = Duration::from_millis(20);

/// The lowest nice value of a child process.
pub(super) const NICENESS: i32 = 10;

/// Linux reports CPU time in hundredths of a second on every platform.
const TICK_MILLIS: u64 = 10;

/// A mutant may allocate without end. With more resident pages (4 GiB of small ones), it ends as if the kernel had killed it.
const PAGES_MAX: u64 = 1 << 20;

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

/// Runs a program until it exits, or kills it when `may_go_on` returns false for its CPU time and its lines of output so far.
pub(super) fn run(
    command: &mut Command,
    niceness: i32,
    may_go_on: impl FnMut(Duration, &str) -> bool,
) -> Result<Ended, Failed> {
    // Runs must stay in the process whose CPU time is read.
    command.env(stormglass_sim_cli::WATCHDOG_VARIABLE, "0s");
    let child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    child.and_then(|child| watch(child, niceness, may_go_on)).map_err(super::failed_at(command.get_program().as_ref()))
}

fn watch(mut child: Child, niceness: i32, mut may_go_on: impl FnMut(Duration, &str) -> bool) -> io::Result<Ended> {
    let started = Instant::now();
    // Errors are ignored: the priority does not affect what the child finds.
    let _ = rustix::process::setpriority_process(Some(Pid::from_child(&child)), niceness);
    let (lines, errors) = (reader(child.stdout.take()), reader(child.stderr.take()));
    let mut output = String::new();
    loop {
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", child.id())).unwrap_or_default();
        let (has_exited, processor_time, pages) = match parse_stat(&stat) {
            Some(found) => found,
            None => (child.try_wait()?.is_some(), started.elapsed(), 0),
        };
        output.extend(lines.try_iter());
        let is_killed = !has_exited && !may_go_on(processor_time, &output);
        if has_exited || is_killed || pages > PAGES_MAX {
            child.kill()?;
            let code = child.wait()?.code();
            output.extend(lines);
            return Ok(Ended { code, is_killed, output, errors: errors.iter().collect(), processor_time });
        }
        thread::sleep(LOOK_EVERY);
    }
}

/// Drains a pipe on a separate thread, because a full pipe blocks the child.
fn reader(pipe: Option<impl Read + Send + 'static>) -> Receiver<String> {
    let (sender, receiver) = mpsc::channel();
    let mut lines = pipe.into_iter().flat_map(|pipe| BufReader::new(pipe).split(b'\n')).map_while(Result::ok);
    thread::spawn(move || lines.try_for_each(|line| sender.send(String::from_utf8_lossy(&line).into_owned() + "\n")));
    receiver
}

/// Whether a process has exited, its CPU time and its resident pages, from `/proc/ID/stat`.
fn parse_stat(line: &str) -> Option<(bool, Duration, u64)> {
    let (_, behind_name) = line.rsplit_once(')')?;
    let fields: Vec<&str> = behind_name.split_whitespace().collect();
    let number = |place: usize| fields.get(place)?.parse::<u64>().ok();
    let millis = (number(11)? + number(12)?) * TICK_MILLIS;
    Some((matches!(*fields.first()?, "Z" | "X"), Duration::from_millis(millis), number(21)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn processor_time_is_read_also_behind_a_name_with_brackets() {
        let line = "7 (a (b) c) Z 1 7 7 0 -1 4194304 96 0 0 0 12 30 0 0 20 0 1 0 100 0 9";
        assert_eq!(parse_stat(line), Some((true, Duration::from_millis(420), 9)));
        assert_eq!(parse_stat("7 (storm) S 1"), None);
    }

    #[test]
    fn a_program_is_heard_out_and_one_that_may_not_go_on_is_killed() {
        let run = |script: &str, most: Duration| {
            run(Command::new("sh").args(["-c", script]), NICENESS, |time, _| time <= most).expect("sh runs")
        };
        let ended = run("echo said; echo told >&2; exit 7", Duration::from_secs(60));
        assert_eq!((ended.code, ended.is_killed), (Some(7), false));
        assert_eq!((ended.output.as_str(), ended.errors.as_str()), ("said\n", "told\n"));
        let ended = run("while :; do :; done", Duration::from_millis(100));
        assert!(ended.is_killed && ended.code.is_none());
        assert!(ended.processor_time > Duration::from_millis(100));
    }
}
