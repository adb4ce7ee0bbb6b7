//! Interns a journal's values, so that equal values have equal ids. The checkers compare values millions of times and rarely
//! need their contents.

use super::Value;
use super::intern::Words;
use crate::events::{Dialect, Fault, Form, FormKind, WordKind, hash, items, number, show, spell, string};

/// The distinct values in a history, and the lists returned by its reads.
#[derive(Debug)]
pub(super) struct Values {
    pub(super) dialect: Dialect,
    pub(super) words: Words,
    /// The elements of all lists.
    pub(super) elements: Vec<Value>,
    /// The start offset of each list in `elements`, followed by the end offset of the last.
    pub(super) lists: Vec<usize>,
}

impl Values {
    pub(super) fn new(dialect: Dialect) -> Self {
        Self { dialect, words: Words::new(), elements: Vec::new(), lists: vec![0] }
    }

    /// Interns the value of a parsed form.
    pub(super) fn of(&mut self, text: &[u8], form: &Form) -> Result<Value, Fault> {
        match form.kind {
            FormKind::Missing | FormKind::Nil => Ok(Value::NIL),
            FormKind::Small => Ok(Value(form.begin)),
            FormKind::Word(kind) => self.hashed(kind, form.hash, form.text(text)),
            FormKind::Escaped => self.word(WordKind::String, &string(text, form)),
            FormKind::Decimal => {
                let number = number(form.text(text), self.dialect);
                match number.parse().ok().and_then(Value::integer) {
                    Some(small) => Ok(small),
                    None => self.word(WordKind::Number, number.as_bytes()),
                }
            }
            FormKind::Sequence | FormKind::Map => {
                let mut spelled = Vec::new();
                spell(text, form, self.dialect, &mut spelled);
                self.word(WordKind::Compound, &spelled)
            }
        }
    }

    /// The value of a whole number.
    pub(super) fn integer(&mut self, number: i64) -> Result<Value, Fault> {
        match u32::try_from(number).ok().and_then(Value::integer) {
            Some(small) => Ok(small),
            None => self.word(WordKind::Number, number.to_string().as_bytes()),
        }
    }

    fn word(&mut self, kind: WordKind, text: &[u8]) -> Result<Value, Fault> {
        self.hashed(kind, hash(kind, text), text)
    }

    fn hashed(&mut self, kind: WordKind, hash: u32, text: &[u8]) -> Result<Value, Fault> {
        let number = self.words.intern(kind, hash, text);
        number.map(Value::word).ok_or(Fault::TooMany { most: 1 << 31, what: "distinct values" })
    }

    /// Stores the elements returned by a set read.
    pub(super) fn set(&mut self, text: &[u8], form: Form) -> Result<Value, Fault> {
        let from = self.elements.len();
        for item in self.items(text, form, "a list of elements")? {
            let element = self.of(text, &item)?;
            self.elements.push(element);
        }
        self.elements[from..].sort_unstable();
        // Deduplicate only set literals. A list may report a duplicate element, which is an anomaly.
        if form.text(text).first() == Some(&b'#') {
            let mut read = self.elements.split_off(from);
            read.dedup();
            self.elements.append(&mut read);
        }
        Ok(self.end_list())
    }

    /// The items of a list; empty for nil or a missing value.
    pub(super) fn items(&self, text: &[u8], form: Form, what: &'static str) -> Result<Vec<Form>, Fault> {
        match form.kind {
            FormKind::Nil | FormKind::Missing => Ok(Vec::new()),
            FormKind::Sequence => Ok(items(text, form, self.dialect)),
            _ => Err(Fault::WrongField { field: "value", what, found: show(text, &form) }),
        }
    }

    /// Creates a list from the elements added since the previous list.
    pub(super) fn end_list(&mut self) -> Value {
        self.lists.push(self.elements.len());
        Value(self.lists.len() as u32 - 2)
    }

    /// The elements of a list.
    pub(super) fn list(&self, list: Value) -> &[Value] {
        if list == Value::NIL {
            return &[];
        }
        let number = list.0 as usize;
        &self.elements[self.lists[number]..self.lists[number + 1]]
    }
}
