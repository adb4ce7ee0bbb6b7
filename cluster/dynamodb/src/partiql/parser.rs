//! A position in a statement's tokens, and the grammar of paths and values.
//!
//! ```text
//!   path = name {.name | [index] | ['name']}        name = word | "any text"
//!   value = ? | 'text' | number | TRUE | FALSE | NULL | [values] | <<values>> | {value: value, ...}
//! ```

use std::collections::BTreeSet;

use super::lexer::{is_number, is_word, tokenize, unquote};
use super::malformed;
use crate::error::{Error, Result};
use crate::expression::{Path, Step};
use crate::value::{DEPTH_MAX, Item, NESTING_MESSAGE, Number, Value, check_name_length};

/// It bounds the recursion.
const NESTING_MAX: usize = 64;

/// The words that are names only in quotes.
const KEYWORDS: &str = "AND BETWEEN BY DELETE FALSE FROM IN INSERT INTO IS MISSING NOT NULL OR ORDER REMOVE RETURNING SELECT SET TRUE \
                        UPDATE WHERE";

pub(super) struct Parser<'t> {
    tokens: Vec<&'t str>,
    at: usize,
    depth: usize,
    parameters: std::vec::IntoIter<Value>,
}

impl<'t> Parser<'t> {
    pub(super) fn new(text: &'t str, parameters: Vec<Value>) -> Result<Self> {
        let tokens = tokenize(text)?;
        if tokens.iter().filter(|token| **token == "?").count() != parameters.len() {
            return Err(Error::invalid("Number of parameters in request and statement don't match."));
        }
        Ok(Self { tokens, at: 0, depth: 0, parameters: parameters.into_iter() })
    }

    /// Empty at the end.
    pub(super) fn peek(&self) -> &'t str {
        self.tokens.get(self.at).copied().unwrap_or_default()
    }

    pub(super) fn unexpected(&self, wanted: &str) -> Error {
        let found = if self.peek().is_empty() { "the end of the statement" } else { self.peek() };
        malformed(format!("Expected {wanted}, found {found:.40}"))
    }

    /// Takes the next token if it is this symbol or keyword.
    pub(super) fn take(&mut self, wanted: &str) -> bool {
        let is_next = self.peek().eq_ignore_ascii_case(wanted);
        self.at += usize::from(is_next);
        is_next
    }

    pub(super) fn expect(&mut self, wanted: &str) -> Result<()> {
        if self.take(wanted) { Ok(()) } else { Err(self.unexpected(wanted)) }
    }

    /// Takes the name and the opening parenthesis of a call of this function.
    pub(super) fn take_call(&mut self, function: &str) -> bool {
        self.tokens.get(self.at + 1) == Some(&"(") && self.take(function) && self.take("(")
    }

    /// Parses one level deeper.
    pub(super) fn nested<T>(&mut self, inner: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        if self.depth == NESTING_MAX {
            return Err(malformed(format!("More than {NESTING_MAX} nesting levels")));
        }
        self.depth += 1;
        let parsed = inner(self);
        self.depth -= 1;
        parsed
    }

    /// What stands before a closing parenthesis.
    pub(super) fn enclosed<T>(&mut self, inner: fn(&mut Self) -> Result<T>) -> Result<T> {
        let parsed = self.nested(inner)?;
        self.expect(")").map(|()| parsed)
    }

    /// The two arguments of a call, and its closing parenthesis.
    pub(super) fn arguments<A, B>(
        &mut self,
        first: fn(&mut Self) -> Result<A>,
        second: fn(&mut Self) -> Result<B>,
    ) -> Result<(A, B)> {
        let first = self.nested(first)?;
        self.expect(",")?;
        Ok((first, self.enclosed(second)?))
    }

    /// One or more.
    pub(super) fn separated<T>(&mut self, separator: &str, element: fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut all = vec![element(self)?];
        while self.take(separator) {
            all.push(element(self)?);
        }
        Ok(all)
    }

    /// Any number with commas between them, and the closing token.
    pub(super) fn list<T>(&mut self, closing: &str, element: fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let all =
            if self.peek() == closing { Vec::new() } else { self.nested(|parser| parser.separated(",", element))? };
        self.expect(closing).map(|()| all)
    }

    pub(super) fn is_at_name(&self) -> bool {
        let token = self.peek();
        token.starts_with('"') || (is_word(token) && !KEYWORDS.split(' ').any(|word| token.eq_ignore_ascii_case(word)))
    }

    pub(super) fn name(&mut self) -> Result<String> {
        let name = unquote(self.peek(), "\"").unwrap_or_else(|| self.peek().to_string());
        if !self.is_at_name() {
            return Err(self.unexpected("a name"));
        } else if name.is_empty() {
            return Err(Error::invalid("Path component cannot be an empty string"));
        }
        self.at += 1;
        Ok(name)
    }

    pub(super) fn path(&mut self) -> Result<Path> {
        let mut path = Path { attribute: self.name()?, steps: Vec::new() };
        while path.steps.len() < DEPTH_MAX {
            if self.take(".") {
                path.steps.push(Step::Name(self.name()?));
            } else if self.take("[") {
                let name = unquote(self.peek(), "'").filter(|name| !name.is_empty()).map(Step::Name);
                let index = self.peek().parse::<u32>().ok().map(|index| Step::Index(index as usize));
                path.steps.push(name.or(index).ok_or_else(|| self.unexpected("a list index"))?);
                self.at += 1;
                self.expect("]")?;
            } else {
                return Ok(path);
            }
        }
        Err(Error::invalid("The document path has too many nesting levels"))
    }

    pub(super) fn value(&mut self) -> Result<Value> {
        if self.peek() == "?"
            && let Some(parameter) = self.parameters.next()
        {
            self.at += 1;
            Ok(parameter)
        } else if let Some(text) = unquote(self.peek(), "'") {
            self.at += 1;
            Ok(Value::String(text))
        } else if self.take("TRUE") {
            Ok(Value::Boolean(true))
        } else if self.take("FALSE") {
            Ok(Value::Boolean(false))
        } else if self.take("NULL") {
            Ok(Value::Null)
        } else if self.take("[") {
            self.list("]", Self::value).map(Value::List)
        } else if self.take("<<") {
            set(self.list(">>", Self::value)?)
        } else if self.take("{") {
            map(self.list("}", Self::member)?)
        } else {
            self.number()
        }
    }

    fn number(&mut self) -> Result<Value> {
        let sign = ["-", "+"].into_iter().find(|sign| self.take(sign)).unwrap_or_default();
        let digits = self.peek();
        if !is_number(digits) {
            return Err(self.unexpected("a value"));
        }
        self.at += 1;
        Number::parse(&format!("{sign}{digits}")).map(Value::Number).map_err(Error::invalid)
    }

    fn member(&mut self) -> Result<(String, Value)> {
        let Value::String(name) = self.value()? else { return Err(malformed("An attribute name must be a string")) };
        self.expect(":")?;
        Ok((name, self.value()?))
    }
}

fn set(members: Vec<Value>) -> Result<Value> {
    let first = members.first().ok_or_else(|| Error::invalid("Empty bags are not supported"))?;
    if members.iter().any(|member| member.compare(first).is_none()) {
        return Err(Error::invalid(
            "Unsupported data type in Bag: a set has only strings, only numbers or only binaries",
        ));
    }
    let count = members.len();
    let set: BTreeSet<Value> = members.into_iter().collect();
    if set.len() == count {
        Ok(Value::Set(set))
    } else {
        Err(Error::parameter("Input collection contains duplicates."))
    }
}

fn map(members: Vec<(String, Value)>) -> Result<Value> {
    let mut map = Item::new();
    for (name, value) in members {
        check_name_length(&name)?;
        if name.is_empty() {
            return Err(Error::invalid("Empty attribute name"));
        } else if map.contains_key(&name) {
            return Err(Error::parameter(format!("Duplicate value in attribute name: {name}")));
        } else if value.depth() > DEPTH_MAX {
            return Err(Error::invalid(NESTING_MESSAGE));
        }
        map.insert(name, value);
    }
    Ok(Value::Map(map))
}
