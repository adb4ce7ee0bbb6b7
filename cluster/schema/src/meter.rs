//! A budget for schema validation. `jsonschema` has no limits of its own, but reads a document only through accessor traits, so a
//! metered representation sees all of its work.
//!
//! ```text
//!   within(budget, || validator.is_valid(Reading(&document)))
//!       every accessor ─▶ spend ─▶ steps, memory or stack exhausted? ─▶ unwind to `within` ─▶ None
//! ```
//!
//! Accessors cannot return errors, so an exhausted budget unwinds, without calling the panic hook. The budget is thread-local because
//! some callbacks have no context; a validation never yields. Steps are counted instead of time, so that all nodes decide alike.

use std::borrow::Cow;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use jsonschema::JsonType;
use jsonschema::json::{Array, Json, Node, NodeIdentity, Object, SerdeJson, cmp};
use serde_json::{Map, Number, Value};

/// The steps that one accessor call costs. A step is one state of a regular expression on one byte, a few nanoseconds.
const ACCESS: u64 = 8;

/// The stack that a validation may use. Threads have 2 MiB, and `graph` bounds the growth between two accessor calls.
const STACK_BYTES_MAX: usize = 1 << 20;

/// What a validation may spend, and the costs that depend on its schema.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Budget {
    pub(super) steps: u64,
    /// Steps for each member or element: subschemas such as `false` apply to it without an accessor call.
    pub(super) per_value: u64,
    /// Steps for each byte of a member name, which `patternProperties` matches.
    pub(super) per_name_byte: u64,
    /// Steps for each number, which `multipleOf` may divide exactly.
    pub(super) per_number: u64,
    /// Steps for each error that is built.
    pub(super) per_error: u64,
}

thread_local! {
    /// The remaining budget, and the stack address at which it began.
    static LEFT: Cell<Option<(Budget, usize)>> = const { Cell::new(None) };
}

/// The payload that unwinds a validation.
struct Exhausted;

/// Runs a validation; `None` if it exceeds the budget.
pub(super) fn within<T>(budget: Budget, validate: impl FnOnce() -> T) -> Option<T> {
    LEFT.set(Some((budget, stack_address())));
    // A validator is immutable, so an interrupted validation leaves nothing behind.
    let outcome = catch_unwind(AssertUnwindSafe(validate));
    LEFT.set(None);
    match outcome {
        Ok(result) => Some(result),
        Err(payload) if payload.is::<Exhausted>() => None,
        Err(panic) => resume_unwind(panic),
    }
}

fn stack_address() -> usize {
    let local = 0u8;
    std::ptr::from_ref(std::hint::black_box(&local)).addr()
}

/// Charges the running validation, and ends it if the budget does not suffice.
pub(super) fn spend(cost: impl FnOnce(&Budget) -> u64) {
    let Some((budget, base)) = LEFT.get() else { return };
    match budget.steps.checked_sub(cost(&budget).saturating_add(ACCESS)) {
        Some(steps) if base.abs_diff(stack_address()) <= STACK_BYTES_MAX => {
            LEFT.set(Some((Budget { steps, ..budget }, base)));
        }
        _ => resume_unwind(Box::new(Exhausted)),
    }
}

/// The metered representation of documents.
pub(super) struct Metered;

/// A part of a document.
#[derive(Clone, Copy)]
pub(super) struct Reading<T>(pub(super) T);

impl Json for Metered {
    type Node<'a> = Reading<&'a Value>;
    type PreparedKey = String;
    type StringBuffer = ();

    const KEYS_PER_LOOKUP: usize = SerdeJson::KEYS_PER_LOOKUP;
    const SORTED_MEMBERS: bool = SerdeJson::SORTED_MEMBERS;
    const ACYCLIC: bool = true;

    fn prepare_key(key: &str) -> String {
        key.to_string()
    }

    fn with_string_node<T>((): &mut (), string: &str, then: impl FnOnce(Self::Node<'_>) -> T) -> T {
        spend(|budget| budget.per_value + string.len() as u64);
        then(Reading(&Value::from(string)))
    }
}

impl<'a> Reading<&'a Value> {
    fn read(&self) -> &'a Value {
        spend(|_| 0);
        self.0
    }

    fn child(value: &'a Value) -> Self {
        spend(|budget| budget.per_value);
        Self(value)
    }
}

impl<'a> Node<'a, Metered> for Reading<&'a Value> {
    type Object = Reading<&'a Map<String, Value>>;
    type Array = Reading<&'a [Value]>;
    type Number = &'a Number;

    fn as_object(&self) -> Option<Self::Object> {
        self.read().as_object().map(Reading)
    }

    fn as_array(&self) -> Option<Self::Array> {
        self.read().as_array().map(|elements| Reading(&elements[..]))
    }

    fn as_string(&self) -> Option<Cow<'a, str>> {
        let text = self.0.as_str();
        spend(|_| text.map_or(0, str::len) as u64);
        text.map(Cow::Borrowed)
    }

    fn as_number(&self) -> Option<&'a Number> {
        spend(|budget| if self.0.is_number() { budget.per_number } else { 0 });
        self.0.as_number()
    }

    fn as_boolean(&self) -> Option<bool> {
        self.read().as_bool()
    }

    fn is_null(&self) -> bool {
        self.read().is_null()
    }

    fn is_number(&self) -> bool {
        self.read().is_number()
    }

    fn json_type(&self) -> JsonType {
        Node::<SerdeJson>::json_type(&self.read())
    }

    fn equals_value(&self, expected: &Value) -> bool {
        pay_for(expected);
        cmp::equal(self.0, expected)
    }

    /// Only the construction of an error calls this.
    fn to_value(&self) -> Cow<'a, Value> {
        spend(|budget| budget.per_error);
        Cow::Borrowed(self.0)
    }

    fn identity(&self) -> Option<NodeIdentity> {
        Node::<SerdeJson>::identity(&self.read())
    }
}

type Members<'a> = std::iter::Map<serde_json::map::Iter<'a>, fn((&'a String, &'a Value)) -> Member<'a>>;
type Member<'a> = (&'a str, Reading<&'a Value>);

impl<'a> Object<'a, Metered> for Reading<&'a Map<String, Value>> {
    type Node = Reading<&'a Value>;
    type MemberName = &'a str;
    type MembersIter = Members<'a>;

    fn len(&self) -> usize {
        self.0.len()
    }

    fn get(&self, name: &String) -> Option<Self::Node> {
        spend(|_| name.len() as u64 / 16);
        self.0.get(name).map(Reading::child)
    }

    fn members(&self) -> Members<'a> {
        self.0.iter().map(|(name, value)| {
            spend(|budget| budget.per_name_byte.saturating_mul(name.len() as u64 + 1));
            (name, Reading::child(value))
        })
    }
}

impl<'a> Array<'a, Metered> for Reading<&'a [Value]> {
    type Node = Reading<&'a Value>;
    type ElementsIter = std::iter::Map<std::slice::Iter<'a, Value>, fn(&'a Value) -> Self::Node>;

    fn len(&self) -> usize {
        self.0.len()
    }

    fn elements(&self) -> Self::ElementsIter {
        self.0.iter().map(Reading::child)
    }

    /// The library's hash ignores how arrays nest, which makes its own check quadratic for some documents.
    fn is_unique(&self) -> bool {
        let mut seen = BTreeSet::new();
        self.0.iter().all(|element| {
            let mut text = String::new();
            write_canonical(element, &mut text);
            spend(|_| 8 * ACCESS + text.len() as u64);
            seen.insert(text)
        })
    }
}

/// Charges for a comparison with a value of the schema.
fn pay_for(value: &Value) {
    spend(|_| value.as_str().map_or(0, str::len) as u64 / 16);
    match value {
        Value::Array(elements) => elements.iter().for_each(pay_for),
        Value::Object(members) => members.iter().for_each(|(name, value)| {
            spend(|_| name.len() as u64 / 16);
            pay_for(value);
        }),
        _ => {}
    }
}

/// Writes equal values, such as 1 and 1.0, as equal text.
fn write_canonical(value: &Value, out: &mut String) {
    spend(|_| 2 * ACCESS);
    match value {
        Value::Array(elements) => {
            out.push('[');
            elements.iter().for_each(|element| write_canonical(element, out));
            out.push(']');
        }
        Value::Object(members) => {
            let mut members = Vec::from_iter(members);
            members.sort_unstable_by_key(|(name, _)| *name);
            out.push('{');
            for (name, value) in members {
                out.push_str(&format!("{}:{name}", name.len()));
                write_canonical(value, out);
            }
            out.push('}');
        }
        Value::Number(number) if number.is_f64() => match number.as_f64().unwrap_or_default() {
            whole if whole.fract() == 0.0 && whole.abs() < 1e30 => out.push_str(&(whole as i128).to_string()),
            other => out.push_str(&format!("{other:e}")),
        },
        other => out.push_str(&other.to_string()),
    }
    out.push(',');
}
