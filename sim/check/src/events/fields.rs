//! Access to JSON fields beyond the standard event fields, such as `node` and `error` in simulator histories and the
//! fields of Porcupine operations.

use super::{Dialect, Event, Form, FormKind, items, string};

/// The fields of a map, looked up by case-insensitive name.
pub(crate) struct Fields<'t> {
    pub(crate) text: &'t [u8],
    forms: Vec<Form>,
}

impl<'t> Fields<'t> {
    pub(crate) fn of(text: &'t [u8], map: Form) -> Self {
        let forms = if map.kind == FormKind::Map { items(text, map, Dialect::Json) } else { Vec::new() };
        Self { text, forms }
    }

    /// The fields of an event.
    pub(crate) fn of_event(text: &'t [u8], event: &Event) -> Self {
        Self::of(text, Form { kind: FormKind::Map, begin: event.at, end: event.end, hash: 0 })
    }

    /// The first of these fields that has a value.
    pub(crate) fn get(&self, names: &[&str]) -> Form {
        let field = |name: &&str| {
            let is_named = |[key, _]: &&[Form; 2]| key.text(self.text).eq_ignore_ascii_case(name.as_bytes());
            let (entries, _) = self.forms.as_chunks();
            entries.iter().find(is_named).map(|[_, value]| *value).filter(|form| !form.is_nothing())
        };
        names.iter().find_map(field).unwrap_or(Form::MISSING)
    }

    pub(crate) fn map(&self, name: &str) -> Self {
        Self::of(self.text, self.get(&[name]))
    }

    pub(crate) fn list(&self, name: &str) -> Vec<Self> {
        let list = self.get(&[name]);
        let forms = if list.kind == FormKind::Sequence { items(self.text, list, Dialect::Json) } else { Vec::new() };
        forms.into_iter().map(|form| Self::of(self.text, form)).collect()
    }

    pub(crate) fn is(&self, name: &str, words: &[&str]) -> bool {
        let found = self.get(&[name]);
        words.iter().any(|word| found.text(self.text).eq_ignore_ascii_case(word.as_bytes()))
    }

    pub(crate) fn number(&self, name: &str) -> Option<u64> {
        let form = self.get(&[name]);
        match form.kind {
            FormKind::Small => Some(u64::from(form.begin)),
            _ => std::str::from_utf8(form.text(self.text)).ok()?.parse::<i64>().ok().map(|number| number.max(0) as u64),
        }
    }

    /// The text of a string or number field; empty if the field is missing.
    pub(crate) fn string(&self, name: &str) -> String {
        let form = self.get(&[name]);
        match form.kind {
            FormKind::Small => form.begin.to_string(),
            _ => String::from_utf8_lossy(&string(self.text, &form)).into_owned(),
        }
    }
}
