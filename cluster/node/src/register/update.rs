//! The change that a request makes to a register, as a function of its current state.
//! `coordinator/caspaxos/updates.rs` builds these functions, and `batch.rs` evaluates them.

use std::fmt;
use std::sync::Arc;

use stormglass_model::documents::DocumentError;
use stormglass_model::outcome::Error;
use stormglass_model::versioning::{Expires, Tagged};
use stormglass_protocol::api::{Current, Returned};

/// A value to write, or a tombstone.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Written {
    pub value: Option<Tagged>,
    /// For the client.
    pub warnings: Vec<String>,
}

impl Written {
    /// Sets the expiry. Without one, the value keeps that of `current`.
    pub(crate) fn expiring(self, expires: Option<Expires>, current: &Current) -> Self {
        let expires = expires.unwrap_or(current.value.as_ref().and_then(|value| value.expires));
        Self { value: self.value.map(|value| Tagged { expires, ..value }), ..self }
    }
}

/// Why a change cannot be made to the current value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Rejection {
    /// A patch or an increment does not apply to it.
    Inapplicable(DocumentError),
    /// The result is not allowed in the keyspace.
    Invalid(Error),
    /// The result has a new value in a unique index, which only a transaction can claim.
    NeedsTransaction,
}

/// What an update does to one state.
#[derive(Debug, Clone)]
pub(crate) enum Effect {
    Write(Written),
    /// It only reads.
    Keep,
    /// Its condition does not hold.
    Differs,
    Reject(Rejection),
}

/// A pure function that may be evaluated once for each ballot.
#[derive(Clone)]
pub(crate) struct Update {
    effect: Arc<dyn Fn(&Current) -> Effect + Send + Sync>,
    /// Whether clients repeat it while it fails, as they do to acquire a lock.
    pub is_poll: bool,
    pub returned: Returned,
}

impl Update {
    pub(crate) fn new(effect: impl Fn(&Current) -> Effect + Send + Sync + 'static) -> Self {
        Self { effect: Arc::new(effect), is_poll: false, returned: Returned::Nothing }
    }

    pub(crate) fn effect(&self, current: &Current) -> Effect {
        (self.effect)(current)
    }
}

impl fmt::Debug for Update {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Update")
    }
}
