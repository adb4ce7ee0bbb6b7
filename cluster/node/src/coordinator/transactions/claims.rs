//! Unique indexes. Each indexed value has a register, its claim, which names the document that took the value last.
//!
//! ```text
//!   ada@example.com ─▶ user:1     taken while user:1 has that address, and free once it has another or is gone
//! ```
//!
//! A document gains a value only in a transaction that also rewrites the claim. It gives one up by any write, and the claim stays until
//! it is taken or swept.

use bytes::Bytes;
use engine::world::probe;

use super::attempt::Attempt;
use super::{AT_ONCE, not_applied};
use crate::api::{GetReply, KeyOf, RegisterCommand, RegisterOperation, Staged, Staging};
use crate::context::NodeContext;
use crate::coordinator::caspaxos::Store;
use crate::metadata::UniqueIndex;
use crate::outcome::{Error, ErrorCode};
use crate::rpc::together;

/// A unique index, with its documents and its claims.
pub(crate) struct Claims<'a> {
    pub(crate) index: UniqueIndex,
    pub(crate) documents: Store<'a>,
    pub(crate) claims: Store<'a>,
}

impl<'a> Claims<'a> {
    /// `None` if the index is gone.
    pub(crate) async fn open(
        context: &'a NodeContext,
        (keyspace, store): (u32, u32),
        deadline: Option<engine::world::Instant>,
    ) -> Result<Option<Self>, Error> {
        let claims = Store::numbered(context, store, deadline).await?;
        let documents = Store::numbered(context, keyspace, deadline).await?;
        let catalog = context.keyspaces();
        let index = catalog.tracking(keyspace).and_then(|it| it.unique.iter().find(|index| index.state.store == store));
        Ok(index.cloned().zip(documents.zip(claims)).map(|(index, (documents, claims))| Self {
            index,
            documents,
            claims,
        }))
    }

    /// Whether a document has the value of a claim.
    async fn holds(&self, document: &Bytes, claim: &Bytes) -> Result<bool, Error> {
        let value = self.documents.get(document.clone()).await?.value;
        Ok(value.and_then(|value| self.index.claim(&value)).as_ref() == Some(claim))
    }

    /// Claims a value for a document from before the index. Returns another document that has it too.
    pub(crate) async fn adopt(&self, document: &Bytes, claim: Bytes) -> Result<Option<Bytes>, Error> {
        loop {
            let read = self.claims.get(claim.clone()).await?;
            match &read.value {
                Some(owner) if owner == document => return Ok(None),
                Some(owner) if self.holds(owner, &claim).await? => {
                    return Ok(self.holds(document, &claim).await?.then(|| owner.clone()));
                }
                _ if self.claims.replace(claim.clone(), &read, Some(document.clone())).await?.is_some() => {
                    return Ok(None);
                }
                _ => {}
            }
        }
    }

    /// Deletes a claim, as it was read, if it is free.
    pub(crate) async fn sweep(&self, claim: Bytes, read: GetReply) -> Result<(), Error> {
        if let Some(owner) = &read.value
            && !self.holds(owner, &claim).await?
        {
            probe("unique: a free claim is deleted");
            self.claims.context.stall("a sweep stalls before it deletes a claim").await;
            self.claims.replace(claim, &read, None).await?;
        }
        Ok(())
    }

    fn violation(&self) -> Error {
        let UniqueIndex { name, on, .. } = &self.index;
        let reason = format!("another document has the same {} in the unique index `{name}`", on.paths.join(" and "));
        Error::invalid(ErrorCode::UniqueViolation, reason)
    }
}

/// Puts an intent on each new claim of the items, and gives a reason to those whose values are taken. Returns `false` if the attempt
/// was aborted meanwhile.
pub(super) async fn take(attempt: &mut Attempt<'_>, staged: &mut [Staged]) -> Result<bool, Error> {
    let (context, plan) = (attempt.context, attempt.plan);
    let keyspace_of = |item: usize| plan.items[item].0.coordinator.placement().keyspace();
    let mut wanted = Vec::new();
    let claims = staged.iter().enumerate().flat_map(|(item, it)| it.new_claims.iter().map(move |it| (item, it)));
    for (item, claim) in Vec::from_iter(claims) {
        let index = Claims::open(context, (keyspace_of(item), claim.keyspace), Some(plan.deadline)).await;
        wanted.extend(index.map_err(not_applied)?.map(|index| (item, claim.clone(), index)));
    }
    let is_shared = |(item, claim, _): &&(usize, KeyOf, _)| {
        staged.iter().enumerate().any(|(other, it)| other != *item && it.claims.contains(claim))
    };
    let mut reasons =
        Vec::from_iter(wanted.iter().filter(is_shared).map(|(item, _, index)| (*item, index.violation())));
    for wanted in wanted.chunks(AT_ONCE) {
        if !reasons.is_empty() {
            break;
        }
        let commands = wanted.iter().map(|(item, claim, index)| {
            let owner = RegisterOperation::Write(Some(plan.items[*item].1.key.clone()));
            (&index.claims, RegisterCommand::new(claim.key.clone(), owner))
        });
        let claimed = attempt.stage(commands.collect(), Staging { returns_values: true, ..Staging::default() }).await?;
        if claimed.iter().any(|claimed| claimed.is_lost) {
            return Ok(false);
        }
        let checks = wanted.iter().zip(&claimed).map(|((item, claim, index), Staged { before, .. })| async move {
            // What the transaction writes has been compared already, unless it was staged before the index, whose build then waits for it.
            // The build does not wait for a document that is only read.
            let is_own = |owner: &Bytes| {
                let mut items = plan.items.iter().enumerate();
                items.any(|(own, (_, command))| {
                    keyspace_of(own) == keyspace_of(*item) && command.key == owner && command.is_write()
                })
            };
            let is_taken = match before.value.as_ref().filter(|owner| !is_own(owner)) {
                Some(owner) => index.holds(owner, &claim.key).await?,
                None => false,
            };
            Ok::<_, Error>(before.reason().or(is_taken.then(|| index.violation())).map(|reason| (*item, reason)))
        });
        for checked in together(checks.map(Box::pin).collect()).await {
            reasons.extend(checked.map_err(not_applied)?);
        }
    }
    for (item, reason) in reasons {
        probe("unique: a write is refused");
        staged[item].before = std::mem::take(&mut staged[item].before).failed(reason);
    }
    Ok(true)
}
