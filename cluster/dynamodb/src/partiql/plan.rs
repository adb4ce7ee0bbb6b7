//! Finds the keys that a WHERE clause can match: one item, some item collections, or everything.
//! The whole clause is still evaluated on each item, so a plan may cover too much, but never too little.

use std::collections::BTreeSet;
use std::sync::Arc;

use stormglass_node::tables::KeyAttribute;

use super::{Kind, Statement};
use crate::error::{Error, Result};
use crate::expression::{Comparator, Condition, KeyCondition, KeyTest, Operand, Path};
use crate::table::{Bounds, KeySchema, Table, View};
use crate::value::{Item, Value};

const PARTITION_KEYS_MAX: usize = 50;

/// What a SELECT reads.
pub(crate) struct Ranges {
    /// Disjoint, and in the order of the response.
    pub(crate) bounds: Vec<Bounds>,
    /// The direction within each.
    pub(crate) is_descending: bool,
}

/// The tests that the outermost ANDs join.
pub(crate) fn conjuncts(statement: &Statement) -> Vec<&Condition> {
    fn flatten(condition: &Condition) -> Vec<&Condition> {
        if let Condition::All(parts) = condition { parts.iter().flat_map(flatten).collect() } else { vec![condition] }
    }
    statement.condition.as_ref().map(flatten).unwrap_or_default()
}

/// The values that an attribute can have where the condition holds; `None` if it does not list them.
fn values<'c>(condition: &'c Condition, attribute: &Operand) -> Option<Vec<&'c Arc<Value>>> {
    match condition {
        Condition::Compare(one, Comparator::Equal, other) if one == attribute => Some(vec![other.constant()?]),
        Condition::Compare(one, Comparator::Equal, other) if other == attribute => Some(vec![one.constant()?]),
        Condition::In(subject, candidates) if subject == attribute => {
            candidates.iter().map(Operand::constant).collect()
        }
        Condition::All(parts) => parts.iter().filter_map(|part| values(part, attribute)).min_by_key(Vec::len),
        Condition::Any(parts) => {
            Some(parts.iter().map(|part| values(part, attribute)).collect::<Option<Vec<_>>>()?.concat())
        }
        _ => None,
    }
}

/// A conjunct that a query can use for this attribute, an equality if there is one.
fn key_test(statement: &Statement, attribute: &str) -> Option<KeyTest> {
    let usable = |test: &Condition| KeyCondition::of_expression(test.clone()).ok()?.of(attribute).cloned();
    conjuncts(statement).into_iter().filter_map(usable).min_by_key(|test| test.equal_to().is_none())
}

/// The primary key, if the statement has an equality for each of its attributes, and names no index.
pub(crate) fn key(statement: &Statement, table: &Table) -> Option<Item> {
    let mut key = Item::new();
    for attribute in table.description.key.attributes() {
        key.insert(attribute.name.clone(), key_test(statement, &attribute.name)?.equal_to()?.clone());
    }
    statement.index.is_none().then_some(key)
}

/// Fails if the statement gives a key attribute a value of another type.
pub(crate) fn check_key_types(statement: &Statement, key: &KeySchema) -> Result<()> {
    for KeyAttribute { name, kind } in key.attributes() {
        let given = match &statement.kind {
            Kind::Insert(item) => item.get(name).map(Value::type_name),
            _ => key_test(statement, name).map(|test| test.constant().type_name()),
        };
        if given.is_some_and(|given| given.chars().ne([*kind])) {
            return Err(Error::invalid(format!(
                "Key attribute's data type should match its data type in table's schema: Key {name}"
            )));
        }
    }
    Ok(())
}

/// One key condition for each partition key, ascending; `None` if the statement needs a scan.
fn queries(statement: &Statement, view: View<'_>) -> Option<Vec<KeyCondition>> {
    let (first, others) = view.key().hash.split_first()?;
    let mut shared = Vec::new();
    for attribute in others {
        let test = key_test(statement, &attribute.name).filter(|test| test.equal_to().is_some())?;
        shared.push((attribute.name.clone(), test));
    }
    for attribute in &view.key().range {
        let Some(test) = key_test(statement, &attribute.name) else { break };
        let is_last = test.equal_to().is_none();
        shared.push((attribute.name.clone(), test));
        if is_last {
            break;
        }
    }
    let listed = values(statement.condition.as_ref()?, &Operand::Path(Path::of(&first.name)))?;
    let query = |value: &Arc<Value>| {
        let own = (first.name.clone(), KeyTest::Compare(Comparator::Equal, value.clone()));
        KeyCondition([own].into_iter().chain(shared.clone()).collect())
    };
    Some(listed.into_iter().collect::<BTreeSet<_>>().into_iter().map(query).collect())
}

pub(crate) fn ranges(statement: &Statement, view: View<'_>) -> Result<Ranges> {
    let Some(mut queries) = queries(statement, view) else {
        return match (&statement.order[..], &statement.condition) {
            ([], _) => Ok(Ranges { bounds: vec![Bounds::default()], is_descending: false }),
            (_, None) => Err(Error::invalid("Must have WHERE clause in the statement when using ORDER BY clause.")),
            _ => Err(Error::invalid(
                "Must have at least one non-optional hash key condition in WHERE clause when using ORDER BY clause.",
            )),
        };
    };
    if queries.len() > PARTITION_KEYS_MAX {
        return Err(Error::invalid(format!("A statement can read at most {PARTITION_KEYS_MAX} partition keys")));
    }
    let key = view.key();
    check_key_types(statement, key)?;
    let mut is_descending = false;
    for (place, (name, descends)) in statement.order.iter().enumerate() {
        if statement.order[..place].iter().any(|(earlier, _)| earlier == name) {
            return Err(Error::invalid(format!("Variable reference {name} is repeated in ORDER BY clause")));
        } else if *name == key.hash[0].name {
            if *descends {
                queries.reverse();
            }
        } else if key.range.first().is_none_or(|sort| sort.name != *name) {
            return Err(Error::invalid(format!(
                "Variable reference {name} in ORDER BY clause must be part of the primary key"
            )));
        } else if place == 0 && queries.len() > 1 {
            return Err(Error::invalid(
                "Must have hash key in ORDER BY clause when more than one hash key condition specified in WHERE clause.",
            ));
        } else {
            is_descending = *descends;
        }
    }
    Ok(Ranges { bounds: queries.iter().map(|query| view.bounds(query)).collect::<Result<_>>()?, is_descending })
}
