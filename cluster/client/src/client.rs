//! The handle that an application shares between its tasks.
//! `builder.rs` creates it, and its requests are in `calls`.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use stormglass_metadata::Conflict;
use stormglass_metadata::ring::has_partitioner;
use stormglass_model::outcome::{Error, ErrorCode, Outcome};

use crate::requester::{LocalNode, Pool, Requester, Session};

pub(crate) const TIMEOUT_DEFAULT: Duration = Duration::from_secs(5);

/// A connection to a cluster, for one of its keyspaces.
///
/// Clones are cheap and share one pipelined connection to each node. A request goes to a replica of its key, and to another node if
/// that one fails and the request cannot be applied twice.
///
/// Clones also share a session: at any level, a read of a key returns no older version than one that any of them had read or written
/// when it began. That covers the last 10,000 keys of each keyspace, and no scans.
#[derive(Clone)]
pub struct Client {
    transport: Transport,
    keyspace: Arc<Keyspace>,
    pub(crate) timeout: Duration,
}

#[derive(Clone)]
enum Transport {
    Network(Arc<Shared>),
    InProcess(Arc<dyn LocalNode>),
}

struct Shared {
    pool: Pool,
    keyspaces: Mutex<BTreeMap<String, Arc<Keyspace>>>,
}

/// What the clones know about one keyspace.
struct Keyspace {
    name: String,
    session: Option<Session>,
    may_keep_siblings: AtomicBool,
    /// Whether nodes are known to validate its keys, as they do in every keyspace with a partitioner.
    validates_keys: AtomicBool,
}

impl Keyspace {
    fn new(name: &str, has_session: bool) -> Arc<Self> {
        let session = has_session.then(Session::default);
        Arc::new(Self {
            name: name.to_string(),
            session,
            may_keep_siblings: AtomicBool::new(!name.is_empty()),
            validates_keys: AtomicBool::new(false),
        })
    }
}

impl Client {
    pub(crate) fn new(pool: Pool, timeout: Duration, has_session: bool) -> Self {
        let keyspace = Keyspace::new("", has_session);
        let keyspaces = Mutex::new(BTreeMap::from([(String::new(), keyspace.clone())]));
        Self { transport: Transport::Network(Arc::new(Shared { pool, keyspaces })), keyspace, timeout }
    }

    /// A client of a node in this process, without a session. `Node::client` calls it.
    pub fn in_process(node: Arc<dyn LocalNode>, keyspace: &str) -> Self {
        Self {
            transport: Transport::InProcess(node),
            keyspace: Keyspace::new(keyspace, false),
            timeout: TIMEOUT_DEFAULT,
        }
    }

    /// The same client, with another timeout for the calls that set none.
    #[must_use]
    pub fn with_timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// A clone for another keyspace. The default keyspace has the empty name.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// client.keyspace("users").put("ada", "{}").await?;
    /// # Ok(()) }
    /// ```
    #[must_use]
    pub fn keyspace(&self, name: &str) -> Self {
        let new = || Keyspace::new(name, self.keyspace.session.is_some());
        let keyspace = match &self.transport {
            Transport::Network(shared) => {
                let mut keyspaces = shared.keyspaces.lock();
                keyspaces.entry(name.to_string()).or_insert_with(new).clone()
            }
            Transport::InProcess(_) => new(),
        };
        Self { transport: self.transport.clone(), keyspace, timeout: self.timeout }
    }

    /// A requester with this client's connections, keyspace and session.
    pub fn requester(&self) -> Requester {
        let session = self.keyspace.session.clone();
        let requester = match &self.transport {
            Transport::Network(shared) => shared.pool.requester_in(session),
            Transport::InProcess(node) => Requester::local_in(node.clone(), session),
        };
        requester.in_keyspace(&self.keyspace.name)
    }

    /// A node acknowledges a delete without a causal context although it removes no sibling.
    pub(crate) async fn check_delete_without_context(&self, timeout: Duration) -> Result<(), Error> {
        if !self.keyspace.may_keep_siblings.load(Ordering::Relaxed) {
            return Ok(());
        }
        match self.requester().keyspace_settings(timeout).await {
            Ok(Some(settings)) if settings.conflict == Conflict::Siblings => {
                let reason = "a delete in a keyspace with siblings needs a causal context; read the key's entry, and pass its context";
                return Err(Error::invalid_request(reason));
            }
            Ok(Some(_)) => self.keyspace.may_keep_siblings.store(false, Ordering::Relaxed),
            Err(error) if !error.code.is_caller_error() => return Err(error.with_outcome(Outcome::NotApplied)),
            // The delete itself reports a missing keyspace or grant.
            Ok(None) | Err(_) => {}
        }
        Ok(())
    }

    /// A cell is written as a key, which a keyspace of plain values would accept.
    pub(crate) async fn check_write_of_cells(&self, timeout: Duration) -> Result<(), Error> {
        if self.keyspace.validates_keys.load(Ordering::Relaxed) {
            return Ok(());
        }
        let not_wide =
            || Error::invalid(ErrorCode::UnsupportedOperation, "cells need a keyspace created with `--kind wide`");
        if self.keyspace.name.is_empty() {
            return Err(not_wide());
        }
        match self.requester().keyspace_settings(timeout).await {
            Ok(Some(settings)) if !has_partitioner(settings.id) => return Err(not_wide()),
            Ok(Some(_)) => self.keyspace.validates_keys.store(true, Ordering::Relaxed),
            Err(error) if !error.code.is_caller_error() => return Err(error.with_outcome(Outcome::NotApplied)),
            // The write itself reports a missing keyspace or grant.
            Ok(None) | Err(_) => {}
        }
        Ok(())
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Client").field("keyspace", &self.keyspace.name).finish_non_exhaustive()
    }
}
