//! Parses formats with one event per line: Jepsen's `history.txt` and its log output.
//!
//! ```text
//!   0  :invoke  :write  5
//!   0  :info    :write  5  :timed-out               process, type, function, value and an optional error, separated by tabs
//!   INFO  jepsen.util - 4  :ok  :read  nil          any text before the process is skipped
//! ```
//!
//! Lines without an event type are ignored, because logs contain many other messages.

use memchr::{memchr, memmem};

use super::event::{End, Scanned};
use super::scan::{Scanner, Stop};
use super::{Dialect, Event, Form, Phase, Who};

/// The offset of the event type in a line, if it has one.
pub(super) fn phase(line: &[u8]) -> Option<usize> {
    let is_blank = |byte: Option<&u8>| byte.is_none_or(u8::is_ascii_whitespace);
    let begins = |word: &[u8]| {
        memmem::find_iter(line, word)
            .find(|&at| at > 0 && is_blank(line.get(at - 1)) && is_blank(line.get(at + word.len())))
    };
    // A line that holds an EDN map is not in this format, even if it contains a type.
    let is_map = matches!(line.trim_ascii_start().first(), Some(b'{' | b'[' | b'(' | b'#'));
    [&b":invoke"[..], b":ok", b":fail", b":info"].into_iter().filter_map(begins).min().filter(|_| !is_map)
}

/// Scans a block of lines. Text after the last newline is left for the next block.
pub(super) fn scan(text: &[u8], mut events: Vec<Event>) -> Scanned {
    let (mut at, mut line) = (0, 0);
    let mut end = End::Complete;
    while at < text.len() {
        let Some(length) = memchr(b'\n', &text[at..]) else {
            end = End::Incomplete { at };
            break;
        };
        if let Some(phase) = phase(&text[at..at + length]) {
            match event(&text[..=at + length], at, at + phase) {
                Ok(event) => events.push(Event { at: at as u32, line, ..event }),
                Err(Stop::Bad(at, fault)) => {
                    end = End::Bad { at, fault: *fault };
                    break;
                }
                // A value that continues on the next line does not come from a client.
                Err(Stop::Incomplete) => {}
            }
        }
        at += length + 1;
        line += 1;
    }
    Scanned { events, opened: 0, closed: 0, end }
}

/// Parses the line that starts at `begins` and ends with `text`. Its type is at offset `phase`.
fn event(text: &[u8], begins: usize, phase: usize) -> Result<Event, Stop> {
    let before = text[begins..phase].trim_ascii_end();
    let last = before.iter().rposition(|byte| byte.is_ascii_whitespace()).map_or(0, |at| at + 1);
    let mut scanner = Scanner::new(text, begins + last, Dialect::Edn);
    let mut event = Event { who: scanner.who()?, ..Event::NOTHING };
    scanner.at = phase;
    event.phase = scanner.phase()?;
    if event.is_of_nemesis(text) || matches!(event.who, Who::Missing) {
        return Ok(event);
    }
    scanner.skip_blanks()?;
    scanner.function(&mut event)?;
    scanner.skip_blanks()?;
    let value = scanner.form();
    event.value = match (value, event.phase) {
        (Ok(value), _) => value,
        // An error message need not be valid EDN.
        (Err(_), Phase::Fail | Phase::Info) => Form::MISSING,
        (Err(Stop::Incomplete), _) => Form::MISSING,
        (Err(stop), _) => return Err(stop),
    };
    Ok(event)
}
