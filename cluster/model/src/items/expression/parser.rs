//! Tokens, and the parts of the grammar that all expressions share: paths, values and parentheses.
//!
//! A syntax error ends the parse at once. Any other problem is noted, and reported only if the syntax is right.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::{Arc, LazyLock};

use super::Scope;
use super::path::{Path, Step, check_disjoint};
use crate::items::value::{DEPTH_MAX, Value};

/// The words that the DynamoDB Developer Guide lists as reserved.
static RESERVED: LazyLock<BTreeSet<&str>> = LazyLock::new(|| include_str!("reserved.txt").split_whitespace().collect());

const KEYWORDS: [&str; 9] = ["AND", "OR", "NOT", "BETWEEN", "IN", "SET", "REMOVE", "ADD", "DELETE"];

/// It bounds the recursion.
const NESTING_MAX: usize = 300;

/// Functions count too.
const OPERATORS_MAX: usize = 300;

/// The error is DynamoDB's message, without the name of the member.
pub(super) type Parsed<T> = Result<T, String>;

pub(super) struct Parser<'p, 'a> {
    text: &'p str,
    tokens: Vec<Range<usize>>,
    at: usize,
    depth: usize,
    operators: usize,
    scope: &'p mut Scope<'a>,
    /// The first undefined placeholder or overlap of paths. It is reported before `problem`.
    misnaming: Option<String>,
    problem: Option<String>,
}

/// Any character that begins no token is a token of its own, which no rule accepts.
fn tokenize(text: &str) -> Vec<Range<usize>> {
    let mut tokens = Vec::new();
    let mut start = 0;
    while let Some(first) = text[start..].chars().next() {
        let rest = &text[start + first.len_utf8()..];
        let run = |is_part: fn(&u8) -> bool| rest.bytes().take_while(is_part).count();
        let more = match first {
            '#' | ':' | '_' | 'a'..='z' | 'A'..='Z' => run(|byte| byte.is_ascii_alphanumeric() || *byte == b'_'),
            '1'..='9' if text[..start].trim_ascii_end().ends_with('[') => run(u8::is_ascii_digit),
            '<' if rest.starts_with(['>', '=']) => 1,
            '>' if rest.starts_with('=') => 1,
            _ => 0,
        };
        let end = start + first.len_utf8() + more;
        if !first.is_ascii_whitespace() {
            tokens.push(start..end);
        }
        start = end;
    }
    tokens
}

fn is_identifier(token: &str) -> bool {
    token.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
        && !KEYWORDS.iter().any(|keyword| token.eq_ignore_ascii_case(keyword))
}

impl<'p, 'a> Parser<'p, 'a> {
    pub(super) fn run<T>(
        text: &'p str,
        scope: &'p mut Scope<'a>,
        whole: impl FnOnce(&mut Self) -> Parsed<T>,
    ) -> Parsed<T> {
        let mut parser =
            Self { text, tokens: tokenize(text), at: 0, depth: 0, operators: 0, scope, misnaming: None, problem: None };
        let parsed = whole(&mut parser)?;
        if !parser.peek().is_empty() {
            return Err(parser.syntax_error());
        }
        parser.misnaming.or(parser.problem).map_or(Ok(parsed), Err)
    }

    fn token(&self, at: usize) -> &'p str {
        self.tokens.get(at).map_or("", |token| &self.text[token.clone()])
    }

    /// Empty at the end.
    pub(super) fn peek(&self) -> &'p str {
        self.token(self.at)
    }

    /// Takes the next token if it is this symbol or keyword.
    pub(super) fn take(&mut self, wanted: &str) -> bool {
        let is_next = self.peek().eq_ignore_ascii_case(wanted);
        self.at += usize::from(is_next);
        is_next
    }

    pub(super) fn expect(&mut self, wanted: &str) -> Parsed<()> {
        if self.take(wanted) { Ok(()) } else { Err(self.syntax_error()) }
    }

    pub(super) fn syntax_error(&self) -> String {
        let token = if self.peek().is_empty() { "<EOF>" } else { self.peek() };
        let around = &self.tokens[self.at.saturating_sub(1)..self.tokens.len().min(self.at + 2)];
        let near =
            around.first().zip(around.last()).map_or(self.text, |(first, last)| &self.text[first.start..last.end]);
        format!("Syntax error; token: \"{token}\", near: \"{near}\"")
    }

    pub(super) fn note(&mut self, problem: String) {
        self.problem.get_or_insert(problem);
    }

    pub(super) fn note_overlap(&mut self, paths: &[&Path]) {
        if let Err(problem) = check_disjoint(paths) {
            self.misnaming.get_or_insert(problem);
        }
    }

    pub(super) fn note_operand_type(&mut self, function: &str, value: &Value) {
        let kind = value.type_name();
        self.note(format!(
            "Incorrect operand type for operator or function; operator or function: {function}, operand type: {kind}"
        ));
    }

    /// Parses one level deeper.
    pub(super) fn nested<T>(&mut self, inner: impl FnOnce(&mut Self) -> Parsed<T>) -> Parsed<T> {
        if self.depth == NESTING_MAX {
            return Err(format!("The expression has too many nesting levels; nesting levels: {}", NESTING_MAX + 1));
        }
        self.depth += 1;
        let parsed = inner(self);
        self.depth -= 1;
        parsed
    }

    /// One or more, with commas between them.
    pub(super) fn list<T>(&mut self, mut element: impl FnMut(&mut Self) -> Parsed<T>) -> Parsed<Vec<T>> {
        let mut all = vec![element(self)?];
        while self.take(",") {
            all.push(element(self)?);
        }
        Ok(all)
    }

    /// The name of the function whose call comes next.
    pub(super) fn peek_call(&self) -> Option<&'p str> {
        Some(self.peek()).filter(|name| is_identifier(name) && self.token(self.at + 1) == "(")
    }

    /// The arguments of the call that comes next, which must be `N`.
    pub(super) fn call<T, const N: usize>(&mut self, argument: impl FnMut(&mut Self) -> Parsed<T>) -> Parsed<[T; N]> {
        let name = self.peek();
        self.at += 2;
        self.count_operator();
        let arguments = self.nested(|parser| parser.list(argument))?;
        self.expect(")")?;
        arguments.try_into().map_err(|all: Vec<T>| {
            let count = all.len();
            format!("Incorrect number of operands for operator or function; operator or function: {name}, number of operands: {count}")
        })
    }

    /// Fails if a pair of parentheses holds nothing but another pair.
    pub(super) fn check_parentheses(&self) -> Parsed<()> {
        let mut open = Vec::new();
        let mut last_closed = None;
        for at in 0..self.tokens.len() {
            match self.token(at) {
                "(" => open.push(at),
                ")" => {
                    let Some(start) = open.pop() else { continue };
                    if last_closed.replace((start, at)) == Some((start + 1, at - 1)) {
                        return Err("The expression has redundant parentheses;".to_string());
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Counts an operator or a function.
    fn count_operator(&mut self) {
        self.operators += 1;
        if self.operators == OPERATORS_MAX + 1 {
            self.note(format!("The expression contains too many operators; operator count: {}", self.operators));
        }
    }

    /// Like [`Parser::take`], for an operator.
    pub(super) fn take_operator(&mut self, wanted: &str) -> bool {
        let is_next = self.take(wanted);
        if is_next {
            self.count_operator();
        }
        is_next
    }

    /// Takes a `:value`, if one comes next.
    pub(super) fn value(&mut self) -> Option<Arc<Value>> {
        let placeholder = Some(self.peek()).filter(|token| token.len() > 1 && token.starts_with(':'))?;
        self.at += 1;
        if let Some((value, is_used)) = self.scope.values.get_mut(placeholder) {
            *is_used = true;
            return Some(value.clone());
        }
        self.misnaming.get_or_insert(format!(
            "An expression attribute value used in expression is not defined; attribute value: {placeholder}"
        ));
        Some(Arc::new(Value::Null))
    }

    fn name(&mut self) -> Parsed<String> {
        let token = self.peek();
        let is_placeholder = token.len() > 1 && token.starts_with('#');
        if !is_placeholder && !is_identifier(token) {
            return Err(self.syntax_error());
        }
        self.at += 1;
        if let Some((name, is_used)) = self.scope.names.get_mut(token) {
            *is_used = true;
            return Ok(name.to_string());
        }
        if is_placeholder {
            self.misnaming.get_or_insert(format!(
                "An expression attribute name used in the document path is not defined; attribute name: {token}"
            ));
        } else if RESERVED.contains(token.to_ascii_uppercase().as_str()) {
            return Err(format!("Attribute name is a reserved keyword; reserved keyword: {token}"));
        }
        Ok(token.to_string())
    }

    pub(super) fn path(&mut self) -> Parsed<Path> {
        let mut path = Path { attribute: self.name()?, steps: Vec::new() };
        loop {
            if self.take(".") {
                path.steps.push(Step::Name(self.name()?));
            } else if self.take("[") {
                let index: usize = self.peek().parse().map_err(|_| self.syntax_error())?;
                if u32::try_from(index).is_err() {
                    self.note(format!("List index is not within the allowable range; index: [{index}]"));
                }
                path.steps.push(Step::Index(index));
                self.at += 1;
                self.expect("]")?;
            } else {
                break;
            }
        }
        if path.steps.len() >= DEPTH_MAX {
            self.note(format!(
                "The document path has too many nesting levels; nesting levels: {}",
                path.steps.len() + 1
            ));
        }
        Ok(path)
    }
}
