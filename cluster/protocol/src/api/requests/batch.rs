//! Batches: many gets or puts of one keyspace in one request, with an outcome for each item.
//!
//! The reply to a get is `None` for an item that did not fit, and the client asks for it again.
//! Only the client and the coordinator know of a batch. Replicas see single requests, so it needs no cluster version.

use bytes::Bytes;
use stormglass_model::limits::{MAX_BATCH_BYTES, MAX_BATCH_ITEMS};
use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_model::versioning::{EncodedExpiry, Expires, Stamp};

/// Writes several keys.
#[derive(Debug)]
pub struct PutBatch {
    pub items: Vec<PutItem>,
    pub schema_version: Option<u32>,
    pub keyspace: String,
    pub level: u32,
}

#[derive(Debug)]
pub struct PutItem {
    pub key: Bytes,
    pub value: Bytes,
    pub context: Bytes,
    pub token: Option<Stamp>,
    pub expiry: Option<EncodedExpiry>,
}

/// Reads several keys.
#[derive(Debug)]
pub struct GetBatch {
    pub items: Vec<GetItem>,
    pub keyspace: String,
    pub level: u32,
}

#[derive(Debug)]
pub struct GetItem {
    pub key: Bytes,
    pub token: Option<Stamp>,
}

#[derive(Debug)]
pub struct GetItemReply {
    pub values: Vec<Bytes>,
    pub version: Option<Stamp>,
    pub expires: Expires,
    pub context: Bytes,
}

/// Rejects a batch that exceeds a limit.
pub fn check_batch(items: usize, bytes: usize) -> Result<(), Error> {
    if items > MAX_BATCH_ITEMS {
        return Err(Error::invalid_request(format!("the batch has more than {MAX_BATCH_ITEMS} items; split it")));
    }
    if bytes > MAX_BATCH_BYTES {
        let reason = format!("the batch is {bytes} bytes, above the limit of {MAX_BATCH_BYTES}; split it");
        return Err(Error::invalid(ErrorCode::ValueTooLarge, reason));
    }
    Ok(())
}
