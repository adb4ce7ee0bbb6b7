//! Applies one write to its table.
//!
//! ```text
//!   a put or a delete ───────────────────────────────────────────────────▶ write
//!   an update ───────────────────────────────────────────────────────────────────────────────────────────────▶ its proposer decides
//!   a condition, or an image is wanted ─────▶ read, decide, compare-and-set ─▶ others write the item too ─▶ its proposer decides
//! ```
//!
//! A proposer takes all waiting changes of an item in one ballot, so they never conflict. Reading first is cheaper for a condition that
//! fails, and keeps the old item out of the row's receipt. It is the only way to return a large item.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_model::items::change;
pub(super) use stormglass_model::items::draft::{Draft, Images, Verb};
use stormglass_node::access::Need;

use super::Call;
use super::locks::contended;
use crate::error::{Error, Result};
use crate::store::{Address, Effect, Returned, Stored, Write};
use crate::table::{KeySchema, Refusal, Table};
use crate::value::{decode, encode};

#[derive(Debug)]
pub(super) struct Mutation {
    pub(super) table: Arc<Table>,
    pub(super) address: Address,
    pub(super) draft: Draft,
    indexes: Vec<(String, KeySchema)>,
}

impl Mutation {
    pub(super) fn new(draft: Draft, table: Arc<Table>) -> std::result::Result<Self, Refusal> {
        let key = if draft.verb == Verb::Put { table.key_of_item(&draft.given) } else { table.key(&draft.given) }?;
        if let Some(path) = draft.update.paths().find(|path| table.description.key.has(&path.attribute)) {
            let problem = format!("Cannot update attribute {}. This attribute is part of the key", path.attribute);
            return Err(Refusal::Fatal(Error::parameter(problem)));
        }
        let indexes = if draft.verb == Verb::Update { table.index_keys() } else { Vec::new() };
        Ok(Self { address: Address { table: table.name.clone(), key }, table, draft, indexes })
    }

    /// Whether its result depends on the item as it is.
    pub(super) fn reads(&self) -> bool {
        self.draft.condition.is_some() || self.draft.verb == Verb::Update
    }

    pub(super) fn need(&self) -> Need<'_> {
        if self.draft.verb == Verb::Check { Need::Read(&self.table.name) } else { Need::Write(&self.table.name) }
    }

    /// See [`Draft::decide`].
    pub(super) fn decide(&self, stored: &Stored) -> std::result::Result<Images, Refusal> {
        self.draft.decide(stored.as_ref().map(|(item, _)| &item[..]), &self.indexes)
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

    /// The form that the item's proposer evaluates; `None` if it cannot.
    pub(super) fn change(&self, call: Call<'_>) -> Option<Bytes> {
        call.store.evaluates_changes().then(|| change::encode(&self.draft, &self.indexes)).flatten()
    }

    /// Applies it alone. The images that are not `wanted` may be missing. The old one implies the new one.
    pub(super) async fn apply(&self, call: Call<'_>, wanted: Returned) -> Result<Images> {
        let store = call.store;
        if !self.reads() && wanted != Returned::OldValue {
            let images = self.decide(&None)?;
            return store.write(self.write(&images, None)).await.map(|_| images);
        }
        store.authorize(self.need())?;
        let reads_first = self.draft.verb != Verb::Update || wanted != Returned::Nothing;
        if reads_first
            && store.evaluates_changes()
            && let Some(_turn) = call.shared.locks.try_take(self.address.clone()).await
        {
            match self.compare_and_set(call, self.read(call).await?).await? {
                Ok(images) => return Ok(images),
                Err(current) => _ = self.decide(&current)?,
            }
        }
        match self.change(call) {
            Some(change) => self.apply_at_proposer(call, change, wanted).await,
            None => self.apply_in_turn(call, None).await,
        }
    }

    /// A conditional put that would create the item usually does, so that is not read.
    async fn read(&self, call: Call<'_>) -> Result<Stored> {
        let is_creation = self.draft.verb == Verb::Put && self.reads() && self.decide(&None).is_ok();
        if is_creation { Ok(None) } else { call.store.get(&self.address, true).await }
    }

    /// If the item is no longer `stored`, returns what it is.
    async fn compare_and_set(&self, call: Call<'_>, stored: Stored) -> Result<std::result::Result<Images, Stored>> {
        let images = self.decide(&stored)?;
        let write = self.write(&images, Some(&stored));
        if write.effect == Effect::Keep {
            return Ok(Ok(images));
        }
        Ok(call.store.write(write).await?.map(|()| images))
    }

    async fn apply_at_proposer(&self, call: Call<'_>, change: Bytes, wanted: Returned) -> Result<Images> {
        let returned =
            if wanted == Returned::NewValue && self.draft.verb != Verb::Update { Returned::OldValue } else { wanted };
        match call.store.change(&self.address, change, returned).await? {
            Ok(old) if returned == Returned::OldValue => Ok(self.draft.decide(old.as_deref(), &self.indexes)?),
            Ok(new) => Ok(Images { old: None, new: new.map(|new| decode(&new)).transpose()? }),
            // The same decision again gives the error, or finds that nothing changes. Otherwise the image is too large for a receipt.
            Err(current) => match self.decide(&current)? {
                images if images.old == images.new => Ok(images),
                _ => self.apply_in_turn(call, Some(current)).await,
            },
        }
    }

    /// Repeats a compare-and-set until it succeeds. `known` spares it the first read.
    async fn apply_in_turn(&self, call: Call<'_>, known: Option<Stored>) -> Result<Images> {
        let store = call.store;
        let _turn = call.shared.locks.take(store, vec![self.address.clone()]).await?;
        let mut stored = match known {
            Some(stored) => stored,
            None => self.read(call).await?,
        };
        for attempt in 0.. {
            match self.compare_and_set(call, stored).await? {
                Ok(images) => return Ok(images),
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

/// The image that a response needs, for its `ReturnValues` and its consumed capacity.
pub(super) fn wanted_image(values: &str, has_capacity: bool) -> Returned {
    match values {
        "NONE" if !has_capacity => Returned::Nothing,
        "ALL_NEW" | "UPDATED_NEW" if !has_capacity => Returned::NewValue,
        _ => Returned::OldValue,
    }
}

/// Waits for a time that differs between nodes, so that their attempts stop colliding.
pub(super) async fn back_off(call: Call<'_>, attempt: u64) {
    let noise = xxhash_rust::xxh3::xxh3_64(&call.store.now_micros().to_le_bytes());
    call.store.sleep(Duration::from_micros(noise % (1_000 * attempt.clamp(1, 10)))).await;
}
