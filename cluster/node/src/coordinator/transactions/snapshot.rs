//! Reads several keys at one moment without writing: it reads them all, again and again, until two rounds return the same versions.
//!
//! A version never returns, so every key had its value throughout the time between those rounds.

use engine::world::probe;

use super::attempt::too_large;
use super::{AT_ONCE, Plan};
use crate::api::{ItemReply, TransactReply};
use crate::context::NodeContext;
use crate::coordinator::caspaxos::Store;
use crate::limits::MAX_TRANSACTION_BYTES;
use crate::outcome::Error;
use crate::rpc::together;

/// After this many rounds that differ from the one before, the keys are held like those of any transaction.
const MISMATCHES_MAX: usize = 2;

/// `None` if the transaction needs intents.
pub(super) async fn read(context: &NodeContext, plan: &Plan) -> Result<Option<TransactReply>, Error> {
    if plan.items.iter().any(|(_, it)| it.is_write() || !it.requirements.is_empty() || it.condition.is_some()) {
        return Ok(None);
    }
    let mut before = collect(context, plan).await?;
    for _ in 0..MISMATCHES_MAX {
        let items = if before.len() == 1 { before.clone() } else { collect(context, plan).await? };
        if items.iter().zip(&before).all(|(now, before)| now.version == before.version) {
            return Ok(Some(TransactReply { is_committed: true, items, ..TransactReply::default() }));
        }
        before = items;
    }
    probe("transaction: a read of several keys takes intents");
    Ok(None)
}

async fn collect(context: &NodeContext, plan: &Plan) -> Result<Vec<ItemReply>, Error> {
    let mut all = Vec::new();
    for items in plan.items.chunks(AT_ONCE) {
        let stores = Vec::from_iter(items.iter().map(|it| Store::of(context, it.0.clone(), Some(plan.deadline))));
        let reads = stores.iter().zip(items).map(|(store, (_, command))| Box::pin(store.get(command.key.clone())));
        for read in together(reads.collect()).await {
            let item = ItemReply::of(read?);
            all.push(if plan.omits_values { item.without_value() } else { item });
        }
        if all.iter().map(ItemReply::bytes).sum::<usize>() > MAX_TRANSACTION_BYTES {
            return Err(too_large());
        }
    }
    Ok(all)
}
