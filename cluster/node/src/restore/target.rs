//! Reads and changes the metadata of the restore's target cluster.
//!
//! A change with an unknown outcome is retried only if it is idempotent. Otherwise the definition is reread and `plan` decides again.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant, probe};
use serde_json::Value;
use stormglass_world::any::AnyClock;
use xxhash_rust::xxh3::xxh3_64;

use super::plan::{Definition, Found, Plan, Stage};
use super::rows::all_cells;
use super::{RestoreError, describe_keyspace};
use crate::cells::Selection;
use crate::client::Search;
use crate::client::requester::Requester;
use crate::metadata::{Answer, Command, Kind, Metadata, Request};
use crate::outcome::{Error, ErrorCode, FailureKind, Level};

/// For how many request timeouts an operation is retried.
const RETRY_TIMEOUTS: u32 = 6;

/// The retry policy.
pub(super) struct Retry<'a> {
    pub(super) clock: &'a AnyClock,
    pub(super) timeout: Duration,
}

impl Retry<'_> {
    /// Waits before the next attempt of an operation that `began` earlier, or returns the failure if it is final.
    pub(super) async fn back_off(&self, began: Instant, failure: Error) -> Result<(), Error> {
        let elapsed = self.clock.now().saturating_since(began);
        if failure.kind == FailureKind::BadRequest || elapsed >= self.timeout.saturating_mul(RETRY_TIMEOUTS) {
            probe("restore: a request fails for good");
            return Err(failure);
        }
        probe("restore: a request is retried");
        self.clock
            .sleep_until(self.clock.now() + elapsed.clamp(Duration::from_millis(20), Duration::from_secs(1)))
            .await;
        Ok(())
    }
}

pub(super) struct Target<'a> {
    /// Not empty.
    clients: Vec<Requester>,
    retry: Retry<'a>,
}

impl<'a> Target<'a> {
    pub(super) fn new(clients: Vec<Requester>, retry: Retry<'a>) -> Result<Self, RestoreError> {
        if clients.is_empty() {
            return Err(RestoreError::Refused("a restore needs at least one client".into()));
        }
        Ok(Self { clients: clients.into_iter().map(Requester::without_session).collect(), retry })
    }

    pub(super) fn retry(&self) -> Retry<'a> {
        Retry { clock: self.retry.clock, timeout: self.retry.timeout }
    }

    /// The clients, switched to a keyspace.
    pub(super) fn clients(&mut self, keyspace: &str) -> &mut [Requester] {
        self.clients = self.clients.drain(..).map(|client| client.in_keyspace(keyspace)).collect();
        &mut self.clients
    }

    pub(super) async fn inspect(&mut self, name: &str) -> Result<Found, Error> {
        let metadata = self.metadata(name).await?;
        let (nodes, partitions) = metadata.plan().map_or((0, 0), |plan| (plan.nodes.len(), plan.partitions));
        let keyspace = Definition::of(&metadata, name);
        let setting = format!("setting/{}", record_name(name));
        let record = self.page(&setting, "").await?.remove(&setting);
        let record = record.and_then(|setting| serde_json::from_str(setting["value"].as_str()?).ok());
        let began = self.retry.clock.now();
        let has_rows = loop {
            let Some(keyspace) = &keyspace else { break false };
            match self.has_rows(name, &keyspace.kind).await {
                Ok(has_rows) => break has_rows,
                Err(failure) => self.retry.back_off(began, failure).await?,
            }
        };
        Ok(Found { nodes, partitions, keyspace, has_rows, record })
    }

    async fn has_rows(&mut self, name: &str, kind: &Kind) -> Result<bool, Error> {
        let timeout = self.retry.timeout;
        let client = &mut self.clients(name)[0];
        if matches!(kind, Kind::Wide(_)) {
            return Ok(first_cell(client, all_cells(), Level::Quorum, timeout).await?.is_some());
        }
        let mut from = Bytes::new();
        loop {
            let page = client
                .search_unversioned(&Search::keys(from, Bytes::new()), Bytes::new(), 100, Some(Level::Quorum), timeout)
                .await
                .result?;
            match page.next {
                Some(next) if page.rows.is_empty() => from = next,
                _ => return Ok(!page.rows.is_empty()),
            }
        }
    }

    /// Records the restore, and creates the keyspace if the plan says so.
    pub(super) async fn prepare(&mut self, plan: &mut Plan) -> Result<(), RestoreError> {
        if plan.record.stage == Stage::Creating {
            self.record(plan).await?;
            probe("restore: the keyspace is created");
            plan.record.keyspace_id = self.create(plan).await?;
            plan.record.stage = Stage::Loading;
        }
        if plan.record.stage == Stage::Loading {
            self.record(plan).await?;
        }
        Ok(())
    }

    /// Returns the id of the keyspace.
    async fn create(&mut self, plan: &Plan) -> Result<u32, RestoreError> {
        let (began, mut is_in_doubt) = (self.retry.clock.now(), false);
        loop {
            let current = Definition::of(&self.metadata(&plan.name).await?, &plan.name);
            let Some(change) = plan.next_command(current.as_ref()) else {
                return Ok(current.expect("a missing keyspace needs a command").settings.id);
            };
            let request = Request::Change(change);
            let Err(failure) = self.clients[0].administer(request, self.retry.timeout).await else {
                continue;
            };
            is_in_doubt |= failure.is_unknown();
            if failure.kind == FailureKind::Refused && !is_in_doubt {
                if current.is_none() {
                    self.set_record(&plan.name, None).await?;
                }
                let keyspace = describe_keyspace(&plan.name);
                return Err(RestoreError::Refused(format!("cannot create {keyspace}: {}", failure.message)));
            }
            self.retry.back_off(began, failure).await?;
        }
    }

    /// Fails if the keyspace was truncated or dropped since the restore began: rows that it wrote before are gone.
    pub(super) async fn require_same_keyspace(&mut self, plan: &Plan) -> Result<(), Error> {
        let current = Definition::of(&self.metadata(&plan.name).await?, &plan.name);
        if current.is_some_and(|current| current.settings.id == plan.record.keyspace_id) {
            return Ok(());
        }
        let reason = format!("{} was truncated or dropped during the restore", describe_keyspace(&plan.name));
        Err(Error::not_applied(ErrorCode::Conflict, reason))
    }

    pub(super) async fn set_schema(&mut self, plan: &Plan) -> Result<(), Error> {
        if plan.record.creates && plan.source.schema.is_some() {
            let command = Command::SetSchema { keyspace: plan.name.clone(), schema: plan.source.schema.clone() };
            self.request(&Request::Change(command)).await?;
        }
        Ok(())
    }

    pub(super) async fn set_tracking(&mut self, plan: &Plan) -> Result<(), Error> {
        let began = self.retry.clock.now();
        for change in plan.tracking_commands() {
            let request = Request::Change(change);
            while let Err(failure) = self.clients[0].administer(request.clone(), self.retry.timeout).await {
                self.retry.back_off(began, failure).await?;
            }
        }
        Ok(())
    }

    /// Waits until a unique index is built. Fails for duplicates, and if the build stands still for as long as a request is retried.
    pub(super) async fn await_unique(&mut self, keyspace: &str, index: &str) -> Result<(), Error> {
        let document = format!("unique/{keyspace}/{index}");
        let failure = |code, reason: String| {
            Error::not_applied(code, format!("the unique index `{index}` of `{keyspace}` is not in force: {reason}"))
        };
        let mut advanced = self.retry.clock.now();
        let mut rows_seen = 0;
        while self.page(&document, "").await?.get(&document).is_some_and(|state| state["is_built"] != true) {
            let obstacle = match self.clients[0].build_progress(keyspace, Some(index), self.retry.timeout).await {
                Ok(progress) if progress.duplicates > 0 => {
                    let reason =
                        format!("remove the duplicates that `stormglass keyspace index list {keyspace}` names");
                    return Err(failure(ErrorCode::UniqueViolation, reason));
                }
                Ok(progress) => {
                    if std::mem::replace(&mut rows_seen, progress.rows_seen) != progress.rows_seen {
                        advanced = self.retry.clock.now();
                    }
                    progress.obstacle.unwrap_or("its build stands still".to_string())
                }
                Err(error) => error.message,
            };
            self.retry.back_off(advanced, failure(ErrorCode::Unavailable, obstacle)).await?;
        }
        Ok(())
    }

    pub(super) async fn record(&mut self, plan: &Plan) -> Result<(), Error> {
        self.set_record(&plan.name, Some(serde_json::to_string(&plan.record).expect("a record serializes to JSON")))
            .await
    }

    async fn set_record(&mut self, keyspace: &str, value: Option<String>) -> Result<(), Error> {
        let command = Command::Set { name: record_name(keyspace), value, expected: None };
        self.request(&Request::Change(command)).await.map(drop)
    }

    /// The cluster version, the placement and the definition of one keyspace, without its schema.
    async fn metadata(&mut self, name: &str) -> Result<Metadata, Error> {
        let mut documents = BTreeMap::new();
        if !name.is_empty() {
            for document in
                ["keyspace", "kind", "model", "migration", "origin", "table"].map(|prefix| format!("{prefix}/{name}"))
            {
                documents.extend(self.page(&document, "").await?.remove_entry(&document));
            }
        }
        for prefix in ["rules".to_string(), "placement".to_string(), format!("index/{name}/")] {
            let mut page = self.page(&prefix, "").await?;
            while let Some(last) = page.keys().next_back().cloned() {
                documents.append(&mut page);
                page = self.page(&prefix, &last).await?;
            }
        }
        Metadata::told(documents).map_err(|error| Error::not_applied(ErrorCode::Internal, error.to_string()))
    }

    async fn page(&mut self, prefix: &str, after: &str) -> Result<BTreeMap<String, Value>, Error> {
        match self.request(&Request::Read { prefix: prefix.into(), after: after.into(), stale: false }).await? {
            Answer::Documents { documents, .. } => Ok(documents),
            _ => Err(Error::not_applied(ErrorCode::Internal, "unexpected reply to a metadata read")),
        }
    }

    /// Sends an idempotent request.
    async fn request(&mut self, request: &Request) -> Result<Answer, Error> {
        let began = self.retry.clock.now();
        loop {
            match self.clients[0].administer(request.clone(), self.retry.timeout).await {
                Err(failure) => self.retry.back_off(began, failure).await?,
                answer => return answer,
            }
        }
    }
}

/// The value of the first visible cell of a selection.
pub(super) async fn first_cell(
    client: &mut Requester,
    mut selection: Selection,
    level: Level,
    timeout: Duration,
) -> Result<Option<Bytes>, Error> {
    loop {
        let page = client.cells(&selection, Some(level), timeout).await.result?;
        match (page.cells.into_iter().next(), page.next) {
            (None, Some(next)) => selection = selection.after(next),
            (cell, _) => return Ok(cell.map(|cell| cell.value)),
        }
    }
}

/// The setting that holds a keyspace's record. A name that would not make a valid setting name is hashed.
fn record_name(keyspace: &str) -> String {
    if keyspace.len() > 200 || keyspace.contains('/') {
        format!("restore-{:016x}", xxh3_64(keyspace.as_bytes()))
    } else {
        format!("restore.{keyspace}")
    }
}
