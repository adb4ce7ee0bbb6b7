//! Reads the input on its own thread, and cuts it into chunks of bounded size.
//!
//! A position is a row count with a hash of all writes before it. A resumed import compares the hash, so it notices a changed file or
//! changed options, while the rows after the checkpoint may be corrected freely.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use stormglass_node::client::BatchPut;
use stormglass_node::outcome::ErrorCode;
use stormglass_server::formats::{BadRow, InputArguments, Model, Reader, Row};
use tokio::sync::{mpsc, oneshot};
use xxhash_rust::xxh3::{xxh3_64_with_seed, xxh3_128};

use super::State;
use super::lane::Item;
use crate::bulk::input::open_input;
use crate::error::Failed;

/// A chunk ends when its keys and values reach this size.
const CHUNK_BYTES: usize = 4 << 20;

/// Far more than the siblings that a key can have.
const DISTINCT_VALUES_MAX: usize = 4_096;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Position {
    pub(super) rows: u64,
    hash: u64,
}

impl Position {
    fn pass(&mut self, row: &Row) {
        self.rows += 1;
        self.hash = xxh3_64_with_seed(&[], self.hash);
        for put in row.puts.iter().flatten() {
            self.hash = xxh3_64_with_seed(&put.value, xxh3_64_with_seed(&put.key, self.hash));
        }
    }
}

/// Consecutive rows.
#[derive(Default)]
pub(super) struct Chunk {
    pub(super) items: Vec<Item>,
    /// The number and the line of each row that cannot be read.
    pub(super) rejected: Vec<(u64, u64, BadRow)>,
    pub(super) end: Position,
    /// How much of the file was read when the chunk ended.
    pub(super) input_bytes: u64,
    pub(super) notices: Vec<String>,
}

/// An open input.
pub(super) struct Source {
    path: PathBuf,
    input: Box<dyn Read + Send>,
    /// Unknown for a pipe.
    pub(super) bytes: Option<u64>,
}

impl Source {
    pub(super) fn open(path: &Path) -> Result<Self, Failed> {
        let (input, bytes) = open_input(path)?;
        Ok(Self { path: path.to_path_buf(), input, bytes })
    }
}

pub(super) struct Chunks(mpsc::Receiver<Result<Option<Chunk>, Failed>>);

impl Chunks {
    /// Starts after the rows that `state` covers; `None` if those have changed. A chunk has about `items` writes.
    pub(super) async fn read(
        source: Source,
        (arguments, model): (InputArguments, Model),
        state: &State,
        items: usize,
    ) -> Result<Option<Self>, Failed> {
        let (verdict, is_unchanged) = oneshot::channel();
        let (sender, receiver) = mpsc::channel(1);
        let State { started_micros, position, .. } = state.clone();
        let read = move || {
            let input_bytes = Arc::new(AtomicU64::new(0));
            let input = Box::new(Counted(source.input, input_bytes.clone()));
            let send = |mut chunk: Chunk| {
                chunk.input_bytes = input_bytes.load(Ordering::Relaxed);
                sender.blocking_send(Ok(Some(chunk))).is_ok()
            };
            let reader = Reader::new((input, &source.path), &arguments, model, started_micros);
            let result = reader.and_then(|reader| cut(reader, model, (position, verdict), items, send));
            drop(sender.blocking_send(result.map(|()| None).map_err(Failed::from)));
        };
        let spawned = std::thread::Builder::new().name("import".to_string()).spawn(read);
        spawned.map_err(|error| Failed::environment(format!("cannot start a thread: {error}")))?;
        // Without a verdict, the first chunk is the error.
        Ok(is_unchanged.await.unwrap_or(true).then_some(Self(receiver)))
    }

    /// Returns `None` at the end of the input. Cancel-safe.
    pub(super) async fn next(&mut self) -> Result<Option<Chunk>, Failed> {
        self.0.recv().await.unwrap_or_else(|| Err(Failed::new(ErrorCode::Internal, "the reader of the input failed")))
    }
}

/// Tells `verdict` whether the rows up to `resumed` are unchanged, and then passes chunks to `send` until it returns false.
fn cut(
    mut reader: Reader,
    model: Model,
    (resumed, verdict): (Position, oneshot::Sender<bool>),
    items: usize,
    send: impl Fn(Chunk) -> bool,
) -> Result<(), stormglass_server::Error> {
    let mut position = Position::default();
    let mut repeats = Repeats::default();
    let mut repeat = |put: &BatchPut| if model == Model::Siblings { repeats.count(put) } else { 0 };
    while position.rows < resumed.rows
        && let Some(row) = reader.next_row()?
    {
        position.pass(&row);
        row.puts.iter().flatten().for_each(|put| _ = repeat(put));
    }
    if verdict.send(position == resumed).is_err() || position != resumed {
        return Ok(());
    }
    let mut chunk = Chunk::default();
    let mut bytes = 0;
    let end = loop {
        let row = match reader.next_row() {
            Ok(Some(row)) => row,
            end => break end.map(drop),
        };
        position.pass(&row);
        match row.puts {
            Ok(puts) => puts.into_iter().for_each(|put| {
                bytes += put.bytes();
                chunk.items.push(Item { row: position.rows, line: row.line, repeat: repeat(&put), put });
            }),
            Err(bad) => chunk.rejected.push((position.rows, row.line, bad)),
        }
        if chunk.items.len() + chunk.rejected.len() >= items || bytes >= CHUNK_BYTES {
            bytes = 0;
            if !send(Chunk { end: position, notices: reader.take_notices(), ..std::mem::take(&mut chunk) }) {
                return Ok(());
            }
        }
    };
    send(Chunk { end: position, notices: reader.take_notices(), ..chunk });
    end
}

/// Counts equal values among consecutive rows of one key, which is how an export lists equal siblings.
#[derive(Default)]
struct Repeats {
    key: Bytes,
    counts: BTreeMap<u128, usize>,
}

impl Repeats {
    fn count(&mut self, put: &BatchPut) -> usize {
        if put.key != self.key || self.counts.len() > DISTINCT_VALUES_MAX {
            *self = Self { key: put.key.clone(), counts: BTreeMap::new() };
        }
        *self.counts.entry(xxh3_128(&put.value)).and_modify(|count| *count += 1).or_default()
    }
}

/// Counts the bytes read, for the progress bar.
struct Counted(Box<dyn Read + Send>, Arc<AtomicU64>);

impl Read for Counted {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        self.0.read(into).inspect(|bytes| _ = self.1.fetch_add(*bytes as u64, Ordering::Relaxed))
    }
}
