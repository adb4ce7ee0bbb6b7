//! The placeholders of a request, `#name` and `:value`, and which of them its expressions have used.
//!
//! A request has either expressions or legacy parameters. Only `KeyConditions` goes with a filter or a projection of either kind.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::parser::{Parsed, Parser};
use super::{Condition, Projection, Update};
use crate::items::error::{Error, Result};
use crate::items::request::{self, Members};
use crate::items::value::{Dialect, Value, check_name_length, read_value};

const NAMES: &str = "ExpressionAttributeNames";
const VALUES: &str = "ExpressionAttributeValues";
const EXPRESSION_BYTES_MAX: usize = 4096;
const PLACEHOLDER_BYTES_MAX: usize = 255;

/// Each placeholder has its meaning, and whether it was used.
pub struct Scope<'a> {
    request: Members<'a>,
    dialect: Dialect,
    pub(super) names: BTreeMap<&'a str, (&'a str, bool)>,
    /// An expression may use a large value hundreds of times.
    pub(super) values: BTreeMap<&'a str, (Arc<Value>, bool)>,
}

fn invalid(message: String) -> Error {
    Error::invalid(message).of_request()
}

impl<'a> Scope<'a> {
    /// `legacy` and `expressions` are the members that the operation has.
    pub fn new(request: Members<'a>, legacy: &[&str], expressions: &[&str], dialect: Dialect) -> Result<Self> {
        let present =
            |names: &[&str]| names.iter().copied().filter(|member| request.has(member)).collect::<Vec<_>>().join(", ");
        let legacy = present(legacy);
        let given = present(expressions);
        let is_compatible = legacy == "KeyConditions" && !request.has("KeyConditionExpression");
        if !legacy.is_empty() && !given.is_empty() && !is_compatible {
            return Err(invalid(format!(
                "Can not use both expression and non-expression parameters in the same request: \
                 Non-expression parameters: {{{legacy}}} Expression parameters: {{{given}}}"
            )));
        }
        let takes_values = expressions != ["ProjectionExpression"];
        let names = request.object(NAMES)?;
        let values = request.object(VALUES)?.filter(|_| takes_values);
        if given.is_empty() && (names.is_some() || values.is_some()) {
            let of_search = ["FilterExpression", "KeyConditionExpression"]
                .into_iter()
                .filter(|member| expressions.contains(member));
            let missing = of_search.map(|member| format!("{member} is null")).collect::<Vec<_>>().join(" and ");
            let missing = if names.is_some() || missing.is_empty() { String::new() } else { format!(": {missing}") };
            let member = if names.is_some() { NAMES } else { VALUES };
            return Err(invalid(format!("{member} can only be specified when using expressions{missing}")));
        }
        let mut scope = Self { request, dialect, names: BTreeMap::new(), values: BTreeMap::new() };
        for (placeholder, name) in placeholders(NAMES, '#', names)? {
            let name = request::text(name)?;
            if name.is_empty() {
                return Err(invalid(format!(
                    "{NAMES} contains invalid value: Empty attribute name for key {placeholder}"
                )));
            }
            check_name_length(name)?;
            scope.names.insert(placeholder, (name, false));
        }
        for (placeholder, value) in placeholders(VALUES, ':', values)? {
            let value = read_value(value, dialect).map_err(|problem| problem.of_placeholder(placeholder, dialect))?;
            scope.values.insert(placeholder, (Arc::new(value), false));
        }
        Ok(scope)
    }

    /// Parses the expression in a member, if the request has it.
    fn parse<T>(&mut self, member: &str, whole: impl FnOnce(&mut Parser<'_, 'a>) -> Parsed<T>) -> Result<Option<T>> {
        let Some(text) = self.request.text(member)? else { return Ok(None) };
        let is_scan = member == "FilterExpression" && !self.request.has("KeyConditionExpression");
        let parsed = match text.len() {
            0 => Err("The expression can not be empty;".to_string()),
            1..=EXPRESSION_BYTES_MAX => Parser::run(text, self, whole),
            bytes if is_scan || (self.dialect == Dialect::Multiple && member == "ConditionExpression") => {
                Err(format!("Expression size has exceeded the maximum allowed size; expression size: {bytes}"))
            }
            _ => Err("Expression size has exceeded the maximum allowed size;".to_string()),
        };
        parsed.map(Some).map_err(|problem| invalid(format!("Invalid {member}: {problem}")))
    }

    pub fn condition(&mut self, member: &str) -> Result<Option<Condition>> {
        self.parse(member, Condition::parse)
    }

    pub fn update(&mut self) -> Result<Option<Update>> {
        self.parse("UpdateExpression", Update::parse)
    }

    /// From the expression, or from `AttributesToGet`.
    pub fn projection(&mut self) -> Result<Option<Projection>> {
        match self.request.texts("AttributesToGet")? {
            Some(names) => Projection::of_names(&names).map(Some),
            None => self.parse("ProjectionExpression", Projection::parse),
        }
    }

    /// Fails if a placeholder was not used.
    pub fn finish(self) -> Result<()> {
        let names: Vec<_> = self.names.iter().filter(|(_, (_, is_used))| !is_used).map(|(name, _)| *name).collect();
        let values: Vec<_> = self.values.iter().filter(|(_, (_, is_used))| !is_used).map(|(name, _)| *name).collect();
        match [(NAMES, names), (VALUES, values)].into_iter().find(|(_, unused)| !unused.is_empty()) {
            Some((member, unused)) => Err(invalid(format!(
                "Value provided in {member} unused in expressions: keys: {{{}}}",
                unused.join(", ")
            ))),
            None => Ok(()),
        }
    }
}

fn placeholders<'a>(
    member: &str,
    sigil: char,
    map: Option<Members<'a>>,
) -> Result<impl Iterator<Item = (&'a str, &'a serde_json::Value)> + use<'a>> {
    if map.is_some_and(|map| map.0.is_empty()) {
        return Err(invalid(format!("{member} must not be empty")));
    }
    let all = || map.into_iter().flat_map(|map| map.0).map(|(key, value)| (key.as_str(), value));
    if let Some(bytes) = all().map(|(key, _)| key.len()).find(|bytes| *bytes > PLACEHOLDER_BYTES_MAX) {
        return Err(invalid(format!(
            "{member} contains invalid key: The expression attribute map contains a key that is too long; size of key: {bytes}"
        )));
    }
    match all().find(|(key, _)| !key.starts_with(sigil) || !key.is_ascii()) {
        Some((key, _)) => {
            let error = Error::invalid(format!("{member} contains invalid key: Syntax error; key: \"{key}\""));
            Err(if key.starts_with(sigil) { error.of_request() } else { error })
        }
        None => Ok(all()),
    }
}
