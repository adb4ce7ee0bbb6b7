//! Parses a block of history text into events.
//!
//! ```text
//!   {:process 9, :type :invoke, :f :append, :key "0", :value "x", :time 17}        EDN
//!   #jepsen.history.Op{:index 3, :process :nemesis, :value #{1 2}}                 tags are skipped
//!   {"process":9,"type":"invoke","f":"append","key":"0","value":"x"}               JSON
//!   [ {...} {...} ]   ( {...} )                                                    one pair of brackets around all of them
//! ```
//!
//! An event holds offsets into the text, so scanning allocates only the event list. An incomplete event at the end of a block is
//! left for the next block. The scanner interprets only field names, event types and function names. Generated files format all events
//! alike, so a fast path compares the text between values with that of the previous event.

use std::ops::Range;

use memchr::memchr_iter;

use super::scan::{Scan, Scanner, Stop};
use super::spelling::{number, seconds, show};
use super::{Dialect, Event, Fault, Form, FormKind, Function, Phase, Unit, Who, WordKind, lines as log};

/// How a block ended.
#[derive(Debug)]
pub(super) enum End {
    Complete,
    /// The event that starts at `at` is incomplete.
    Incomplete {
        at: usize,
    },
    Bad {
        at: usize,
        fault: Fault,
    },
}

/// The result of scanning a block.
#[derive(Debug)]
pub(super) struct Scanned {
    pub(super) events: Vec<Event>,
    /// Counts of opening and closing brackets outside events.
    pub(super) opened: u32,
    pub(super) closed: u32,
    pub(super) end: End,
}

/// A recognized event field.
#[derive(Debug, Clone, Copy)]
enum Field {
    Process,
    Type,
    Function,
    Key,
    Value,
    Time(Unit),
    /// A field that occurs only in Porcupine operations.
    Whole,
    Other,
}

/// The layout of the previous event: the text before each value and after the last one.
#[derive(Debug, Default)]
struct Shape {
    fields: Vec<(Range<usize>, Field)>,
    end: Range<usize>,
    has_lines: bool,
}

/// Compares two slices of equal length. Most are short, so comparing inline is cheaper than a function call.
fn is_same(one: &[u8], other: &[u8]) -> bool {
    let length = one.len();
    match length {
        0..4 => one.iter().zip(other).all(|(one, other)| one == other),
        4..8 => one[..4] == other[..4] && one[length - 4..] == other[length - 4..],
        8..=16 => one[..8] == other[..8] && one[length - 8..] == other[length - 8..],
        _ => one == other,
    }
}

fn lines(text: &[u8]) -> u32 {
    match text {
        [b'\n'] => 1,
        _ => memchr_iter(b'\n', text).count() as u32,
    }
}

/// Scans a block.
pub(super) fn scan(text: &[u8], dialect: Dialect, events: Vec<Event>) -> Scanned {
    if dialect == Dialect::Lines {
        return log::scan(text, events);
    }
    let mut scanner = Scanner::new(text, 0, dialect);
    let mut scanned = Scanned { events, opened: 0, closed: 0, end: End::Complete };
    let (mut counted_until, mut line) = (0, 0);
    let mut shape = Shape::default();
    loop {
        let blanks = scanner.skip_blanks();
        let begins = scanner.at;
        match blanks.and_then(|()| scanner.top(&mut scanned, &mut shape)) {
            Ok(Some(mut event)) => {
                line += lines(&text[counted_until..begins]);
                event.line = line;
                // Most events are one line.
                counted_until = if scanner.may_have_lines { begins } else { scanner.at };
                scanned.events.push(event);
            }
            Ok(None) if scanner.at < text.len() => {}
            Ok(None) => return scanned,
            Err(stop) => {
                scanned.end = match stop {
                    Stop::Incomplete => End::Incomplete { at: begins },
                    Stop::Bad(at, fault) => End::Bad { at, fault: *fault },
                };
                return scanned;
            }
        }
    }
}

/// Normalizes a word: `" Invoke "` becomes `invoke`. Also strips the colon that a keyword converted to a string may retain.
fn plain(word: &[u8]) -> Vec<u8> {
    let word = word.trim_ascii();
    word.strip_prefix(b":").unwrap_or(word).to_ascii_lowercase()
}

fn phase_named(name: &[u8]) -> Option<Phase> {
    match name {
        b"invoke" => Some(Phase::Invoke),
        b"ok" => Some(Phase::Ok),
        b"fail" => Some(Phase::Fail),
        b"info" => Some(Phase::Info),
        _ => None,
    }
}

/// Looks up a function by name. The sign is 1 for `increment`, -1 for `decrement` and otherwise 0.
pub(crate) fn function_named(name: &[u8]) -> Option<(Function, i8)> {
    let function = match name {
        b"read" | b"get" | b"r" => Function::Read,
        b"write" | b"put" | b"set" | b"w" => Function::Write,
        b"delete" | b"del" => Function::Delete,
        b"cas" | b"compare-and-set" | b"compare-and-swap" => Function::Cas,
        b"append" => Function::Append,
        b"add" => Function::Add,
        b"increment" | b"inc" => return Some((Function::Add, 1)),
        b"decrement" | b"dec" => return Some((Function::Add, -1)),
        b"remove" => Function::Remove,
        b"enqueue" | b"push" => Function::Enqueue,
        b"dequeue" | b"pop" => Function::Dequeue,
        b"acquire" | b"lock" => Function::Acquire,
        b"release" | b"unlock" => Function::Release,
        _ => return None,
    };
    Some((function, 0))
}

impl Scanner<'_> {
    /// Scans an event, or one of the brackets that enclose all events.
    fn top(&mut self, scanned: &mut Scanned, shape: &mut Shape) -> Scan<Option<Event>> {
        let at = self.at;
        let Some(&byte) = self.text.get(at) else { return Ok(None) };
        match byte {
            b'{' => return self.event(at, shape).map(Some),
            b'#' if self.dialect == Dialect::Edn => {
                self.token()?;
                self.skip_blanks()?;
                if self.peek()? == b'{' {
                    return self.event(at, shape).map(Some);
                }
            }
            b'[' | b'(' if scanned.opened == 0 => {
                scanned.opened += 1;
                self.at += 1;
                return Ok(None);
            }
            b']' | b')' if scanned.closed == 0 => {
                scanned.closed += 1;
                self.at += 1;
                return Ok(None);
            }
            _ => {}
        }
        let end = self.text.len().min(self.at + 20);
        let found = format!("`{}`", String::from_utf8_lossy(&self.text[self.at..end]).escape_debug());
        self.bad(Fault::NotAnEvent { found })
    }

    /// A map with the fields of an event.
    fn event(&mut self, at: usize, shape: &mut Shape) -> Scan<Event> {
        let begins = self.at;
        self.may_have_lines = shape.has_lines;
        if let Some(event) = self.like_the_last(at, shape) {
            return Ok(event);
        }
        self.at = begins;
        self.may_have_lines = false;
        shape.fields.clear();
        let mut event = Event { at: at as u32, ..Event::NOTHING };
        let mut between = at;
        self.at += 1;
        loop {
            self.skip_blanks()?;
            let byte = self.peek()?;
            if byte == b'}' {
                self.at += 1;
                event.end = self.at as u32;
                shape.end = between..self.at;
                shape.has_lines = self.may_have_lines;
                return Ok(event);
            }
            let name = match (self.dialect, byte) {
                (Dialect::Edn, b':') => {
                    self.at += 1;
                    self.token()?
                }
                (_, b'"') => self.string()?.text(self.text),
                _ => {
                    return self.bad(Fault::Malformed { what: "expected a field name or the end of the map" });
                }
            };
            self.skip_blanks()?;
            let field = match name {
                b"process" => Field::Process,
                b"type" => Field::Type,
                b"f" => Field::Function,
                b"key" => Field::Key,
                b"value" => Field::Value,
                b"time" => Field::Time(Unit::Nanoseconds),
                b"time_micros" => Field::Time(Unit::Microseconds),
                b"Call" | b"Return" | b"Input" | b"Output" if self.dialect == Dialect::Json => Field::Whole,
                _ => Field::Other,
            };
            shape.fields.push((between..self.at, field));
            self.field(field, &mut event)?;
            between = self.at;
        }
    }

    /// Fast path for an event with the same layout as the previous one: only the values are parsed.
    fn like_the_last(&mut self, at: usize, shape: &Shape) -> Option<Event> {
        let mut event = Event { at: at as u32, ..Event::NOTHING };
        self.at = at;
        for (between, field) in &shape.fields {
            self.pass(between)?;
            self.field(*field, &mut event).ok()?;
        }
        self.pass(&shape.end)?;
        event.end = self.at as u32;
        Some(event)
    }

    /// Skips the next bytes if they equal the text at `known`.
    fn pass(&mut self, known: &Range<usize>) -> Option<()> {
        let known = &self.text[known.clone()];
        let end = self.at + known.len();
        if known.is_empty() || !is_same(self.text.get(self.at..end)?, known) {
            return None;
        }
        self.at = end;
        Some(())
    }

    fn field(&mut self, field: Field, event: &mut Event) -> Scan<()> {
        match field {
            Field::Process => event.who = self.who()?,
            Field::Type => event.phase = self.phase()?,
            Field::Function => self.function(event)?,
            Field::Key => event.key = self.form()?,
            Field::Value => event.value = self.form()?,
            Field::Time(unit) => (event.time, event.unit) = self.time(unit)?,
            Field::Whole => {
                event.phase = Phase::Whole;
                self.form()?;
            }
            Field::Other => {
                self.form()?;
            }
        }
        Ok(())
    }

    /// A keyword or string, of which only the text matters.
    fn label(&mut self) -> Scan<Form> {
        if self.dialect == Dialect::Edn && self.peek()? == b':' {
            let begin = self.at as u32 + 1;
            self.token()?;
            return Ok(Form { kind: FormKind::Word(WordKind::Name), begin, end: self.at as u32, hash: 0 });
        }
        self.form()
    }

    pub(super) fn who(&mut self) -> Scan<Who> {
        let form = self.form()?;
        let text = form.text(self.text);
        let wanted = "an integer, or the name of a client or of the nemesis";
        Ok(match form.kind {
            FormKind::Small => Who::Process(i64::from(form.begin)),
            FormKind::Word(WordKind::Number) | FormKind::Decimal => match number(text, self.dialect).parse() {
                Ok(process) => Who::Process(process),
                Err(_) => return self.wrong("process", wanted, &form),
            },
            // Tabular exports store numbers as strings.
            FormKind::Word(_) => match std::str::from_utf8(text).ok().and_then(|text| text.trim().parse().ok()) {
                Some(process) => Who::Process(process),
                None => Who::Named { begin: form.begin, end: form.end },
            },
            FormKind::Escaped => Who::Named { begin: form.begin + 1, end: form.end - 1 },
            _ => return self.wrong("process", wanted, &form),
        })
    }

    fn wrong<T>(&self, field: &'static str, what: &'static str, form: &Form) -> Scan<T> {
        Err(Stop::bad(self.at, Fault::WrongField { field, what, found: show(self.text, form) }))
    }

    pub(super) fn phase(&mut self) -> Scan<Phase> {
        let form = self.label()?;
        let text = form.text(self.text);
        match phase_named(text).or_else(|| phase_named(&plain(text))) {
            Some(phase) => Ok(phase),
            None => self.wrong("type", "invoke, ok, fail or info", &form),
        }
    }

    pub(super) fn function(&mut self, event: &mut Event) -> Scan<()> {
        event.name = self.label()?;
        let text = event.name.text(self.text);
        if let Some((function, sign)) = function_named(text).or_else(|| function_named(&plain(text))) {
            (event.function, event.sign) = (Some(function), sign);
        }
        Ok(())
    }

    /// Parses a time into nanoseconds. An invalid time is ignored: only the order of events matters, and the file provides one.
    fn time(&mut self, unit: Unit) -> Scan<(Option<u64>, Unit)> {
        let scaled = |number: u64| match unit {
            Unit::Microseconds => number.saturating_mul(1_000),
            _ => number,
        };
        // Fast path: a time is almost always a plain integer, too long for `FormKind::Small`.
        let digits = self.text[self.at..].iter().take(18).take_while(|byte| byte.is_ascii_digit());
        let (length, number) =
            digits.fold((0, 0), |(length, number), &digit| (length + 1, 10 * number + u64::from(digit - b'0')));
        if length > 0 && self.text.get(self.at + length).is_some_and(|&byte| self.ends_token(byte)) {
            self.at += length;
            return Ok((Some(scaled(number)), unit));
        }
        let form = self.form()?;
        let text = std::str::from_utf8(form.text(self.text)).unwrap_or_default();
        Ok(match form.kind {
            FormKind::Small => (Some(scaled(u64::from(form.begin))), unit),
            // A clock may start slightly below 0.
            _ => match text.parse::<i64>() {
                Ok(number) => (Some(scaled(number.max(0) as u64)), unit),
                Err(_) => (seconds(text), Unit::Seconds),
            },
        })
    }
}
