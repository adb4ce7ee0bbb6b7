//! One request type for every operation on a linearizable key. Clients use it for what the simpler requests cannot express, and nodes
//! to forward a request to its proposer. `register_codec.rs` encodes it.

use bytes::Bytes;
use stormglass_model::documents::{DocumentError, Modification};
use stormglass_model::versioning::{Holder, RequestId, Stamp, StoredChange, TransactionId};

use super::{Condition, Current, GetReply, Requirement, Staged, WriteOptions, WriteReply};

/// How a transaction has ended, for one of its keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Resolution {
    pub transaction: TransactionId,
    pub is_committed: bool,
    /// How many keys of that keyspace it changes; 0 if that is unknown.
    pub changes: u32,
}

/// What nodes do to a row for transactions and feeds. Each can be repeated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Upkeep {
    /// Applies or removes the intent of a decided transaction, if the key still has it.
    Resolve(Resolution),
    /// Reads the key with a proposal, which outranks whatever a minority holds, and reaches every replica.
    Rewrite,
    /// Reads the changes that this feed lacks.
    ReadOutbox(u32),
    /// Removes the changes up to this version, which the feed has.
    Trim(Stamp),
}

/// What a writer says about the schema version of its value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stated {
    Nothing,
    Version(u32),
}

/// What to do with the key.
#[derive(Debug, Clone)]
pub enum RegisterOperation {
    Read,
    /// `None` deletes.
    Write(Option<Bytes>),
    Modify(Modification),
    /// Writes an item of a table, with a condition or an update that the model's `items` has encoded. If that fails or changes nothing,
    /// the reply is the current item.
    ChangeItem(Bytes, Returned),
    Upkeep(Upkeep),
}

/// The value that a write returns, and that its receipt must therefore keep.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, prost::Enumeration)]
pub enum Returned {
    Nothing = 0,
    /// Only for a write that leaves one.
    NewValue = 1,
    /// Empty if there was none.
    OldValue = 2,
}

/// An operation with its preconditions.
#[derive(Debug, Clone)]
pub struct RegisterCommand {
    pub key: Bytes,
    pub operation: RegisterOperation,
    /// The first condition, which has a field of its own on the wire.
    pub condition: Option<Condition>,
    /// Further conditions.
    pub requirements: Vec<Requirement>,
    pub options: WriteOptions,
    /// Set by the coordinator of a write or by its client.
    pub id: Option<RequestId>,
    /// The id that the keyspace had for the write's coordinator. After a truncation its name has another, without the receipts.
    pub keyspace_id: Option<u32>,
    /// Makes a read return the value as it is stored, for another node's scan.
    pub is_for_scan: bool,
    /// Makes the operation an intent of a transaction.
    pub staging: Option<Staging>,
    pub idempotency_key: Option<Bytes>,
    /// Whether it fails instead of waiting for a transaction.
    pub never_waits: bool,
    /// Whether a front end has drawn the key, which a repeated request then need not match.
    pub is_key_generated: bool,
}

/// The transaction that an operation belongs to.
#[derive(Clone, Copy, PartialEq, Eq, prost::Message)]
pub struct Staging {
    #[prost(message, required, tag = "1")]
    pub holder: Holder,
    /// Whether its client wants the values before and after.
    #[prost(bool, tag = "2")]
    pub returns_values: bool,
    /// Whether the key gets an intent even if the operation fails.
    #[prost(bool, tag = "3")]
    pub holds_failure: bool,
    /// Whether its client wants no values at all.
    #[prost(bool, tag = "4")]
    pub omits_values: bool,
}

impl RegisterCommand {
    pub fn new(key: Bytes, operation: RegisterOperation) -> Self {
        Self {
            key,
            operation,
            condition: None,
            requirements: Vec::new(),
            options: WriteOptions::default(),
            id: None,
            keyspace_id: None,
            is_for_scan: false,
            staging: None,
            idempotency_key: None,
            never_waits: false,
            is_key_generated: false,
        }
    }

    pub fn upkeep(key: Bytes, upkeep: Upkeep) -> Self {
        Self::new(key, RegisterOperation::Upkeep(upkeep))
    }

    pub fn stated(&self) -> Stated {
        self.options.schema_version.map_or(Stated::Nothing, Stated::Version)
    }

    pub fn is_write(&self) -> bool {
        !matches!(self.operation, RegisterOperation::Read | RegisterOperation::Upkeep(_))
    }

    pub fn returned(&self) -> Returned {
        match self.operation {
            RegisterOperation::Modify(_) => Returned::NewValue,
            RegisterOperation::ChangeItem(_, returned) => returned,
            _ => Returned::Nothing,
        }
    }

    /// Whether its reply tells anything about the key's value, and so needs the read grant.
    pub fn reveals_value(&self) -> bool {
        let is_conditional = self.condition.is_some() || !self.requirements.is_empty();
        is_conditional || !matches!(self.operation, RegisterOperation::Write(_))
    }

    /// The size of the values that it carries.
    pub fn bytes(&self) -> usize {
        self.requirements.iter().map(Requirement::bytes).sum::<usize>()
            + match &self.operation {
                RegisterOperation::Write(Some(value)) | RegisterOperation::ChangeItem(value, _) => value.len(),
                RegisterOperation::Modify(Modification::Patch(patch)) => patch.bytes(),
                _ => 0,
            }
    }

    pub fn check_requirements(&self) -> Result<(), stormglass_model::outcome::Error> {
        use stormglass_model::limits::MAX_REQUIREMENTS;
        use stormglass_model::outcome::Error;
        if self.requirements.len() > MAX_REQUIREMENTS {
            return Err(Error::invalid_request(format!("a key takes up to {MAX_REQUIREMENTS} conditions")));
        }
        let invalid = |error| Error::invalid_request(format!("invalid condition: {error}"));
        self.requirements.iter().try_for_each(|requirement| requirement.filter().map(drop).map_err(invalid))
    }

    pub fn is_only_for_nodes(&self) -> bool {
        self.is_for_scan || self.staging.is_some() || matches!(self.operation, RegisterOperation::Upkeep(_))
    }
}

/// See the module.
#[derive(Debug, Clone)]
pub struct RegisterRequest {
    pub keyspace: String,
    /// In wire format.
    pub level: u32,
    pub command: RegisterCommand,
}

/// The result of a [`RegisterCommand`].
#[derive(Debug)]
pub enum RegisterReply {
    /// With the value that the operation returns.
    Applied(WriteReply, Option<Bytes>),
    /// The state that was read, or on which the condition failed.
    Current(GetReply),
    Inapplicable(DocumentError),
    /// The state that was read for a scan, or rewritten.
    Stored(Current),
    Staged(Box<Staged>),
    /// An outbox. It is empty after the other kinds of upkeep.
    Changes(Vec<StoredChange>),
    /// The write was not applied, and needs a transaction; or its client's request number cannot be used. With the node's hybrid time.
    NeedsTransaction(u64),
}

impl RegisterReply {
    /// Whether the row has a receipt for the request.
    pub fn is_applied(&self) -> bool {
        matches!(self, Self::Applied(..))
            || matches!(self, Self::Staged(staged) if staged.before.reason.is_none() || staged.is_failure_held)
    }
}
