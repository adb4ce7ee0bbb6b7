//! Sends a request for keys through the Rust client, and turns its reply into operations of the reference.
//! One with an idempotency key is sent twice at once, and repeated while its outcome is unknown.

use std::ops::Range;
use std::time::Duration;

use stormglass_client::{
    BatchPut, Bytes, Client, Condition, Detailed, Entry, Error, ErrorCode, Expiry, Item, ItemResult, Requirement,
    Transaction, TransactionId, Updated, Written,
};
use stormglass_protocol::api::Kind;

use super::items::{Body, DrawnItem, parse};
use super::reference::{Interval, Operation, Outcome, Returned, Ttl};
use super::session::blames_caller;

#[derive(Debug, Clone)]
pub(super) struct Request {
    pub(super) kind: Kind,
    pub(super) items: Vec<DrawnItem>,
    /// One, or with an idempotency key one for each attempt.
    pub(super) clients: Vec<Client>,
    pub(super) idempotency_key: Option<Bytes>,
    pub(super) returns_values: bool,
    pub(super) omits_values: bool,
    pub(super) waits: bool,
    pub(super) is_undisturbed: bool,
    pub(super) timeout: Duration,
}

/// What became of a request. Items that were certainly not applied, and whose errors say nothing about their keys, are missing.
#[derive(Debug, Default, PartialEq)]
struct Reply {
    outcomes: Vec<(Range<usize>, Outcome)>,
    transaction: Option<TransactionId>,
}

impl Reply {
    fn is_final(&self) -> bool {
        self.outcomes.first().is_some_and(|(_, outcome)| *outcome != Outcome::Unknown)
    }
}

impl Request {
    /// Fails for a reply that no state can explain.
    pub(super) async fn send(self) -> Result<(Vec<Operation>, Option<TransactionId>), String> {
        let from = self.clients[0].timestamp();
        let mut replies = match &self.clients[..] {
            [one, other, ..] => {
                let (one, other) = tokio::join!(biased; self.attempt(one), self.attempt(other));
                vec![one?, other?]
            }
            clients => vec![self.attempt(&clients[0]).await?],
        };
        for (repeat, client) in self.clients.iter().skip(2).enumerate() {
            if repeat == 0 || !replies.iter().any(Reply::is_final) {
                replies.push(self.attempt(client).await?);
            }
        }
        replies.sort_by_key(|reply| (reply.is_final(), reply.outcomes.len()));
        let reply = replies.pop().expect("there was an attempt");
        if let Some(other) = replies.iter().find(|other| other.is_final() && **other != reply) {
            return Err(format!("a repeat returned {other:?} beside {reply:?}"));
        }
        let during = Interval { from, until: self.clients[0].timestamp() };
        let operation = |(places, outcome): (Range<usize>, Outcome)| Operation {
            items: self.items[places].iter().map(|drawn| drawn.item.clone()).collect(),
            during,
            outcome,
        };
        Ok((reply.outcomes.into_iter().map(operation).collect(), reply.transaction))
    }

    async fn attempt(&self, client: &Client) -> Result<Reply, String> {
        let client = client.keyspace(&self.items[0].keyspace);
        let results = match self.kind {
            Kind::Transact => return self.transact(&client).await,
            Kind::GetBatch => {
                let batch = client.get_batch(self.items.iter().map(|drawn| &drawn.name));
                self.of_batch(batch.timeout(self.timeout).await, of_entry)
            }
            Kind::PutBatch | Kind::WriteBatch => {
                let batch = client.write_batch(self.items.iter().map(DrawnItem::in_batch));
                self.of_batch(batch.schema_version(self.items[0].schema_version).timeout(self.timeout).await, of_write)
            }
            _ => vec![self.single(&client, &self.items[0]).await],
        };
        let mut reply = Reply::default();
        for (place, result) in results.into_iter().enumerate() {
            reply.outcomes.extend(self.outcome(result)?.map(|outcome| (place..place + 1, outcome)));
        }
        Ok(reply)
    }

    fn of_batch<T>(
        &self,
        batch: Result<Vec<Result<T, Error>>, Error>,
        of: fn(T) -> Returned,
    ) -> Vec<Result<Outcome, Error>> {
        match batch {
            Ok(results) => results.into_iter().map(|result| Ok(Outcome::Applied(vec![of(result?)]))).collect(),
            Err(error) => vec![Err(error); self.items.len()],
        }
    }

    async fn single(&self, client: &Client, drawn: &DrawnItem) -> Result<Outcome, Error> {
        let DrawnItem { name, schema_version, item, .. } = drawn;
        let key = self.idempotency_key.clone();
        let mut update = match &drawn.body {
            Body::Read => return of_single(client.entry(name).timeout(self.timeout).detailed().await, of_entry),
            Body::Delete => {
                let delete = client.delete(name).condition(drawn.condition()).set_idempotency_key(key);
                return of_single(delete.timeout(self.timeout).detailed().await, of_write);
            }
            Body::Put(value) => {
                let put = client.put(name, value).condition(drawn.condition()).set_idempotency_key(key);
                let put = put.expiry(drawn.expiry()).keep_ttl(item.keeps_ttl).schema_version(*schema_version);
                return of_single(put.timeout(self.timeout).detailed().await, of_write);
            }
            Body::Patch(patch) => client.patch(name, patch.clone()),
            Body::Increment(path, by) => client.increment_field(name, path, *by),
        };
        if let Some(Condition::Version(version)) = drawn.condition() {
            update = update.if_version(version);
        }
        let update = update.expiry(drawn.expiry()).keep_ttl(item.keeps_ttl).schema_version(*schema_version);
        of_single(update.set_idempotency_key(key).timeout(self.timeout).detailed().await, of_update)
    }

    async fn transact(&self, client: &Client) -> Result<Reply, String> {
        let mut transaction = Transaction::new(self.items.iter().map(DrawnItem::in_transaction));
        if self.returns_values {
            transaction = transaction.returning_values();
        } else if self.omits_values {
            transaction = transaction.without_values();
        }
        if !self.waits {
            transaction = transaction.without_waiting();
        }
        let call = client.transact(transaction).set_idempotency_key(self.idempotency_key.clone());
        let all = 0..self.items.len();
        let mut reply = Reply::default();
        match call.timeout(self.timeout).detailed().await {
            Err(error) => reply.outcomes.extend(self.outcome(Err(error))?.map(|outcome| (all, outcome))),
            Ok(done)
                if self.omits_values && !self.returns_values && done.items.iter().any(|item| item.value.is_some()) =>
            {
                return Err(format!("it has declined its values, but gets {done:?}"));
            }
            Ok(done) if done.is_committed => {
                let returned = |(result, drawn): (&ItemResult, &DrawnItem)| Returned {
                    old_document: (self.returns_values && drawn.item.is_write())
                        .then(|| parse(result.old_value.as_ref())),
                    ..of_item(result)
                };
                reply
                    .outcomes
                    .push((all, Outcome::Applied(done.items.iter().zip(&self.items).map(returned).collect())));
                reply.transaction = done.id;
            }
            Ok(done) => {
                let mut reasons =
                    done.items.iter().enumerate().filter_map(|(place, item)| Some((place, item.reason.clone()?)));
                let (place, reason) = reasons.next().ok_or("a transaction was cancelled without a reason")?;
                reply.outcomes.extend(match self.outcome(Err(reason))? {
                    Some(Outcome::UniqueViolation) => Some((all, Outcome::UniqueViolation)),
                    Some(Outcome::ConditionFailed(_)) => {
                        Some((all, Outcome::Cancelled(done.items.iter().map(of_cancelled_item).collect())))
                    }
                    outcome => outcome.map(|outcome| (place..place + 1, outcome)),
                });
            }
        }
        Ok(reply)
    }

    fn outcome(&self, result: Result<Outcome, Error>) -> Result<Option<Outcome>, String> {
        let Err(error) = result else { return Ok(result.ok()) };
        if self.is_undisturbed && error.is_unknown() && error.code != ErrorCode::Timeout {
            return Err(format!("a write is in doubt without a fault or a timeout: {}", error.message));
        }
        Ok(match error.code {
            _ if error.is_unknown() => self.items.iter().any(|drawn| drawn.item.is_write()).then_some(Outcome::Unknown),
            ErrorCode::ConditionFailed => Some(Outcome::ConditionFailed(Returned::default())),
            ErrorCode::SchemaViolation => Some(Outcome::SchemaViolation),
            ErrorCode::UniqueViolation => Some(Outcome::UniqueViolation),
            ErrorCode::AmbiguousSchemaVersion if self.items.iter().any(|drawn| drawn.is_ambiguous) => None,
            code if blames_caller(&error) => return Err(format!("refused as {code}: {}; {self:?}", error.message)),
            _ => None,
        })
    }
}

impl DrawnItem {
    fn expiry(&self) -> Option<Expiry> {
        match self.item.ttl {
            Ttl::Unstated => None,
            Ttl::Never => Some(Expiry::Never),
            Ttl::Micros(micros) => Some(Expiry::After(Duration::from_micros(micros))),
        }
    }

    fn condition(&self) -> Option<Condition> {
        self.requirements.first().map(|requirement| match requirement {
            Requirement::Absent => Condition::Absent,
            Requirement::Version(version) => Condition::Version(*version),
            Requirement::Value(value) => Condition::Value(value.clone()),
            other => unreachable!("only a transaction takes {other:?}"),
        })
    }

    fn in_batch(&self) -> BatchPut {
        let put = match &self.body {
            Body::Put(value) => BatchPut::new(self.name.clone(), value.clone()).with_expiry(self.expiry()),
            _ => BatchPut::delete(self.name.clone()),
        };
        put.with_condition(self.condition())
    }

    fn in_transaction(&self) -> Item {
        let name = self.name.clone();
        let item = match self.body.clone() {
            Body::Read => Item::get(&self.keyspace, name),
            Body::Put(value) => Item::put(&self.keyspace, name, value),
            Body::Delete => Item::delete(&self.keyspace, name),
            Body::Patch(patch) => Item::patch(&self.keyspace, name, patch),
            Body::Increment(path, by) => Item::increment(&self.keyspace, name, &path, by),
        };
        let item = item.with_expiry(self.expiry()).with_kept_expiry(self.item.keeps_ttl);
        self.requirements.iter().cloned().fold(item.with_schema_version(self.schema_version), Item::when)
    }
}

fn of_single<T>(reply: Detailed<T>, of: fn(T) -> Returned) -> Result<Outcome, Error> {
    let Some(current) = reply.current else { return Ok(Outcome::Applied(vec![of(reply.result?)])) };
    let document = Some(parse(current.value.as_ref()));
    Ok(Outcome::ConditionFailed(Returned { document, version: current.version, ..Returned::default() }))
}

fn of_entry(entry: Entry) -> Returned {
    let expires = Some(entry.expires.map(|time| time.micros));
    Returned { document: Some(parse(entry.value())), version: entry.version, expires, old_document: None }
}

fn of_write(written: Written) -> Returned {
    Returned { version: Some(written.version), ..Returned::default() }
}

fn of_update(updated: Updated) -> Returned {
    Returned { document: Some(parse(Some(&updated.value))), version: Some(updated.version), ..Returned::default() }
}

fn of_item(item: &ItemResult) -> Returned {
    let document = (!item.is_value_omitted).then(|| parse(item.value.as_ref()));
    let expires = (!item.is_value_omitted).then_some(item.expires.map(|time| time.micros));
    Returned { document, version: item.version, expires, old_document: None }
}

fn of_cancelled_item(item: &ItemResult) -> (Returned, Option<bool>) {
    let has_failed = match &item.reason {
        None => Some(false),
        Some(reason) => (reason.code == ErrorCode::ConditionFailed).then_some(true),
    };
    (of_item(item), has_failed)
}
