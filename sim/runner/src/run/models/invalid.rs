//! Requests that a node must refuse, each with its error code, and their valid neighbours at the limits.
//! They name keys of the reference, so a later read shows if one was applied.

use std::time::Duration;

use stormglass_client::limits::{
    MAX_IDEMPOTENCY_KEY_BYTES, MAX_KEY_BYTES, MAX_REQUIREMENTS, MAX_SCAN_ROWS, MAX_TRANSACTION_ITEMS,
};
use stormglass_client::{Bytes, Comparison, ErrorCode, Item, Level, Patch, Requirement, cells};

use super::super::judge::MISSING_KEYSPACE;
use super::keyspace::Keyspace;
use super::session::{Session, blames_caller};

pub(super) async fn send(session: &mut Session, keyspace: &Keyspace, key: Bytes) {
    use ErrorCode::{
        IndexNotFound, InvalidConsistencyLevel, InvalidDocument, InvalidRequest, KeyspaceNotFound,
        SchemaVersionMismatch, UnsupportedOperation,
    };
    let client = session.client(&keyspace.name);
    let put = || client.put(&key, "{}");
    let get = || Item::get(&keyspace.name, key.clone());
    let transact = async |items: Vec<Item>| client.transact(items).detailed().await.err();
    let malformed = Patch::Operations(Bytes::from_static(b"[{}]"));
    // At a limit, or one beyond.
    let excess = session.rng.below(2) as usize;
    let if_beyond = (excess > 0).then_some(InvalidRequest);
    let case = session.rng.below(20);
    let (expected, error) = match case {
        0 => (Some(KeyspaceNotFound), client.keyspace(MISSING_KEYSPACE).put(&key, "{}").await.err()),
        1 => (Some(InvalidConsistencyLevel), put().level(Level::Number(100)).await.err()),
        2 => (Some(UnsupportedOperation), put().context(Bytes::from_static(b"context")).await.err()),
        3 => (if_beyond, client.get(vec![b'x'; MAX_KEY_BYTES + excess]).await.err()),
        4 => {
            let mut requester = client.requester();
            let page = requester.read_range(Bytes::new(), Bytes::new(), MAX_SCAN_ROWS + excess, None, session.timeout);
            (if_beyond, page.await.result.err())
        }
        5 => (Some(UnsupportedOperation), client.cells(cells::Selection::of(&cells::Rows::One(key), &[])).await.err()),
        6 if keyspace.has_documents => (Some(InvalidDocument), client.put(&key, "{").await.err()),
        7 if keyspace.has_documents => (Some(IndexNotFound), client.query("missing").equals(1).await.err()),
        8 if keyspace.has_documents && keyspace.is_linearizable => {
            (Some(SchemaVersionMismatch), put().schema_version(1_000).await.err())
        }
        6..12 if !keyspace.is_linearizable => (Some(UnsupportedOperation), put().if_absent().await.err()),
        _ if !keyspace.is_linearizable => (Some(UnsupportedOperation), transact(vec![get()]).await),
        9 => (Some(InvalidRequest), put().idempotency_key(vec![b'x'; MAX_IDEMPOTENCY_KEY_BYTES + 1]).await.err()),
        10 => (Some(InvalidRequest), transact(vec![Item::delete(&keyspace.name, key.clone()), get()]).await),
        11 => (Some(KeyspaceNotFound), transact(vec![Item::get("/transactions", key.clone())]).await),
        12 => {
            let requirements = std::iter::repeat_n(Requirement::Present, MAX_REQUIREMENTS + excess);
            (if_beyond, transact(vec![requirements.fold(get(), Item::when)]).await)
        }
        13 if session.rng.chance(1, 4) => {
            let items =
                (0..MAX_TRANSACTION_ITEMS + excess).map(|number| Item::get(&keyspace.name, format!("x{number}")));
            (if_beyond, transact(items.collect()).await)
        }
        14 => {
            let requirement = Requirement::Field("a..b".to_string(), Comparison::Equal, "1".to_string());
            (Some(InvalidRequest), transact(vec![get().when(requirement)]).await)
        }
        15 => (Some(InvalidRequest), put().ttl(Duration::MAX).await.err()),
        16 => (Some(InvalidDocument), transact(vec![Item::patch(&keyspace.name, key.clone(), malformed)]).await),
        17 => (Some(InvalidDocument), client.patch(&key, malformed).await.err()),
        18 if keyspace.has_documents => {
            let reply = client.transact([Item::put(&keyspace.name, key.clone(), "{")]).detailed().await;
            (Some(InvalidDocument), reply.map_or_else(Some, |done| done.items.first()?.reason.clone()))
        }
        _ => (Some(InvalidRequest), transact(Vec::new()).await),
    };
    let is_expected = error.as_ref().map(|error| error.code) == expected;
    if is_expected || error.as_ref().is_none_or(blames_caller) {
        session.findings.replies += 1;
        let result = if is_expected { Ok(()) } else { Err(format!("expected {expected:?}, but got {error:?}")) };
        session.compared(format_args!("case {case} of the invalid requests"), result);
    }
}
