//! One write of an item, alone, in a batch or in a transaction.
//!
//! ```text
//!   members ─▶ Draft ── with the item as it is ─▶ the item as it becomes
//! ```

use serde::{Deserialize, Serialize};

use super::error::{Error, ErrorKind, Result};
use super::expression::{Condition, Scope, Update, legacy};
use super::keys::{KeySchema, Refusal, check_index_keys};
use super::request::Members;
use super::value::{self, Dialect, ITEM_BYTES_MAX, Item, decode, item_json, read_item, read_key};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verb {
    Put,
    Update,
    Delete,
    Check,
}

/// What is known without the table.
#[derive(Debug, Serialize, Deserialize)]
pub struct Draft {
    pub verb: Verb,
    /// The item of a put, and otherwise the key.
    pub given: Item,
    pub update: Update,
    pub condition: Option<Condition>,
    pub returns_old_on_failure: bool,
    /// Whether a failed condition means that the item is a duplicate.
    pub is_insert: bool,
}

/// An item before and after a write.
#[derive(Debug, Default)]
pub struct Images {
    pub old: Option<Item>,
    pub new: Option<Item>,
}

impl Images {
    /// What `ReturnValues` selects; `None` if that is nothing.
    pub fn returned(self, values: &str, update: &Update) -> Option<Item> {
        let attributes = match values {
            "ALL_OLD" => self.old,
            "ALL_NEW" => self.new,
            "UPDATED_OLD" => self.old.map(|old| update.projection().apply(&old)),
            "UPDATED_NEW" => self.new.map(|new| update.written().apply(&new)),
            _ => None,
        };
        attributes.filter(|attributes| !attributes.is_empty())
    }
}

impl Verb {
    /// The member with the item or the key, and its name in the API model.
    pub fn subject(self) -> (&'static str, &'static str) {
        if self == Self::Put { ("Item", "item") } else { ("Key", "key") }
    }
}

impl Draft {
    pub fn new(verb: Verb, given: Item) -> Self {
        Self {
            verb,
            given,
            update: Update::default(),
            condition: None,
            returns_old_on_failure: false,
            is_insert: false,
        }
    }

    /// Without a condition or an update.
    pub fn plain(verb: Verb, request: Members<'_>, dialect: Dialect) -> Result<Self> {
        let read = if verb == Verb::Put { read_item } else { read_key };
        let given =
            request.object(verb.subject().0)?.map(|given| read(given, dialect)).transpose()?.unwrap_or_default();
        Ok(Self::new(verb, given))
    }

    pub fn read(verb: Verb, request: Members<'_>, dialect: Dialect) -> Result<Self> {
        let mut draft = Self::plain(verb, request, dialect)?;
        let skipped = usize::from(verb != Verb::Update);
        let legacy = &["AttributeUpdates", "Expected", "ConditionalOperator"][skipped..];
        let mut scope = Scope::new(request, legacy, &["UpdateExpression", "ConditionExpression"][skipped..], dialect)?;
        if verb == Verb::Update {
            draft.update = scope.update()?.map_or_else(|| legacy::attribute_updates(request), Ok)?;
        }
        draft.condition = scope.condition("ConditionExpression")?.or(legacy::expected(request)?);
        draft.returns_old_on_failure = request.text("ReturnValuesOnConditionCheckFailure")? == Some("ALL_OLD");
        draft.check_size()?;
        scope.finish().map(|()| draft)
    }

    pub fn check_size(&self) -> Result<()> {
        let is_too_large = self.verb == Verb::Put && value::size(&self.given) > ITEM_BYTES_MAX;
        if is_too_large { Err(Error::invalid("Item size has exceeded the maximum allowed size")) } else { Ok(()) }
    }

    /// What becomes of the item. The fault of a failed condition is `Other`.
    pub fn decide(
        &self,
        stored: Option<&[u8]>,
        indexes: &[(String, KeySchema)],
    ) -> std::result::Result<Images, Refusal> {
        let Draft { verb, given, update, condition, returns_old_on_failure, is_insert } = self;
        let old = stored.map(decode).transpose().map_err(Refusal::Fatal)?;
        if condition.as_ref().is_some_and(|condition| !condition.holds(old.as_ref().unwrap_or(&Item::new()))) {
            if *is_insert {
                return Err(Refusal::Other(Error::new(
                    ErrorKind::DuplicateItem,
                    "Duplicate primary key exists in table",
                )));
            }
            let failed = Error::new(ErrorKind::ConditionalCheckFailed, "The conditional request failed");
            return Err(Refusal::Other(
                failed.with("Item", old.as_ref().filter(|_| *returns_old_on_failure).map(item_json)),
            ));
        }
        let new = match verb {
            Verb::Put => Some(given.clone()),
            Verb::Delete => None,
            Verb::Check => old.clone(),
            Verb::Update => {
                let before = old.as_ref().unwrap_or(given);
                let after = update.apply(before).map_err(Refusal::Other)?;
                check_index_keys(indexes, &after, Some(before))?;
                (old.is_some() || !update.only_removes()).then_some(after)
            }
        };
        Ok(Images { old, new })
    }
}
