//! The grammar of whole statements.
//!
//! ```text
//!   SELECT (* | paths) FROM table[.index] [WHERE condition] [ORDER BY name [ASC | DESC], ...]        EXISTS(SELECT ...)
//!   INSERT INTO table VALUE map                          DELETE FROM table WHERE condition [RETURNING ALL OLD *]
//!   UPDATE table {SET path = sum, ... | REMOVE paths} WHERE condition [RETURNING (ALL | MODIFIED) (OLD | NEW) *]
//! ```

use std::collections::BTreeSet;
use std::sync::Arc;

use super::condition::{condition, wrong_operand};
use super::parser::Parser;
use super::{Kind, Statement, column_name, malformed};
use crate::error::{Error, Result};
use crate::expression::{Action, Path, Term, Update};
use crate::request::{Constraints, table_of_arn};
use crate::value::Value;

/// Each `?` takes the next parameter.
pub(crate) fn parse(text: &str, parameters: Vec<Value>) -> Result<Statement> {
    let parser = &mut Parser::new(text, parameters)?;
    let statement = if parser.take("SELECT") {
        select(parser)?
    } else if parser.take("INSERT") {
        insert(parser)?
    } else if parser.take("UPDATE") {
        update(parser)?
    } else if parser.take("DELETE") {
        delete(parser)?
    } else if parser.take_call("EXISTS") {
        parser.expect("SELECT")?;
        Statement { kind: Kind::Exists, ..parser.enclosed(select)? }
    } else {
        return Err(malformed("Expected data manipulation"));
    };
    parser.take(";");
    if !parser.peek().is_empty() {
        return Err(parser.unexpected("the end of the statement"));
    }
    if statement.index.is_some() && !statement.is_read() {
        return Err(Error::invalid("This operation is not supported on an index"));
    }
    let mut constraints = Constraints::default();
    constraints.name("tableName", Some(&statement.table));
    constraints.finish().map(|()| statement)
}

/// A statement with only its table and its index.
fn target(parser: &mut Parser<'_>) -> Result<Statement> {
    let name = parser.name()?;
    let index = parser.take(".").then(|| parser.name()).transpose()?;
    if parser.take(".") {
        return Err(Error::invalid("A path may contain at most 2 components in the FROM clause"));
    }
    Ok(Statement { table: table_of_arn(&name).unwrap_or(&name).to_string(), index, ..Statement::default() })
}

fn select(parser: &mut Parser<'_>) -> Result<Statement> {
    let columns = if parser.take("*") { Vec::new() } else { parser.separated(",", Parser::path)? };
    let mut names = BTreeSet::new();
    if let Some(name) = columns.iter().map(column_name).find(|name| !names.insert(name.clone())) {
        return Err(Error::invalid(format!("Duplicate identifiers in select clause: {name}")));
    }
    parser.expect("FROM")?;
    let mut statement = Statement { columns, ..target(parser)? };
    statement.condition = parser.take("WHERE").then(|| condition(parser)).transpose()?;
    if parser.take("ORDER") {
        parser.expect("BY")?;
        statement.order =
            parser.separated(",", |parser| Ok((parser.name()?, !parser.take("ASC") && parser.take("DESC"))))?;
    }
    Ok(statement)
}

fn insert(parser: &mut Parser<'_>) -> Result<Statement> {
    parser.expect("INTO")?;
    let target = target(parser)?;
    parser.expect("VALUE")?;
    match parser.value()? {
        Value::Map(item) => Ok(Statement { kind: Kind::Insert(item), ..target }),
        _ => Err(Error::invalid("Unsupported operation: INSERT takes one item, as a tuple")),
    }
}

fn delete(parser: &mut Parser<'_>) -> Result<Statement> {
    parser.expect("FROM")?;
    let target = target(parser)?;
    write_clauses(parser, Statement { kind: Kind::Delete, ..target })
}

fn update(parser: &mut Parser<'_>) -> Result<Statement> {
    let target = target(parser)?;
    let mut actions = Vec::new();
    loop {
        if parser.take("SET") {
            actions.extend(parser.separated(",", assignment)?);
        } else if parser.take("REMOVE") {
            actions.extend(parser.separated(",", |parser| Ok((parser.path()?, Action::Remove)))?);
        } else if actions.is_empty() {
            return Err(parser.unexpected("SET or REMOVE"));
        } else {
            return write_clauses(parser, Statement { kind: Kind::Update(Update::of_actions(actions)?), ..target });
        }
    }
}

/// Adds WHERE and RETURNING.
fn write_clauses(parser: &mut Parser<'_>, mut statement: Statement) -> Result<Statement> {
    statement.condition = parser.take("WHERE").then(|| condition(parser)).transpose()?;
    if !parser.take("RETURNING") {
        return Ok(statement);
    }
    let mut either = |words: [&'static str; 2]| {
        words.into_iter().find(|word| parser.take(word)).ok_or_else(|| parser.unexpected(&words.join(" or ")))
    };
    statement.returning = Some(match (either(["ALL", "MODIFIED"])?, either(["OLD", "NEW"])?) {
        ("ALL", "OLD") => "ALL_OLD",
        (extent, age) if matches!(statement.kind, Kind::Delete) => {
            return Err(Error::invalid(format!(
                "Invalid returning clause: RETURNING {extent} {age} *. Only RETURNING ALL OLD * is allowed in DELETE statements."
            )));
        }
        ("ALL", _) => "ALL_NEW",
        (_, "OLD") => "UPDATED_OLD",
        _ => "UPDATED_NEW",
    });
    parser.expect("*").map(|()| statement)
}

fn assignment(parser: &mut Parser<'_>) -> Result<(Path, Action)> {
    let path = parser.path()?;
    parser.expect("=")?;
    let Some(function) = ["set_add", "set_delete"].into_iter().find(|function| parser.take_call(function)) else {
        return Ok((path, Action::Set(sum(parser)?)));
    };
    let (source, members) = parser.arguments(Parser::path, Parser::value)?;
    if source != path {
        return Err(Error::invalid(format!("The first argument to {function} must equal the assignment value")));
    } else if !matches!(members, Value::Set(_)) {
        return Err(wrong_operand(function, &members));
    }
    let action = if function == "set_add" { Action::Add } else { Action::Delete };
    Ok((path, action(Arc::new(members))))
}

/// The operands of a function, if their constants have this type.
fn typed(function: &str, terms: [Term; 2], kind: &str) -> Result<Box<[Term; 2]>> {
    for term in &terms {
        if let Term::Value(value) = term
            && value.type_name() != kind
        {
            return Err(wrong_operand(function, value));
        }
    }
    Ok(Box::new(terms))
}

fn sum(parser: &mut Parser<'_>) -> Result<Term> {
    let left = term(parser)?;
    let Some(sign) = ["+", "-"].into_iter().find(|sign| parser.take(sign)) else { return Ok(left) };
    Ok(Term::Sum(typed(sign, [left, term(parser)?], "N")?, sign == "-"))
}

fn term(parser: &mut Parser<'_>) -> Result<Term> {
    if parser.take("(") {
        parser.enclosed(sum)
    } else if parser.take_call("list_append") {
        typed("list_append", parser.arguments(term, term)?.into(), "L").map(Term::Append)
    } else if parser.take_call("if_not_exists") {
        parser.arguments(Parser::path, term).map(|(path, otherwise)| Term::IfNotExists(path, Box::new(otherwise)))
    } else if parser.is_at_name() {
        parser.path().map(Term::Path)
    } else {
        Ok(Term::Value(Arc::new(parser.value()?)))
    }
}
