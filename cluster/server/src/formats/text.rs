//! Turns a file in any encoding, with or without gzip, into a stream of UTF-8 without a byte order mark, and counts its lines.
//! A malformed sequence comes out as invalid UTF-8, so that its row is rejected by line.

use std::io::{self, BufRead, Cursor, Read};

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};
use flate2::read::MultiGzDecoder;
use stormglass_node::text::Decoded;

use super::{BadRow, unreadable};
use crate::Error;

/// The size of the buffers, and of the text from which the format and the delimiter are detected.
const BUFFER_BYTES: usize = 64 << 10;

const GZIP: &[u8] = b"\x1f\x8b";

/// The first bytes of files that are not text, and the remedy.
const OTHER_FILES: [(&[u8], &str); 7] = [
    (GZIP, "is compressed twice; unpack it once"),
    (b"\xfd7zXZ\0", "is compressed with xz; use `xz -dc FILE | stormglass import -`"),
    (b"BZh91AY&", "is compressed with bzip2; use `bzip2 -dc FILE | stormglass import -`"),
    (b"\x28\xb5\x2f\xfd", "is compressed with zstd; use `zstd -dc FILE | stormglass import -`"),
    (b"PK\x03\x04", "is a zip archive or a workbook; unpack it, or save it as CSV"),
    (b"\xd0\xcf\x11\xe0", "is an Excel workbook; save it as CSV"),
    (b"PAR1\x15", "is a Parquet file; convert it to JSON Lines or CSV"),
];

pub(super) struct Text {
    input: Box<dyn Read + Send>,
    buffer: Vec<u8>,
    consumed: usize,
    lines: LineCounter,
}

impl Text {
    /// A byte order mark takes precedence over `encoding`.
    pub(super) fn open(mut input: Box<dyn Read + Send>, encoding: Option<&'static Encoding>) -> Result<Self, Error> {
        let mut start = Vec::new();
        input.by_ref().take(8).read_to_end(&mut start).map_err(unreadable)?;
        if start.starts_with(GZIP) {
            input = Box::new(Unzipped(MultiGzDecoder::new(Cursor::new(std::mem::take(&mut start)).chain(input))));
            input.by_ref().take(8).read_to_end(&mut start).map_err(unreadable)?;
        }
        if let Some((_, remedy)) = OTHER_FILES.iter().find(|(magic, _)| start.starts_with(magic)) {
            return Err(Error::Invalid(format!("the input {remedy}")));
        }
        let input = Decoded::open_as(Cursor::new(start).chain(input), encoding.unwrap_or(UTF_8));
        let input = input.map_err(|error| match error.kind() {
            io::ErrorKind::InvalidData => {
                Error::Invalid(format!("the input is not text: {error}, or name its --encoding"))
            }
            _ => unreadable(error),
        })?;
        let found = input.encoding();
        if let Some(given) = encoding.filter(|given| *given != found && ![UTF_16LE, UTF_16BE].contains(given)) {
            let found = found.name();
            let given = given.name();
            return Err(Error::Invalid(format!("the input is marked as {found}, not {given}; leave out --encoding")));
        }
        Ok(Self { input: Box::new(input), buffer: Vec::new(), consumed: 0, lines: LineCounter::at(1) })
    }

    /// Text that starts on this line of a file.
    pub(super) fn at_line(text: String, line: u64) -> Self {
        Self { input: Box::new(Cursor::new(text)), buffer: Vec::new(), consumed: 0, lines: LineCounter::at(line) }
    }

    /// The line of the next byte.
    pub(super) fn line(&self) -> u64 {
        self.lines.line
    }

    /// The next 64 KiB, or all that is left, without consuming them.
    pub(super) fn peek(&mut self) -> io::Result<&[u8]> {
        self.buffer.drain(..std::mem::take(&mut self.consumed));
        let missing = BUFFER_BYTES.saturating_sub(self.buffer.len());
        self.input.by_ref().take(missing as u64).read_to_end(&mut self.buffer)?;
        Ok(&self.buffer)
    }

    pub(super) fn skip_lines(&mut self, count: u64) -> Result<(), Error> {
        let wanted = self.line().saturating_add(count);
        while let Some(&byte) = self.fill_buf().map_err(unreadable)?.first() {
            if self.line() >= wanted && !(self.lines.is_after_return && byte == b'\n') {
                break;
            }
            self.consume(1);
        }
        Ok(())
    }
}

impl BufRead for Text {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.consumed == self.buffer.len() {
            self.peek()?;
        }
        Ok(&self.buffer[self.consumed..])
    }

    fn consume(&mut self, bytes: usize) {
        self.lines.pass(&self.buffer[self.consumed..self.consumed + bytes]);
        self.consumed += bytes;
    }
}

impl Read for Text {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let bytes = self.fill_buf()?.read(into)?;
        self.consume(bytes);
        Ok(bytes)
    }
}

/// Counts lines as an editor does: each ends with LF, CRLF or CR.
pub(super) struct LineCounter {
    pub(super) line: u64,
    is_after_return: bool,
}

impl LineCounter {
    pub(super) fn at(line: u64) -> Self {
        Self { line, is_after_return: false }
    }

    pub(super) fn pass(&mut self, text: &[u8]) {
        for byte in text {
            self.line += u64::from(*byte == b'\r' || (*byte == b'\n' && !self.is_after_return));
            self.is_after_return = *byte == b'\r';
        }
    }
}

/// Tells a damaged archive from a failing disk.
struct Unzipped<R>(MultiGzDecoder<R>);

impl<R: Read> Read for Unzipped<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        self.0.read(into).map_err(|error| match error.raw_os_error() {
            Some(_) => error,
            None => {
                io::Error::new(io::ErrorKind::InvalidData, format!("its gzip data is truncated or corrupt ({error})"))
            }
        })
    }
}

pub(super) fn utf8(bytes: &[u8]) -> Result<&str, BadRow> {
    let remedy = "the text is not valid UTF-8 or UTF-16; name its encoding, such as --encoding windows-1252";
    std::str::from_utf8(bytes).map_err(|_| remedy.to_string().into())
}
