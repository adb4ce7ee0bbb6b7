//! The shared parser for history files. It turns every supported format into events, which a `Sink` assembles into a history.
//!
//! ```text
//!   {:process 9, :type :invoke, :f :append, :key "0", :value "x"}      EDN of Jepsen, Knossos and Elle: map by map, or one list
//!   {"type":"ok","process":"client-3","f":"write","value":17}          JSON lines, or one array
//!   9   :invoke   :append   ["0" "x"]                                  Jepsen's history.txt and its log lines
//!   {"ClientId":0,"Input":{...},"Call":0,"Output":{...},"Return":10}   operations of Porcupine and of etcd's tests
//!        │ read      reads the file in blocks, on all cores
//!        │ event     text ─▶ forms ─▶ events, as offsets into the text without copying
//!        ▼
//!   Sink       journal (calls of one object) · history::transactions · history::json_lines
//! ```
//!
//! Values are compared semantically: `spelling` gives equal values the same canonical text.

mod event;
mod fault;
mod fields;
mod function;
mod lines;
mod read;
mod scan;
mod spelling;

pub(crate) use event::function_named;
pub use fault::Fault;
pub(crate) use fields::Fields;
pub use function::{Function, ModelName};
pub(crate) use read::{Failure, Sink, read, read_file};
pub(crate) use scan::{items, only_form, pair};
pub(crate) use spelling::{hash, number, show, spell, string};

/// The type of a textual value: `"5"`, `:5` and `5` are different values.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum WordKind {
    /// A quoted string.
    String,
    /// A number that is not a small integer.
    Number,
    /// A keyword, symbol or character.
    Name,
    /// A vector, map, list or set.
    Compound,
}

/// The format of a history file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum Dialect {
    #[default]
    Edn,
    Json,
    /// One event per line, with values in EDN.
    Lines,
}

/// The type of a form (a parsed EDN or JSON value).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FormKind {
    /// No form is present.
    Missing,
    Nil,
    /// A non-negative integer below 2^31, stored in `begin`.
    Small,
    /// The text from `begin` to `end`, with its hash.
    Word(WordKind),
    /// A string with escapes, from `begin` to `end`, quotation marks included.
    Escaped,
    /// A number with several possible spellings, such as `1.50`.
    Decimal,
    /// A vector, list or set, brackets included.
    Sequence,
    /// A map, brackets included.
    Map,
}

/// A parsed value: its type and its location in the text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Form {
    pub(crate) kind: FormKind,
    pub(crate) begin: u32,
    pub(crate) end: u32,
    pub(crate) hash: u32,
}

impl Form {
    pub(crate) const MISSING: Self = Self { kind: FormKind::Missing, begin: 0, end: 0, hash: 0 };

    pub(crate) fn text<'t>(&self, text: &'t [u8]) -> &'t [u8] {
        match self.kind {
            FormKind::Missing | FormKind::Nil | FormKind::Small => &[],
            _ => &text[self.begin as usize..self.end as usize],
        }
    }

    /// Whether the form is missing or nil.
    pub(crate) const fn is_nothing(&self) -> bool {
        matches!(self.kind, FormKind::Missing | FormKind::Nil)
    }
}

/// The process of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Who {
    Missing,
    Process(i64),
    /// A name, from `begin` to `end`: a client's, or the nemesis's.
    Named {
        begin: u32,
        end: u32,
    },
}

/// The type of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    Missing,
    Invoke,
    Ok,
    Fail,
    Info,
    /// Invocation and completion in one record, as in Porcupine.
    Whole,
}

/// The unit in which a time was written. Times are stored in nanoseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unit {
    /// Jepsen's `:time`.
    Nanoseconds,
    /// The `time_micros` field of Stormglass histories, from a clock that all processes share.
    Microseconds,
    /// Fractional seconds, as from Python's `time.time()`, or a date.
    Seconds,
}

/// One event of a history.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Event {
    /// The start offset.
    pub(crate) at: u32,
    /// The end offset.
    pub(crate) end: u32,
    /// The number of lines before it in its block.
    pub(crate) line: u32,
    pub(crate) who: Who,
    pub(crate) phase: Phase,
    pub(crate) function: Option<Function>,
    /// 1 for `increment`, -1 for `decrement`.
    pub(crate) sign: i8,
    pub(crate) unit: Unit,
    /// The function as it was written.
    pub(crate) name: Form,
    pub(crate) key: Form,
    pub(crate) value: Form,
    pub(crate) time: Option<u64>,
}

impl Event {
    const NOTHING: Self = Self {
        at: 0,
        end: 0,
        line: 0,
        who: Who::Missing,
        phase: Phase::Missing,
        function: None,
        sign: 0,
        unit: Unit::Nanoseconds,
        name: Form::MISSING,
        key: Form::MISSING,
        value: Form::MISSING,
        time: None,
    };

    /// Whether the event's process is Jepsen's nemesis.
    pub(crate) fn is_of_nemesis(&self, text: &[u8]) -> bool {
        matches!(self.who, Who::Named { begin, end } if &text[begin as usize..end as usize] == b"nemesis")
    }
}
