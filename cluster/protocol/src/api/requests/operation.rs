//! What a request is about, for statistics and routing: the name of its operation, its keyspace, and whether it reads or writes data.
//! A request that is not listed here is counted under the name of its type.

use bytes::Bytes;
use stormglass_model::documents::Modification;

use super::{RegisterOperation, Request};

/// Selects which of a keyspace's default consistency levels applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    Read,
    Write,
}

/// See the module.
pub struct Operation<'r> {
    pub name: &'static str,
    /// Empty for the default keyspace, and for a request that concerns none.
    pub keyspace: &'r str,
    /// `None` if it does not touch rows. A batch has none, because each of its items is recorded too.
    pub access: Option<Access>,
    pub key: Option<&'r Bytes>,
}

impl Request {
    /// Whether it is a single write or a transaction that can be repeated, on any node.
    pub fn has_idempotency_key(&self) -> bool {
        match self {
            Self::Register(request) => request.command.idempotency_key.is_some(),
            // The cancellation of a repeat by a conflict would hide that the first is in doubt.
            Self::Transact(request) => request.idempotency_key.is_some() && !request.never_waits,
            _ => false,
        }
    }

    pub fn operation(&self) -> Operation<'_> {
        let read = |name, keyspace, key| Operation { name, keyspace, access: Some(Access::Read), key };
        let write = |name, keyspace, key| Operation { name, keyspace, access: Some(Access::Write), key: Some(key) };
        let other = |name, keyspace| Operation { name, keyspace, access: None, key: None };
        let page = |is_query: bool| if is_query { "query" } else { "scan" };
        match self {
            Self::Get(get) => read("get", &get.keyspace, Some(&get.key)),
            Self::Scan(scan) => read(page(scan.query.is_some()), &scan.keyspace, None),
            Self::ReadPage(scan) => read(page(scan.query.is_some()), &scan.keyspace, None),
            Self::Cells(cells) => read("get_cells", &cells.keyspace, None),
            Self::Put(put) => write("put", &put.message.keyspace, &put.message.key),
            Self::Delete(delete) => write("delete", &delete.keyspace, &delete.key),
            Self::Change(change) => {
                write(name_of_write(change.value.is_some(), change.condition.is_some()), &change.keyspace, &change.key)
            }
            Self::Register(request) => {
                let command = &request.command;
                let name = match &command.operation {
                    RegisterOperation::Read | RegisterOperation::Upkeep(_) => {
                        return read("get", &request.keyspace, Some(&command.key));
                    }
                    RegisterOperation::Write(value) => name_of_write(value.is_some(), command.condition.is_some()),
                    RegisterOperation::Modify(Modification::Patch(_)) => "patch",
                    RegisterOperation::Modify(Modification::Increment { .. }) => "increment",
                    RegisterOperation::ChangeItem(..) => "change_item",
                };
                write(name, &request.keyspace, &command.key)
            }
            Self::Transact(request) => {
                // It is counted, and routed, by its first item.
                let first = request.items.first();
                let access = if request.is_write() { Access::Write } else { Access::Read };
                let keyspace = first.map_or("", |item| &item.keyspace);
                Operation { name: "transact", keyspace, access: Some(access), key: first.map(|item| &item.command.key) }
            }
            Self::ReadFeed(request) => read("read_feed", &request.keyspace, None),
            Self::BuildStatus(request) => other("build_status", &request.keyspace),
            Self::GetBatch(batch) => other("get_batch", &batch.keyspace),
            Self::PutBatch(batch) => other("put_batch", &batch.keyspace),
            Self::WriteBatch(batch) => other("put_batch", &batch.keyspace),
            request => other(request.type_name(), ""),
        }
    }
}

fn name_of_write(has_value: bool, is_conditional: bool) -> &'static str {
    match (has_value, is_conditional) {
        (true, false) => "put",
        (true, true) => "conditional_put",
        (false, false) => "delete",
        (false, true) => "conditional_delete",
    }
}
