//! Requests for keys, scans and cells, with their replies.
//! The requests are the wire messages themselves.

use bytes::Bytes;

use super::{RegisterReply, Rpc, malformed};
use crate::outcome::Error;
use crate::versioning::{Expires, Stamp};
use crate::wire::{
    Body, CellsPage, ClientCells, ClientChange, ClientDelete, ClientGet, ClientPut, ClientReply, ClientScan,
    DocumentReply, Fact, KeyValue, QueryCost, SiblingValues, Version,
};

/// The state of one key.
#[derive(Default)]
pub(crate) struct GetReply {
    pub(crate) value: Option<Bytes>,
    pub(crate) version: Option<Stamp>,
    pub(crate) siblings: Option<Box<SiblingValues>>,
    /// Changes whenever values are served in another form; 0 if they are served as stored.
    pub(crate) revision: u64,
    pub(crate) expires: Expires,
}

impl GetReply {
    /// The size of its values.
    pub(crate) fn bytes(&self) -> usize {
        let siblings = self.siblings.as_ref().map(|siblings| siblings.values.iter().map(Bytes::len).sum());
        siblings.or(self.value.as_ref().map(Bytes::len)).unwrap_or(0)
    }
}

impl Rpc for ClientGet {
    type Reply = GetReply;

    fn into_body(self, _: u64) -> Body {
        Body::ClientGet(self)
    }

    fn encode(GetReply { value, version, siblings, revision, expires }: GetReply) -> ClientReply {
        let documents = DocumentReply { shape: revision, ..Default::default() }.boxed();
        let facts = expiry_facts([expires]);
        ClientReply { value, version: version.map(Into::into), siblings, documents, facts, ..Default::default() }
    }

    fn decode(ClientReply { value, version, siblings, documents, facts, .. }: ClientReply) -> Result<GetReply, Error> {
        let revision = documents.map_or(0, |documents| documents.shape);
        Ok(GetReply { value, version: stamp(version)?, siblings, revision, expires: expiries(&facts, 1)?[0] })
    }
}

/// An applied write.
pub(crate) struct WriteReply {
    pub(crate) version: Stamp,
    /// Schema violations in a value that was written anyway.
    pub(crate) warnings: Vec<String>,
}

impl Rpc for ClientPut {
    type Reply = WriteReply;

    fn into_body(self, _: u64) -> Body {
        Body::ClientPut(self)
    }

    fn encode(WriteReply { version, warnings }: WriteReply) -> ClientReply {
        let documents = DocumentReply { warnings, ..Default::default() }.boxed();
        ClientReply { version: Some(version.into()), documents, ..Default::default() }
    }

    fn decode(ClientReply { version, documents, .. }: ClientReply) -> Result<WriteReply, Error> {
        let warnings = documents.map(|documents| documents.warnings).unwrap_or_default();
        Ok(WriteReply { version: stamp(version)?.ok_or_else(malformed)?, warnings })
    }
}

impl Rpc for ClientDelete {
    type Reply = WriteReply;

    fn into_body(self, _: u64) -> Body {
        Body::ClientDelete(self)
    }

    fn encode(reply: WriteReply) -> ClientReply {
        ClientPut::encode(reply)
    }

    fn decode(reply: ClientReply) -> Result<WriteReply, Error> {
        ClientPut::decode(reply)
    }
}

/// The result of a conditional write.
pub(crate) enum ChangeReply {
    Applied(WriteReply),
    /// The condition failed on this state of the key.
    Differs(GetReply),
}

impl ChangeReply {
    /// The reply to a write of a whole value.
    pub(crate) fn of(reply: RegisterReply) -> Result<Self, Error> {
        match reply {
            RegisterReply::Applied(written, _) => Ok(Self::Applied(written)),
            RegisterReply::Current(current) => Ok(Self::Differs(current)),
            RegisterReply::Inapplicable(_) => Err(malformed()),
        }
    }
}

impl Rpc for Box<ClientChange> {
    type Reply = ChangeReply;

    fn into_body(self, _: u64) -> Body {
        Body::ClientChange(self)
    }

    fn encode(reply: ChangeReply) -> ClientReply {
        match reply {
            ChangeReply::Applied(written) => ClientPut::encode(written),
            ChangeReply::Differs(current) => ClientReply { differs: true, ..ClientGet::encode(current) },
        }
    }

    fn decode(reply: ClientReply) -> Result<ChangeReply, Error> {
        match reply.differs {
            true => ClientGet::decode(reply).map(ChangeReply::Differs),
            false => ClientPut::decode(reply).map(ChangeReply::Applied),
        }
    }
}

/// One page of a scan or an index query.
pub(crate) struct ScanReply {
    pub(crate) rows: Vec<(Bytes, Bytes, Expires)>,
    /// Where the next page begins; `None` after the last page.
    pub(crate) next: Option<Bytes>,
    /// Set for an index query.
    pub(crate) cost: Option<QueryCost>,
}

impl Rpc for ClientScan {
    type Reply = ScanReply;

    fn into_body(self, _: u64) -> Body {
        Body::ClientScan(self)
    }

    fn encode(ScanReply { rows, next, cost }: ScanReply) -> ClientReply {
        let facts = expiry_facts(rows.iter().map(|(.., expires)| *expires));
        let rows = rows.into_iter().map(|(key, value, _)| KeyValue { key, value }).collect();
        let documents = DocumentReply { query_cost: cost, ..Default::default() }.boxed();
        ClientReply { rows, next: next.unwrap_or_default(), documents, facts, ..Default::default() }
    }

    fn decode(ClientReply { rows, next, documents, facts, .. }: ClientReply) -> Result<ScanReply, Error> {
        let expiries = expiries(&facts, rows.len())?;
        let rows = rows.into_iter().zip(expiries).map(|(row, expires)| (row.key, row.value, expires)).collect();
        let cost = documents.and_then(|documents| documents.query_cost);
        Ok(ScanReply { rows, next: (!next.is_empty()).then_some(next), cost })
    }
}

impl Rpc for Box<ClientCells> {
    type Reply = Box<CellsPage>;

    fn into_body(self, _: u64) -> Body {
        Body::ClientCells(self)
    }

    fn encode(page: Self::Reply) -> ClientReply {
        ClientReply { cells: Some(page), ..Default::default() }
    }

    fn decode(reply: ClientReply) -> Result<Self::Reply, Error> {
        reply.cells.ok_or_else(malformed)
    }
}

/// The released reply has no field for expiry times, so each travels as a fact that is named after the position of its value.
fn expiry_facts(expiries: impl IntoIterator<Item = Expires>) -> Vec<Fact> {
    let fact = |(position, expires): (usize, Expires)| {
        expires.map(|micros| Fact { name: position.to_string(), value: micros.to_string() })
    };
    expiries.into_iter().enumerate().filter_map(fact).collect()
}

fn expiries(facts: &[Fact], values: usize) -> Result<Vec<Expires>, Error> {
    let mut expiries = vec![None; values];
    for Fact { name, value } in facts {
        let slot = name.parse().ok().and_then(|position: usize| expiries.get_mut(position)).ok_or_else(malformed)?;
        *slot = Some(value.parse().map_err(|_| malformed())?);
    }
    Ok(expiries)
}

fn stamp(version: Option<Version>) -> Result<Option<Stamp>, Error> {
    version.map(Stamp::try_from).transpose().map_err(|_| malformed())
}
