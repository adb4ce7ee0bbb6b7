//! One write of an item, alone, in a batch or in a transaction.
//!
//! ```text
//!   members ─▶ Draft ── with its table ─▶ Mutation ── with the item as it is ─▶ the item as it becomes
//! ```

use std::sync::Arc;
use std::time::Duration;

use stormglass_node::access::Need;

use super::Call;
use super::locks::contended;
use crate::error::{Error, ErrorKind, Result};
use crate::expression::{Condition, Scope, Update, legacy};
use crate::request::Members;
use crate::store::{Address, Effect, Stored, Write};
use crate::table::{Refusal, Table};
use crate::value::{self, Dialect, ITEM_BYTES_MAX, Item, decode, encode, item_json, read_item, read_key};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verb {
    Put,
    Update,
    Delete,
    Check,
}

/// What is known without the table.
#[derive(Debug)]
pub(super) struct Draft {
    pub(super) verb: Verb,
    /// The item of a put, and otherwise the key.
    pub(super) given: Item,
    pub(super) update: Update,
    pub(super) condition: Option<Condition>,
    pub(super) returns_old_on_failure: bool,
    /// Whether a failed condition means that the item is a duplicate.
    pub(super) is_insert: bool,
}

#[derive(Debug)]
pub(super) struct Mutation {
    pub(super) table: Arc<Table>,
    pub(super) address: Address,
    pub(super) draft: Draft,
}

/// An item before and after a write.
#[derive(Debug, Default)]
pub(super) struct Images {
    pub(super) old: Option<Item>,
    pub(super) new: Option<Item>,
}

impl Images {
    /// What `ReturnValues` selects; `None` if that is nothing.
    pub(super) fn returned(self, values: &str, update: &Update) -> Option<Item> {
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
    pub(super) fn subject(self) -> (&'static str, &'static str) {
        if self == Self::Put { ("Item", "item") } else { ("Key", "key") }
    }
}

impl Draft {
    pub(super) fn new(verb: Verb, given: Item) -> Self {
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
    pub(super) fn plain(verb: Verb, request: Members<'_>, dialect: Dialect) -> Result<Self> {
        let read = if verb == Verb::Put { read_item } else { read_key };
        let given =
            request.object(verb.subject().0)?.map(|given| read(given, dialect)).transpose()?.unwrap_or_default();
        Ok(Self::new(verb, given))
    }

    pub(super) fn read(verb: Verb, request: Members<'_>, dialect: Dialect) -> Result<Self> {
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

    pub(super) fn check_size(&self) -> Result<()> {
        let is_too_large = self.verb == Verb::Put && value::size(&self.given) > ITEM_BYTES_MAX;
        if is_too_large { Err(Error::invalid("Item size has exceeded the maximum allowed size")) } else { Ok(()) }
    }

    pub(super) fn on(self, table: Arc<Table>) -> std::result::Result<Mutation, Refusal> {
        let key = if self.verb == Verb::Put { table.key_of_item(&self.given) } else { table.key(&self.given) }?;
        if let Some(path) = self.update.paths().find(|path| table.description.key.has(&path.attribute)) {
            let problem = format!("Cannot update attribute {}. This attribute is part of the key", path.attribute);
            return Err(Refusal::Fatal(Error::parameter(problem)));
        }
        Ok(Mutation { address: Address { table: table.name.clone(), key }, table, draft: self })
    }
}

impl Mutation {
    /// Whether its result depends on the item as it is.
    pub(super) fn reads(&self) -> bool {
        self.draft.condition.is_some() || self.draft.verb == Verb::Update
    }

    pub(super) fn need(&self) -> Need<'_> {
        if self.draft.verb == Verb::Check { Need::Read(&self.table.name) } else { Need::Write(&self.table.name) }
    }

    /// What becomes of the item. The fault of a failed condition is `Other`.
    pub(super) fn decide(&self, stored: &Stored) -> std::result::Result<Images, Refusal> {
        let Draft { verb, given, update, condition, returns_old_on_failure, is_insert } = &self.draft;
        let old = stored.as_ref().map(|(item, _)| decode(item)).transpose().map_err(Refusal::Fatal)?;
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
                self.table.check_index_keys(&after, Some(before))?;
                (old.is_some() || !update.only_removes()).then_some(after)
            }
        };
        Ok(Images { old, new })
    }

    /// `read` is what it was decided on, if anything.
    pub(super) fn write(&self, images: &Images, read: Option<&Stored>) -> Write {
        let effect = match &images.new {
            _ if read.is_some() && images.old == images.new => Effect::Keep,
            Some(item) => Effect::Put(encode(item)),
            None => Effect::Delete,
        };
        Write {
            address: self.address.clone(),
            effect,
            expected: read.map(|stored| stored.as_ref().map(|(_, version)| *version)),
        }
    }

    /// Applies it alone. Without `needs_old`, the old image may be missing.
    pub(super) async fn apply(&self, call: Call<'_>, needs_old: bool) -> Result<Images> {
        let store = call.store;
        if !self.reads() && !needs_old {
            let images = self.decide(&None)?;
            return store.write(self.write(&images, None)).await.map(|_| images);
        }
        store.authorize(self.need())?;
        let _turn = call.shared.locks.take(store, vec![self.address.clone()]).await?;
        // A conditional put that would create the item usually does.
        let is_creation = self.draft.verb == Verb::Put && self.reads() && self.decide(&None).is_ok();
        let mut stored = if is_creation { None } else { store.get(&self.address, true).await? };
        for attempt in 0.. {
            let images = self.decide(&stored)?;
            let write = self.write(&images, Some(&stored));
            if write.effect == Effect::Keep {
                return Ok(images);
            }
            match store.write(write).await? {
                Ok(()) => return Ok(images),
                Err(_) if store.is_late() => break,
                Err(current) if attempt < 2 => stored = current,
                Err(_) => {
                    back_off(call, attempt).await;
                    stored = store.get(&self.address, true).await?;
                }
            }
        }
        Err(contended())
    }
}

/// Waits for a time that differs between nodes, so that their attempts stop colliding.
pub(super) async fn back_off(call: Call<'_>, attempt: u64) {
    let noise = xxhash_rust::xxh3::xxh3_64(&call.store.now_micros().to_le_bytes());
    call.store.sleep(Duration::from_micros(noise % (1_000 * attempt.clamp(1, 10)))).await;
}
