//! `stormglass import`: streams a file into a keyspace, with several batches in flight on several nodes.
//!
//! ```text
//!                                    ╭─▶ lane 1 ─▶ n1 ─╮
//!   chunks.rs: read, on a thread ─▶ by key ─▶ lane 2 ─▶ n2 ─┼─▶ finished in file order: report bad rows, save the checkpoint
//!                                    ╰─▶ lane 3 ─▶ n3 ─╯
//! ```
//!
//! A key always takes the same lane, and a lane has one batch in flight, so with `--last-wins` the last row of a key does. Few chunks exist at a
//! time. A resumed import reads the file from its start again, and writes only the rows after the checkpoint.

mod chunks;
mod lane;

use std::collections::VecDeque;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::SystemTime;

use clap::Args;
use serde::{Deserialize, Serialize};
use serde_json::json;
use stormglass_node::limits::MAX_BATCH_ITEMS;
use stormglass_node::outcome::ErrorCode;
use stormglass_server::formats::{InputArguments, Model};

use self::chunks::{Chunk, Chunks, Position, Source};
use self::lane::{Lanes, Remark, Submitted};
use super::checkpoint::{Checkpoint, with_suffix};
use super::keyspace::{KeyspaceArguments, KeyspaceIdentity, WriteArguments};
use super::nodes::{NodeArguments, Nodes};
use super::progress::{Progress, interruptible, notice};
use crate::error::Failed;
use crate::output::{counted, print, say};

/// More than one, so that a fast lane need not wait for a slow one.
const CHUNKS_IN_FLIGHT: usize = 3;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass import users.jsonl --keyspace users      # a file from `export`\n  \
    stormglass import people.csv --keyspace users --key id --type age=number\n  \
    stormglass import prices.csv.gz --keyspace prices --key symbol --key day\n  \
    stormglass import readings.csv --keyspace metrics --key station \\\n      --family readings --time at\n  \
    stormglass import users.jsonl --keyspace users --resume\n\n\
    A row replaces the value of its key; in a keyspace with siblings, it adds one.\n\
    Each bad row is reported with its line, and the other rows are imported. A row\n\
    that repeats the key of an earlier one is bad, unless --last-wins is set.\n\n\
    Exit codes: 0 all rows were imported; 2 some were rejected, or the file is\n\
    malformed; 3 or 4 the import stopped early: continue it with --resume.")]
pub(crate) struct Import {
    /// JSON Lines, JSON, CSV or TSV, with or without gzip; `-` is standard input.
    file: PathBuf,
    #[command(flatten)]
    target: KeyspaceArguments,
    /// Continue an import that was interrupted.
    #[arg(long)]
    resume: bool,
    /// Where to record the progress [default: FILE.import-checkpoint].
    #[arg(long, value_name = "PATH")]
    checkpoint: Option<PathBuf>,
    /// Stop when more than this many rows were rejected.
    #[arg(long, value_name = "N", default_value_t = 100)]
    max_errors: u64,
    /// Writes per batch.
    #[arg(long, value_name = "N", default_value_t = 500, value_parser = clap::value_parser!(u16).range(1..=MAX_BATCH_ITEMS as i64))]
    batch_size: u16,
    /// Batches in flight.
    #[arg(long, value_name = "N", default_value_t = 6, value_parser = clap::value_parser!(u16).range(1..=64))]
    concurrency: u16,
    #[command(flatten)]
    write: WriteArguments,
    #[command(flatten)]
    nodes: NodeArguments,
    #[command(flatten)]
    input: InputArguments,
}

/// The content of the checkpoint. Every row before `position` is written or reported.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct State {
    keyspace: KeyspaceIdentity,
    /// The timestamp of cells that have none, so that writing one again replaces it.
    started_micros: u64,
    position: Position,
    rejected: u64,
    first_rejected_line: Option<u64>,
    /// A position before the first rejected row, from which a corrected file is written again.
    #[serde(default)]
    before_rejection: Option<Position>,
}

impl State {
    /// The state before any row was rejected; `None` if none was.
    fn rewound(&self) -> Option<Self> {
        let State { keyspace, started_micros, before_rejection, .. } = self.clone();
        Some(Self { keyspace, started_micros, position: before_rejection?, ..Self::default() })
    }
}

pub(crate) async fn import(import: &Import, json: bool) -> Result<ExitCode, Failed> {
    let source = Source::open(&import.file)?;
    let checkpoint = checkpoint_of(import);
    if import.resume && checkpoint.is_none() {
        return Err(Failed::usage("to resume an import from a pipe, both runs need --checkpoint PATH"));
    }
    let keyspace = import.target.look_up().await?;
    import.write.check(&keyspace)?;
    let nodes = Nodes::find(&import.target, &import.nodes, &keyspace).await?;
    let state = first_state(import, checkpoint.as_ref(), keyspace.identity, json)?;
    let lanes =
        Lanes::open(&nodes, (keyspace.model, import.write), import.concurrency.into(), import.batch_size.into())
            .await?;
    let bytes = source.bytes;
    let (chunks, state) =
        open_chunks(import, (source, keyspace.model), (state, checkpoint.as_ref()), lanes.capacity(), json).await?;
    let resumed_rows = state.position.rows;
    let mut run = Run { import, state, checkpoint, progress: Progress::new(bytes, json), json };
    let result = interruptible(run.write(chunks, &lanes)).await;
    let Run { state, checkpoint, progress, .. } = run;
    let seconds = progress.seconds();
    drop(progress);
    if let Err(failed) = result {
        let resumable =
            checkpoint.is_some_and(|checkpoint| checkpoint.path.exists()) && state.position.rows > resumed_rows;
        if resumable {
            let done = counted(state.position.rows, "row", "rows");
            notice(&format!("stopped after {done}; to continue, add --resume"), json);
        }
        return Err(failed);
    }
    match checkpoint {
        // Starting over would write every good row again, under another key.
        Some(checkpoint) if import.input.generate_keys && state.rejected > 0 => {
            checkpoint.save(&state)?;
            notice("correct the bad rows in place, then add --resume: the other rows keep their keys", json);
        }
        Some(checkpoint) => checkpoint.remove()?,
        None => {}
    }
    Ok(summarize(&state, resumed_rows, seconds, json))
}

/// Reads up to the position of `state`. If rows before it were corrected, returns to the first that was rejected.
async fn open_chunks(
    import: &Import,
    (source, model): (Source, Model),
    (state, checkpoint): (State, Option<&Checkpoint>),
    capacity: usize,
    json: bool,
) -> Result<(Chunks, State), Failed> {
    let read = async |source, state: &State| Chunks::read(source, (import.input.clone(), model), state, capacity).await;
    let refused = |reason| Failed::new(ErrorCode::InvalidState, format!("cannot resume: {reason}"));
    let changed = || {
        refused("the rows that were already imported, or the options, have changed; run without --resume to start over")
    };
    let is_pipe = source.bytes.is_none();
    if let Some(chunks) = read(source, &state).await? {
        return Ok((chunks, state));
    }
    let state = state.rewound().ok_or_else(changed)?;
    if is_pipe {
        checkpoint.map(|checkpoint| checkpoint.save(&state)).transpose()?;
        return Err(refused(
            "the input has changed, and a pipe cannot be read twice; repeat the command to continue at the first bad row",
        ));
    }
    let chunks = read(Source::open(&import.file)?, &state).await?.ok_or_else(changed)?;
    notice("the file has changed; continuing before its first bad row", json);
    Ok((chunks, state))
}

/// Only a regular file has a default checkpoint.
fn checkpoint_of(import: &Import) -> Option<Checkpoint> {
    let is_file = import.file.as_os_str() != "-" && import.file.is_file();
    let beside = || is_file.then(|| with_suffix(&import.file, ".import-checkpoint"));
    import.checkpoint.clone().or_else(beside).map(|path| Checkpoint { path })
}

fn first_state(
    import: &Import,
    checkpoint: Option<&Checkpoint>,
    keyspace: KeyspaceIdentity,
    json: bool,
) -> Result<State, Failed> {
    // Loaded even without --resume, so that a file that is not a checkpoint is never overwritten.
    match checkpoint.map(Checkpoint::load::<State>).transpose()?.flatten().zip(checkpoint) {
        Some((saved, _)) if import.resume && saved.keyspace == keyspace => return Ok(saved),
        Some((_, checkpoint)) if import.resume => {
            return Err(checkpoint.mismatch("the keyspace is another, or was truncated"));
        }
        Some((_, checkpoint)) => {
            notice("an earlier import did not finish; starting over, as --resume is not set", json);
            checkpoint.remove()?;
        }
        None if import.resume && import.input.generate_keys => {
            let reason = "cannot resume: there is no checkpoint, so the import is complete or has not begun; \
                          without --resume, --generate-keys adds every row under a new key";
            return Err(Failed::new(ErrorCode::InvalidState, reason));
        }
        None if import.resume => notice("there is no checkpoint; starting from the first row", json),
        None => {}
    }
    let started_micros = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_micros() as u64;
    Ok(State { keyspace, started_micros, ..State::default() })
}

/// An import in progress.
struct Run<'a> {
    import: &'a Import,
    state: State,
    checkpoint: Option<Checkpoint>,
    progress: Progress,
    json: bool,
}

impl Run<'_> {
    async fn write(&mut self, mut chunks: Chunks, lanes: &Lanes) -> Result<(), Failed> {
        let mut in_flight: VecDeque<(Chunk, Submitted)> = VecDeque::new();
        let mut end = None;
        loop {
            let has_room = end.is_none() && in_flight.len() < CHUNKS_IN_FLIGHT;
            let is_idle = in_flight.is_empty();
            let oldest = async { in_flight.front_mut().expect("a chunk is in flight").1.remarks().await };
            tokio::select! {
                biased;
                remarks = oldest, if !is_idle => {
                    let (chunk, _) = in_flight.pop_front().expect("a chunk is in flight");
                    self.finish(chunk, remarks?)?;
                }
                chunk = chunks.next(), if has_room => match chunk {
                    Ok(Some(mut chunk)) => {
                        // The timestamp of cells must be saved before the first is written.
                        if is_idle && self.state.position.rows == 0 {
                            self.save()?;
                        }
                        let submitted = lanes.submit(std::mem::take(&mut chunk.items));
                        in_flight.push_back((chunk, submitted));
                    }
                    // The rows before a fault in the file are still written.
                    other => end = Some(other.map(drop)),
                },
                else => return end.unwrap_or(Ok(())),
            }
        }
    }

    /// Reports the chunk's bad rows, and only then moves the checkpoint past them.
    fn finish(&mut self, chunk: Chunk, mut remarks: Vec<(u64, u64, Remark)>) -> Result<(), Failed> {
        chunk.notices.iter().for_each(|text| self.progress.suspend(|| notice(text, self.json)));
        remarks.extend(chunk.rejected.into_iter().map(|(row, line, bad)| (row, line, Remark::Rejected(bad))));
        remarks.sort_by_key(|(row, ..)| *row);
        let mut state = self.state.clone();
        let mut last_rejected = None;
        for (row, line, remark) in remarks {
            // Several cells of one row may be rejected.
            let is_rejection = matches!(remark, Remark::Rejected(_));
            if is_rejection && last_rejected.replace(row) == Some(row) {
                continue;
            }
            self.progress.suspend(|| report(line, &remark, self.json));
            state.rejected += u64::from(is_rejection);
            state.first_rejected_line = state.first_rejected_line.or(is_rejection.then_some(line));
            state.before_rejection = state.before_rejection.or(is_rejection.then_some(self.state.position));
            if is_rejection && state.rejected > self.import.max_errors {
                let rejected = counted(state.rejected, "bad row", "bad rows");
                let remedy = "correct the file or raise --max-errors, then add --resume";
                return Err(Failed::usage(format!("stopped at line {line} after {rejected}; {remedy}")));
            }
        }
        self.state = State { position: chunk.end, ..state };
        self.progress.advance(self.state.position.rows, chunk.input_bytes);
        self.save()
    }

    /// The import goes on without the default checkpoint, because the input may be in a read-only folder.
    fn save(&mut self) -> Result<(), Failed> {
        match self.checkpoint.as_ref().map(|checkpoint| checkpoint.save(&self.state)) {
            Some(Err(failed)) if self.import.checkpoint.is_none() => {
                let text = format!("{}; to make this import resumable, use --checkpoint PATH", failed.message());
                self.progress.suspend(|| notice(&text, self.json));
                self.checkpoint = None;
                Ok(())
            }
            saved => saved.unwrap_or(Ok(())),
        }
    }
}

fn report(line: u64, remark: &Remark, json: bool) {
    match remark {
        Remark::Rejected(bad) if json => {
            print(&json!({ "line": line, "code": bad.code.as_str(), "error": bad.message }).to_string());
        }
        Remark::Rejected(bad) => say(&format!("stormglass: line {line}: {}", bad.message)),
        Remark::Warning(warning) if json => say(&json!({ "line": line, "warning": warning }).to_string()),
        Remark::Warning(warning) => say(&format!("stormglass: line {line}: warning: {warning}")),
    }
}

/// The counts include the earlier runs of a resumed import.
fn summarize(state: &State, resumed_rows: u64, seconds: f64, json: bool) -> ExitCode {
    let State { position, rejected, first_rejected_line, .. } = state;
    let imported = position.rows.saturating_sub(*rejected);
    if json {
        let summary = json!({
            "imported": imported, "rejected": rejected, "first_rejected_line": first_rejected_line,
            "resumed_after": resumed_rows, "seconds": seconds,
        });
        print(&summary.to_string());
    } else {
        let resumed = if resumed_rows > 0 { format!(" (resumed after row {resumed_rows})") } else { String::new() };
        print(&format!("imported {} in {seconds:.1} s{resumed}", counted(imported, "row", "rows")));
        if let Some(line) = first_rejected_line {
            print(&format!("rejected {}, the first on line {line}", counted(*rejected, "row", "rows")));
        }
    }
    if *rejected == 0 { ExitCode::SUCCESS } else { ExitCode::from(2) }
}
