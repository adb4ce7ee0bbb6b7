//! The calls that a [`Client`] returns. A call sends nothing until it is awaited, and borrows nothing.
//!
//! Each has only the options that apply to it. One that the keyspace or the cluster version lacks fails the call, which is then not applied.

mod admin;
mod batches;
mod cells;
mod feed;
mod options;
mod reads;
mod scans;
mod transactions;
mod updates;
mod writes;

use std::time::Duration;

use bytes::Bytes;
use stormglass_model::documents::DocumentError;
use stormglass_model::outcome::{ConsistencyReport, Error, ErrorCode, Level};
use stormglass_protocol::api::WriteOptions;

pub use self::admin::Admin;
pub use self::batches::{GetBatch, WriteBatch};
pub use self::cells::{Cells, WriteCells};
pub use self::feed::Feed;
pub use self::reads::{Get, GetEntry};
pub use self::scans::{Query, Scan};
pub use self::transactions::Transact;
pub use self::updates::{Update, Updated};
pub use self::writes::{Delete, Put};
use crate::client::Client;
use crate::requester::{Requester, Versioned};

/// The result of a call for one key, with what else the reply says.
#[derive(Debug, Clone)]
#[must_use = "the call may have failed"]
#[non_exhaustive]
pub struct Detailed<T> {
    /// What awaiting the call returns.
    pub result: Result<T, Error>,
    /// The replicas contacted and their responses; `None` if none was contacted.
    pub report: Option<ConsistencyReport>,
    /// The key's value and version, if they failed the call's condition.
    pub current: Option<Versioned>,
    /// Why a patch or an increment cannot be applied to the key's value.
    pub inapplicable: Option<DocumentError>,
}

impl<T> Detailed<T> {
    fn new(result: Result<T, Error>, report: Option<ConsistencyReport>) -> Self {
        Self { result, report, current: None, inapplicable: None }
    }

    fn condition_failed(current: Versioned, report: Option<ConsistencyReport>) -> Self {
        let reason = match current.version.filter(|_| current.value.is_some()) {
            Some(version) => format!("the condition does not hold: the key has version {version}"),
            None => "the condition does not hold: the key has no value".to_string(),
        };
        Self { current: Some(current), ..Self::new(Err(Error::invalid(ErrorCode::ConditionFailed, reason)), report) }
    }
}

/// The client and the options of any call.
#[derive(Debug, Clone)]
struct Call {
    client: Client,
    level: Option<Level>,
    timeout: Duration,
    write: WriteOptions,
    idempotency_key: Option<Bytes>,
}

impl Call {
    fn new(client: &Client) -> Self {
        Self {
            client: client.clone(),
            level: None,
            timeout: client.timeout,
            write: WriteOptions::default(),
            idempotency_key: None,
        }
    }

    fn requester(&self) -> Requester {
        let mut requester = self.client.requester();
        requester.set_expiry(self.write.expiry);
        requester.set_keeps_expiry(self.write.keeps_expiry);
        requester.set_schema_version(self.write.schema_version);
        requester.set_idempotency_key(self.idempotency_key.clone());
        requester
    }
}

fn copy(bytes: impl AsRef<[u8]>) -> Bytes {
    Bytes::copy_from_slice(bytes.as_ref())
}
