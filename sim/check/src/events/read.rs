//! Reads a history file: scans blocks on all cores, and passes their events to the sink in order on one thread.
//!
//! ```text
//!   file ──▶ block │ block │ block │ ...      split where a line begins with `{` or `#`
//!              │       │       │              scanned by any free thread
//!              └───────┴───────┴──▶ Sink      in order; if a split falls inside an event, the file is
//!                                             read again from the start on one thread
//! ```
//!
//! Memory use is a few blocks plus whatever the sink keeps. An event may be up to `EVENT_BYTES_MAX` long, since a read
//! may return a large set. Errors are reported with line and column.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;
use std::sync::mpsc::{Receiver, sync_channel};
use std::thread;

use memchr::{memchr_iter, memrchr};
use parking_lot::{Mutex, MutexGuard};
use stormglass_text::Decoded;

use super::event::{End, Scanned, scan};
use super::{Dialect, Event, Fault, lines};

/// The size of a block.
const BLOCK_BYTES: usize = 1 << 20;
/// The maximum size of an event.
const EVENT_BYTES_MAX: usize = 64 << 20;
/// The length of the prefix used to detect the format.
const HEAD_BYTES: usize = 64 << 10;
const NOT_TEXT: &str = "the file is compressed, binary, UTF-32, or UTF-16 without a byte order mark: save it as UTF-8";

/// Assembles events into a history.
pub(crate) trait Sink {
    /// The error type for a rejected event or file.
    type Fault: From<Fault>;

    /// Whether a file without events is valid.
    const MAY_BE_EMPTY: bool = false;

    /// Consumes the next event. Its offsets refer to `text`, and `line` is its line in the file.
    fn event(&mut self, text: &[u8], event: &Event, line: u32) -> Result<(), Self::Fault>;
}

/// A history that could not be read.
#[derive(Debug)]
pub(crate) enum Failure<F> {
    /// The file could not be read.
    Io(io::Error),
    /// The content is invalid at this line and byte column, both 1-based.
    At { line: u64, column: u64, fault: F },
}

impl<F> From<io::Error> for Failure<F> {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

/// Reads a file with `jobs` threads. Returns the sink and the number of bytes read.
pub(crate) fn read_file<S: Sink>(
    path: &Path,
    jobs: usize,
    sink: impl Fn(Dialect) -> S,
) -> Result<(S, u64), Failure<S::Fault>> {
    let mut file = File::open(path)?;
    let mut text = open(file.try_clone()?)?;
    let (head, dialect) = read_head(&mut text)?;
    let Some(begins) = text.offset_of_utf8().filter(|begins| file.seek(SeekFrom::Start(*begins)).is_ok()) else {
        return sequential(text, dialect, head, sink(dialect));
    };
    match parallel(file.try_clone()?, jobs, dialect, sink(dialect))? {
        Some(read) => Ok(read),
        None => {
            file.seek(SeekFrom::Start(begins))?;
            sequential(file, dialect, Vec::new(), sink(dialect))
        }
    }
}

/// Reads from a stream that cannot seek.
pub(crate) fn read<S: Sink>(input: impl Read, sink: impl FnOnce(Dialect) -> S) -> Result<(S, u64), Failure<S::Fault>> {
    let mut text = open(input)?;
    let (head, dialect) = read_head(&mut text)?;
    sequential(text, dialect, head, sink(dialect))
}

fn open<R: Read, F: From<Fault>>(input: R) -> Result<Decoded<R>, Failure<F>> {
    Decoded::open(input).map_err(|error| match error.kind() {
        io::ErrorKind::InvalidData => Place::default().fault(Fault::Malformed { what: NOT_TEXT }),
        _ => Failure::Io(error),
    })
}

/// Returns the first bytes of the text, and their format.
fn read_head<F: From<Fault>>(text: impl Read) -> Result<(Vec<u8>, Dialect), Failure<F>> {
    let mut head = Vec::with_capacity(HEAD_BYTES);
    text.take(HEAD_BYTES as u64).read_to_end(&mut head)?;
    let dialect = dialect(&head).map_err(|fault| Place::default().fault::<F>(fault))?;
    Ok((head, dialect))
}

/// Detects the format: `Lines` if the first line is a log event, JSON if the first map key is a string, otherwise EDN.
fn dialect(head: &[u8]) -> Result<Dialect, Fault> {
    if matches!(head, [0x1f, 0x8b, ..] | [0x28, 0xb5, 0x2f, 0xfd, ..]) {
        return Err(Fault::Malformed { what: "the file is compressed: decompress it first, and pipe it in with `-`" });
    }
    let text = || head.split(|&byte| byte == b'\n').filter(|line| !line.trim_ascii_start().starts_with(b";"));
    if text().find(|line| !line.trim_ascii().is_empty()).is_some_and(|line| lines::phase(line).is_some()) {
        return Ok(Dialect::Lines);
    }
    let bytes = text().flatten().filter(|byte| !byte.is_ascii_whitespace());
    let first_key = bytes.skip_while(|&&byte| byte != b'{').nth(1);
    Ok(if first_key == Some(&b'"') { Dialect::Json } else { Dialect::Edn })
}

/// Where a block begins in the file.
#[derive(Debug, Clone, Copy, Default)]
struct Place {
    lines: u64,
    column: u64,
}

impl Place {
    /// The position after `text`, which starts at this position.
    fn after(self, text: &[u8]) -> Self {
        match memrchr(b'\n', text) {
            Some(last) => Self {
                lines: self.lines + memchr_iter(b'\n', text).count() as u64,
                column: (text.len() - last - 1) as u64,
            },
            None => Self { column: self.column + text.len() as u64, ..self },
        }
    }

    fn fault<F>(self, fault: impl Into<F>) -> Failure<F> {
        Failure::At { line: self.lines + 1, column: self.column + 1, fault: fault.into() }
    }
}

/// Block processing shared by the sequential and parallel readers.
struct Assembly<S> {
    sink: S,
    place: Place,
    opened: u32,
    closed: u32,
    events: u64,
    bytes: u64,
}

impl<S: Sink> Assembly<S> {
    fn new(sink: S) -> Self {
        Self { sink, place: Place::default(), opened: 0, closed: 0, events: 0, bytes: 0 }
    }

    /// Passes a block's events to the sink. Returns the number of bytes scanned.
    fn take(&mut self, text: &[u8], scanned: &mut Scanned) -> Result<usize, Failure<S::Fault>> {
        for event in &scanned.events {
            let line = u32::try_from(self.place.lines + u64::from(event.line) + 1).unwrap_or(u32::MAX);
            if let Err(fault) = self.sink.event(text, event, line) {
                return Err(self.place.after(&text[..event.at as usize]).fault(fault));
            }
        }
        self.events += scanned.events.len() as u64;
        self.opened += scanned.opened;
        self.closed += scanned.closed;
        let used = match std::mem::replace(&mut scanned.end, End::Complete) {
            End::Complete => text.len(),
            End::Incomplete { at } => at,
            End::Bad { at, fault } => return Err(self.place.after(&text[..at]).fault(fault)),
        };
        if self.opened > 1 || self.closed > self.opened {
            let what = "at most one pair of brackets may enclose the events";
            return Err(self.place.fault(Fault::Malformed { what }));
        }
        self.place = self.place.after(&text[..used]);
        self.bytes += used as u64;
        Ok(used)
    }

    /// Finishes after the last block, to which the reader appended a newline.
    fn finish(mut self, text: &[u8], used: usize) -> Result<(S, u64), Failure<S::Fault>> {
        if used < text.len() || self.opened != self.closed {
            return Err(self.place.fault(Fault::Truncated));
        }
        if self.events == 0 && !S::MAY_BE_EMPTY {
            return Err(Place::default().fault(Fault::Empty));
        }
        self.bytes -= 1;
        Ok((self.sink, self.bytes))
    }
}

/// Reads blocks on one thread, carrying an incomplete event over to the next block.
fn sequential<S: Sink>(
    mut input: impl Read,
    dialect: Dialect,
    head: Vec<u8>,
    sink: S,
) -> Result<(S, u64), Failure<S::Fault>> {
    let mut assembly = Assembly::new(sink);
    let mut text = head;
    let mut wanted = BLOCK_BYTES;
    loop {
        let before = text.len();
        input.by_ref().take(wanted as u64).read_to_end(&mut text)?;
        let is_last = text.len() - before < wanted;
        if is_last {
            text.push(b'\n');
        }
        let used = assembly.take(&text, &mut scan(&text, dialect, Vec::new()))?;
        if is_last {
            return assembly.finish(&text, used);
        }
        text.drain(..used);
        if text.len() > EVENT_BYTES_MAX {
            return Err(assembly.place.fault(Fault::TooLong { most_bytes: EVENT_BYTES_MAX }));
        }
        // Rescan an oversized event only after doubling the buffer.
        wanted = BLOCK_BYTES.max(text.len());
    }
}

/// Splits the file into blocks.
struct Source {
    file: File,
    dialect: Dialect,
    carry: Vec<u8>,
    next: u64,
    is_over: bool,
}

struct Block {
    number: u64,
    text: Vec<u8>,
    is_last: bool,
}

/// A worker thread's result for one block.
type Cut = Result<(Scanned, Block), NoBlock>;

/// Why there is no next block.
enum NoBlock {
    /// No split point was found.
    Nowhere,
    Failed(io::Error),
}

impl Source {
    /// The next block, in `text`; `None` after the last.
    fn next_block(&mut self, mut text: Vec<u8>) -> Result<Option<Block>, NoBlock> {
        if self.is_over {
            return Ok(None);
        }
        text.clear();
        text.append(&mut self.carry);
        loop {
            let before = text.len();
            self.file.by_ref().take(BLOCK_BYTES as u64).read_to_end(&mut text).map_err(NoBlock::Failed)?;
            let is_last = text.len() - before < BLOCK_BYTES;
            let number = self.next;
            if is_last {
                text.push(b'\n');
                self.is_over = true;
                return Ok(Some(Block { number, text, is_last }));
            }
            if let Some(at) = cut(&text, self.dialect) {
                self.carry.extend_from_slice(&text[at..]);
                text.truncate(at);
                self.next += 1;
                return Ok(Some(Block { number, text, is_last }));
            }
            if text.len() > 4 * BLOCK_BYTES {
                self.is_over = true;
                return Err(NoBlock::Nowhere);
            }
        }
    }
}

/// The start of the last line that looks like the start of an event.
fn cut(text: &[u8], dialect: Dialect) -> Option<usize> {
    if dialect == Dialect::Lines {
        return memrchr(b'\n', text).map(|at| at + 1);
    }
    let mut end = text.len();
    while let Some(at) = memrchr(b'\n', &text[..end]) {
        if matches!(text.get(at + 1), Some(b'{' | b'#')) {
            return Some(at + 1);
        }
        end = at;
    }
    None
}

/// Buffers of processed blocks, for reuse.
type Spare = Mutex<Vec<(Vec<u8>, Vec<Event>)>>;

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

/// Returns `None` if the file cannot be split into blocks.
fn parallel<S: Sink>(
    file: File,
    jobs: usize,
    dialect: Dialect,
    sink: S,
) -> Result<Option<(S, u64)>, Failure<S::Fault>> {
    let source = Mutex::new(Source { file, dialect, carry: Vec::new(), next: 0, is_over: false });
    let spare: Spare = Mutex::default();
    let jobs = jobs.max(1);
    let (sender, receiver) = sync_channel::<Cut>(jobs);
    thread::scope(|scope| {
        for _ in 0..jobs {
            let (sender, source, spare) = (sender.clone(), &source, &spare);
            scope.spawn(move || {
                loop {
                    let (text, events) = lock(spare).pop().unwrap_or_default();
                    let Some(next) = lock(source).next_block(text).transpose() else { return };
                    let cut = next.map(|block| (scan(&block.text, dialect, events), block));
                    // The receiver is gone if the reader has stopped.
                    if sender.send(cut).is_err() {
                        return;
                    }
                }
            });
        }
        drop(sender);
        in_order(receiver, Assembly::new(sink), &spare)
    })
}

/// Passes the blocks to the sink in file order.
fn in_order<S: Sink>(
    receiver: Receiver<Cut>,
    mut assembly: Assembly<S>,
    spare: &Spare,
) -> Result<Option<(S, u64)>, Failure<S::Fault>> {
    let mut waiting: BTreeMap<u64, (Block, Scanned)> = BTreeMap::new();
    let mut next = 0;
    for cut in receiver {
        match cut {
            Err(NoBlock::Nowhere) => return Ok(None),
            Err(NoBlock::Failed(error)) => return Err(error.into()),
            Ok((scanned, block)) => waiting.insert(block.number, (block, scanned)),
        };
        while let Some((block, mut scanned)) = waiting.remove(&next) {
            next += 1;
            if !block.is_last && matches!(scanned.end, End::Incomplete { .. }) {
                return Ok(None);
            }
            let used = assembly.take(&block.text, &mut scanned)?;
            if block.is_last {
                return assembly.finish(&block.text, used).map(Some);
            }
            scanned.events.clear();
            lock(spare).push((block.text, scanned.events));
        }
    }
    // All workers ended without a last block, so one panicked. The thread scope propagates the panic.
    Ok(None)
}
