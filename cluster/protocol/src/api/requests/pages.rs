//! One page of a scan or an index query, in either order, with the version of each row.
//! `ClientScan` is the same in ascending order and without versions.

use std::num::NonZeroU64;

use bytes::Bytes;

use super::ScanReply;
use super::payload::protobuf_payloads;
use crate::message::KeyRange;
use crate::wire::{ClientScan, IndexQuery, QueryCost, Version};

protobuf_payloads!(ReadPage, Page);

#[derive(Clone, PartialEq, prost::Message)]
pub struct ReadPage {
    #[prost(string, tag = "1")]
    pub keyspace: String,
    #[prost(uint32, tag = "2")]
    pub level: u32,
    /// A key, or a position in the index; inclusive.
    #[prost(bytes = "bytes", tag = "3")]
    pub from: Bytes,
    /// Exclusive; empty for no end.
    #[prost(bytes = "bytes", tag = "4")]
    pub until: Bytes,
    #[prost(uint32, tag = "5")]
    pub limit: u32,
    #[prost(message, optional, boxed, tag = "6")]
    pub query: Option<Box<IndexQuery>>,
    #[prost(bool, tag = "7")]
    pub is_descending: bool,
    /// Restricts an index query to the rows with these keys.
    #[prost(message, optional, tag = "8")]
    pub keys: Option<KeyRange>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct Page {
    #[prost(message, repeated, tag = "1")]
    pub rows: Vec<PageRow>,
    /// The boundary to the next page.
    #[prost(bytes = "bytes", optional, tag = "2")]
    pub next: Option<Bytes>,
    /// Set for an index query.
    #[prost(message, optional, tag = "3")]
    pub cost: Option<QueryCost>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct PageRow {
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    pub value: Bytes,
    /// 0 for never.
    #[prost(uint64, tag = "3")]
    pub expires_micros: u64,
    #[prost(message, optional, tag = "4")]
    pub version: Option<Version>,
    /// How many concurrent values the key has beside this one.
    #[prost(uint32, tag = "5")]
    pub other_siblings: u32,
}

impl ReadPage {
    /// `None` for descending order or a range of keys, which that request lacks.
    pub fn into_scan(self, timeout_micros: u64) -> Option<ClientScan> {
        let Self { keyspace, level, from, until, limit, query, is_descending, keys } = self;
        (!is_descending && keys.is_none()).then_some(ClientScan {
            from,
            until,
            limit,
            level,
            timeout_micros,
            keyspace,
            query,
        })
    }
}

impl From<ClientScan> for ReadPage {
    fn from(ClientScan { from, until, limit, level, keyspace, query, .. }: ClientScan) -> Self {
        let until = if query.is_some() { Bytes::new() } else { until };
        Self { keyspace, level, from, until, limit, query, is_descending: false, keys: None }
    }
}

impl From<Page> for ScanReply {
    fn from(Page { rows, next, cost }: Page) -> Self {
        let row = |row: PageRow| (row.key, row.value, NonZeroU64::new(row.expires_micros));
        Self { rows: rows.into_iter().map(row).collect(), next, cost }
    }
}

impl From<ScanReply> for Page {
    fn from(ScanReply { rows, next, cost }: ScanReply) -> Self {
        let row = |(key, value, expires): (_, _, Option<NonZeroU64>)| PageRow {
            key,
            value,
            expires_micros: expires.map_or(0, NonZeroU64::get),
            version: None,
            other_siblings: 0,
        };
        Self { rows: rows.into_iter().map(row).collect(), next, cost }
    }
}
