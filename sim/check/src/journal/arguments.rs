//! Parses the arguments and results of calls from event values, according to the model.
//!
//! ```text
//!   :value 5     write 5          :value [3 4]    cas 3 to 4          :value [:k 5]    write 5 to key :k
//!   :value nil   add 1, for increment              :value #{1 2}      the elements that a set returned
//!   :value [:k [3 4]]  or  [:k 3 4]                cas 3 to 4 on key :k
//! ```

use super::join::Joiner;
use super::read::KeyStyle;
use super::{Function, Initial, ModelName, READ, Value, WRITE};
use crate::events::{Dialect, Event, Fault, Form, FormKind, function_named, items, only_form, pair, show};

impl Joiner {
    pub(super) fn function(&self, text: &[u8], event: &Event) -> Result<Function, Fault> {
        let model = self.journal.model;
        match event.function {
            Some(function) if model.functions().contains(&function) => Ok(function),
            None if event.name.kind == FormKind::Missing => Err(Fault::MissingField { field: "f" }),
            None if self.journal.spans_keys && event.name.text(text) == b"txn" => Ok(Function::Write),
            _ => {
                let function = String::from_utf8_lossy(event.name.text(text)).into_owned();
                Err(Fault::NoSuchFunction { model, function })
            }
        }
    }

    /// Extracts the key from the `key` field or from the value.
    pub(super) fn key_and_payload(&mut self, text: &[u8], event: &Event) -> Result<(Value, Form), Fault> {
        if self.keys == KeyStyle::Auto {
            self.keys = style(text, event, self.journal.values.dialect);
        }
        match self.keys {
            KeyStyle::None | KeyStyle::Auto => Ok((Value::NIL, event.value)),
            KeyStyle::Field => Ok((self.journal.values.of(text, &event.key)?, event.value)),
            KeyStyle::Tuple => match pair(text, event.value, self.journal.values.dialect) {
                Some([key, payload]) => Ok((self.journal.values.of(text, &key)?, payload)),
                None => match flat_cas(text, event, self.journal.values.dialect) {
                    Some([key, ..]) => Ok((self.journal.values.of(text, &key)?, event.value)),
                    None => Err(Fault::NotATuple { found: show(text, &event.value) }),
                },
            },
        }
    }

    /// Parses a call's arguments.
    pub(super) fn arguments(
        &mut self,
        text: &[u8],
        function: Function,
        event: &Event,
        payload: Form,
    ) -> Result<(Value, Value), Fault> {
        let nothing = Value::NIL;
        match function {
            _ if self.journal.spans_keys => Ok((nothing, self.transaction(text, payload, false)?)),
            Function::Read | Function::Dequeue | Function::Acquire | Function::Release | Function::Delete => {
                Ok((nothing, nothing))
            }
            Function::Cas => match self.old_and_new(text, event, payload) {
                Some([old, new]) => Ok((self.journal.values.of(text, &old)?, self.journal.values.of(text, &new)?)),
                None => {
                    let found = show(text, &payload);
                    Err(Fault::WrongField { field: "value", what: "[old new] for cas", found })
                }
            },
            Function::Add if self.journal.model == ModelName::Counter => {
                Ok((self.amount(text, event.sign, &payload)?, nothing))
            }
            Function::Write if payload.kind == FormKind::Nil => Ok((nothing, nothing)),
            _ if payload.is_nothing() => {
                let found = show(text, &payload);
                Err(Fault::WrongField { field: "value", what: "the operation's argument", found })
            }
            _ => Ok((self.journal.values.of(text, &payload)?, nothing)),
        }
    }

    /// The expected and the new value of a cas.
    fn old_and_new(&self, text: &[u8], event: &Event, payload: Form) -> Option<[Form; 2]> {
        let dialect = self.journal.values.dialect;
        pair(text, payload, dialect).or_else(|| {
            let [_, old, new] = flat_cas(text, event, dialect)?;
            (self.keys == KeyStyle::Tuple).then_some([old, new])
        })
    }

    /// Parses a counter delta, which `increment` and `decrement` may omit.
    fn amount(&mut self, text: &[u8], sign: i8, form: &Form) -> Result<Value, Fault> {
        let amount = if form.is_nothing() && sign != 0 { Value(1) } else { self.journal.values.of(text, form)? };
        let number = self.journal.integer(amount).filter(|number| number.unsigned_abs() < 1 << 40);
        let Some(number) = number else {
            let found = show(text, form);
            return Err(Fault::WrongField { field: "value", what: "an integer below 2^40", found });
        };
        if sign >= 0 { Ok(amount) } else { self.journal.values.integer(-number) }
    }

    /// What a call returned.
    pub(super) fn returned(&mut self, text: &[u8], function: Function, payload: Form) -> Result<Value, Fault> {
        match (self.journal.model, function) {
            (ModelName::Set, _) => self.journal.values.set(text, payload),
            (ModelName::Counter, _) => {
                let value = self.journal.values.of(text, &payload)?;
                match self.journal.integer(value) {
                    Some(_) => Ok(value),
                    None => {
                        let found = show(text, &payload);
                        Err(Fault::WrongField { field: "value", what: "an integer", found })
                    }
                }
            }
            _ => self.journal.values.of(text, &payload),
        }
    }

    /// Parses the steps of a multi-key transaction. Read results are known only on completion, and nil reads are ignored.
    pub(super) fn transaction(&mut self, text: &[u8], payload: Form, is_done: bool) -> Result<Value, Fault> {
        const WHAT: &str = "a list of reads and writes, as in [[:read :x nil] [:write :y 1]]";
        let values = &mut self.journal.values;
        for step in values.items(text, payload, WHAT)? {
            let wrong = || Fault::WrongField { field: "value", what: WHAT, found: show(text, &step) };
            let parts = values.items(text, step, WHAT)?;
            let &[function, key, value] = parts.as_slice() else { return Err(wrong()) };
            let kind = match function_named(function.text(text)) {
                Some((Function::Read, _)) if is_done && !value.is_nothing() => READ,
                Some((Function::Read, _)) => continue,
                Some((Function::Write, _)) => WRITE,
                _ => return Err(wrong()),
            };
            let (key, value) = (values.of(text, &key)?, values.of(text, &value)?);
            values.elements.extend([key, value, kind]);
        }
        Ok(values.end_list())
    }

    /// Parses the initial value given on the command line.
    pub(super) fn initial(&mut self, written: &str) -> Result<Initial, Fault> {
        let begins = match self.journal.model {
            ModelName::Set | ModelName::Queue => Some("empty"),
            ModelName::Lock => Some("free"),
            _ => None,
        };
        if let Some(begins) = begins {
            return Err(Fault::NoInitialValue { model: self.journal.object(), begins });
        }
        let mut text = written.as_bytes().to_vec();
        let dialect = self.journal.values.dialect;
        let form = match only_form(&mut text, dialect) {
            Some(form) => form,
            // JSON has no bare words, so treat an unquoted word as a string.
            None => {
                text = format!("{written:?}").into_bytes();
                let found = written.to_string();
                let what = "a value in the history's syntax";
                only_form(&mut text, dialect).ok_or(Fault::WrongField { field: "--initial", what, found })?
            }
        };
        if !self.journal.spans_keys || form.kind != FormKind::Map {
            let value = self.journal.values.of(&text, &form)?;
            if self.journal.model == ModelName::Counter && self.journal.integer(value).is_none() {
                let found = show(&text, &form);
                return Err(Fault::WrongField { field: "--initial", what: "an integer", found });
            }
            return Ok(Initial::Value(value));
        }
        let entries = items(&text, form, dialect);
        let entry = |entry: &[Form]| match entry {
            [key, value] => Ok((self.journal.values.of(&text, key)?, self.journal.values.of(&text, value)?)),
            _ => Err(Fault::Malformed { what: "a map has a key without a value" }),
        };
        entries.chunks(2).map(entry).collect::<Result<_, _>>().map(Initial::Keys)
    }
}

/// Infers the key style from the first invocation.
fn style(text: &[u8], event: &Event, dialect: Dialect) -> KeyStyle {
    match pair(text, event.value, dialect) {
        _ if event.key.kind != FormKind::Missing => KeyStyle::Field,
        Some([_, given]) if event.function != Some(Function::Cas) || given.kind == FormKind::Sequence => {
            KeyStyle::Tuple
        }
        None if flat_cas(text, event, dialect).is_some() => KeyStyle::Tuple,
        _ => KeyStyle::None,
    }
}

/// The parts of a cas that is written as `[key old new]`.
fn flat_cas(text: &[u8], event: &Event, dialect: Dialect) -> Option<[Form; 3]> {
    if event.function != Some(Function::Cas) || event.value.kind != FormKind::Sequence {
        return None;
    }
    items(text, event.value, dialect).try_into().ok()
}
