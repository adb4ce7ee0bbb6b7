//! The operations. Each validates its request in DynamoDB's order: the constraints of the API model, then values and expressions,
//! then whether the table exists, and then the keys.

mod batch;
mod create;
pub(crate) mod definition;
mod describe;
mod echoed;
pub(crate) mod expiry;
mod get;
mod locks;
mod mutation;
mod schema;
mod search;
mod select;
pub(crate) mod sizes;
mod statements;
mod streams;
mod tags;
mod transact;
mod update_table;
mod write;

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::{Map, Value as Json};
use stormglass_node::access::Need;

use self::locks::Locks;
use self::mutation::Verb;
use crate::error::{Error, ErrorKind, Result};
use crate::request::Members;
use crate::store::Store;
use crate::table::Table;

/// What the requests to one node share.
#[derive(Default)]
pub(crate) struct Shared {
    /// Parsed descriptions, which may be outdated.
    tables: Mutex<BTreeMap<String, Arc<Table>>>,
    locks: Locks,
    estimates: sizes::Estimates,
    /// Whether this is the local mode.
    pub(crate) is_local: bool,
}

/// One request in progress.
#[derive(Clone, Copy)]
pub(crate) struct Call<'a> {
    pub(crate) store: &'a dyn Store,
    pub(crate) shared: &'a Shared,
    /// Where the client has reached the endpoint.
    pub(crate) host: Option<&'a str>,
}

pub(crate) async fn execute(call: Call<'_>, operation: &str, request: Members<'_>) -> Result<Json> {
    match operation {
        "GetItem" => get::get_item(call, request).await,
        "PutItem" => write::write_item(call, Verb::Put, request).await,
        "UpdateItem" => write::write_item(call, Verb::Update, request).await,
        "DeleteItem" => write::write_item(call, Verb::Delete, request).await,
        // The others are boxed to keep the future of those small.
        _ => Box::pin(execute_other(call, operation, request)).await,
    }
}

async fn execute_other(call: Call<'_>, operation: &str, request: Members<'_>) -> Result<Json> {
    match operation {
        "Query" => search::query(call, request).await,
        "Scan" => search::scan(call, request).await,
        "BatchGetItem" => batch::get(call, request).await,
        "BatchWriteItem" => batch::write(call, request).await,
        "TransactGetItems" => transact::get(call, request).await,
        "TransactWriteItems" => transact::write(call, request).await,
        "CreateTable" => create::create_table(call, request).await,
        "UpdateTable" => update_table::update_table(call, request).await,
        "DescribeTable" => describe::describe_table(call, request).await,
        "DeleteTable" => describe::delete_table(call, request).await,
        "ListTables" => describe::list_tables(call, request).await,
        "DescribeLimits" => Ok(describe::limits()),
        "DescribeContinuousBackups" => echoed::describe_backups(call, request).await,
        "DescribeEndpoints" if call.host.is_some() => Ok(describe::endpoints(call)),
        "UpdateContinuousBackups" if call.echoes() => echoed::update_backups(call, request).await,
        "PutResourcePolicy" if call.echoes() => echoed::put_policy(call, request).await,
        "GetResourcePolicy" if call.echoes() => echoed::get_policy(call, request).await,
        "DeleteResourcePolicy" if call.echoes() => echoed::replace_policy(call, request, None).await,
        "UpdateTimeToLive" => expiry::update(call, request).await,
        "DescribeTimeToLive" => expiry::describe(call, request).await,
        "TagResource" => tags::tag(call, request).await,
        "UntagResource" => tags::untag(call, request).await,
        "ListTagsOfResource" => tags::list(call, request).await,
        "ListStreams" => streams::list(call, request).await,
        "DescribeStream" => streams::describe(call, request).await,
        "GetShardIterator" => streams::shard_iterator(call, request).await,
        "GetRecords" => streams::records(call, request).await,
        "ExecuteStatement" => statements::execute(call, request).await,
        "BatchExecuteStatement" => statements::batch(call, request).await,
        "ExecuteTransaction" => statements::transaction(call, request).await,
        _ => Err(Error::new(ErrorKind::UnknownOperation, format!("Stormglass does not support {operation:.80}"))),
    }
}

/// An object of the members that are present.
fn object<const N: usize>(members: [(&str, Option<Json>); N]) -> Json {
    members.into_iter().filter_map(|(name, value)| Some((name.to_string(), value?))).collect::<Map<_, _>>().into()
}

impl Call<'_> {
    fn now_seconds(self) -> u64 {
        self.store.now_micros() / 1_000_000
    }

    /// Whether settings without an effect are accepted.
    fn echoes(self) -> bool {
        self.shared.is_local
    }

    fn known_table(self, name: &str) -> Result<Option<Arc<Table>>> {
        let mut tables = self.shared.tables.lock();
        let Some(definition) = self.store.table(name) else {
            tables.remove(name);
            return Ok(None);
        };
        let feed = self.store.feed(name);
        if let Some(table) = tables.get(name).filter(|table| (table.revision, table.feed) == (definition.id, feed)) {
            return Ok(Some(table.clone()));
        }
        let table = Arc::new(Table::of(name, &definition)?.with_feed(feed));
        tables.retain(|other, _| self.store.table(other).is_some());
        tables.insert(name.to_string(), table.clone());
        Ok(Some(table))
    }

    /// For an operation on items. It asks the metadata leader only about a table that this node does not know.
    async fn table(self, name: &str) -> Result<Arc<Table>> {
        self.store.authorize(Need::Describe(name))?;
        let is_usable = |table: &Arc<Table>| !table.description.is_deleting;
        if let Some(table) = self.known_table(name)?.filter(is_usable) {
            return Ok(table);
        }
        self.store.catch_up().await?;
        self.known_table(name)?.filter(is_usable).ok_or_else(|| Error::not_found(None))
    }

    /// For an operation on the table itself: with every change that was made before.
    async fn latest_table(self, name: &str) -> Result<Arc<Table>> {
        self.store.authorize(Need::Describe(name))?;
        self.store.catch_up().await?;
        self.known_table(name)?.ok_or_else(|| Error::not_found(Some(format!("Table: {name}"))))
    }
}
