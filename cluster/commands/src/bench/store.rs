//! How `stormglass bench` stores a text value under a key, in each kind of keyspace.
//!
//! ```text
//!   values      the text          documents   {"value": TEXT}          cells   one cell of the row, in the first family
//! ```

use std::time::Duration;

use bytes::Bytes;
use serde_json::{Value, json};
use stormglass_node::cells::{Address, Column, Rows, Selection};
use stormglass_node::client::Search;
use stormglass_node::client::requester::Requester;
use stormglass_node::coordinator::Level;
use stormglass_node::metadata::{Conflict, Kind};
use stormglass_node::outcome::Error;
use stormglass_server::render::readable;

use super::arguments::Bench;
use crate::arguments::Asked;
use crate::connection::admin;
use crate::error::Failed;

const QUALIFIER: Bytes = Bytes::from_static(b"bench");

/// The rows or cells of one page of a scan.
const PAGE: usize = 1_000;

/// Attempts per read.
const ATTEMPTS: usize = 5;

enum Model {
    Values,
    Documents,
    /// `columns` are those that reads select; all if it is empty.
    Cells {
        family: String,
        columns: Vec<Column>,
    },
}

/// A keyspace, and the options of every request to it.
pub(super) struct Store {
    pub(super) keyspace: String,
    model: Model,
    pub(super) level: Level,
    timeout: Duration,
}

impl Store {
    /// Asks the node at `address` for the kind of the keyspace.
    pub(super) async fn look_up(bench: &Bench, address: &str) -> Result<Self, Failed> {
        let keyspace = bench.keyspace.clone().unwrap_or_default();
        let level = bench.consistency;
        let timeout = bench.timeout;
        if keyspace.is_empty() {
            return Ok(Self { keyspace, model: Model::Values, level, timeout });
        }
        let asked = Asked { address: address.to_string(), timeout };
        let found = admin(&asked).await?.checked_keyspace(&keyspace, |_| Ok(())).await?;
        if found.settings.conflict == Conflict::Siblings && bench.keys > 0 {
            return Err(Failed::usage("a keyspace with siblings needs --keys 0: each overwrite would add a sibling"));
        }
        let model = match found.kind {
            Kind::Kv => Model::Values,
            Kind::Document => Model::Documents,
            Kind::Wide(layout) => {
                let family = layout.families.into_keys().next().unwrap_or_default();
                let written = Column { family: family.clone(), qualifier: Some(QUALIFIER) };
                // Another family may have been the first when the rows to verify were written.
                Model::Cells { family, columns: if bench.verify.is_some() { Vec::new() } else { vec![written] } }
            }
        };
        Ok(Self { keyspace, model, level, timeout })
    }

    pub(super) async fn put(&self, client: &mut Requester, key: &str, text: &str) -> Result<(), Error> {
        let row = Bytes::from(key.to_string());
        let text_bytes = || Bytes::from(text.to_string());
        let (key, value) = match &self.model {
            Model::Values => (row, text_bytes()),
            Model::Documents => (row, json!({ "value": text }).to_string().into()),
            Model::Cells { family, .. } => (
                Address { row, family: family.clone(), qualifier: QUALIFIER, timestamp: client.timestamp() }.key(),
                text_bytes(),
            ),
        };
        client.put(key, value, Some(self.level), self.timeout).await.result.map(drop)
    }

    pub(super) async fn get(&self, client: &mut Requester, key: &str) -> Result<Option<String>, Error> {
        let key = Bytes::from(key.to_string());
        if let Model::Cells { columns, .. } = &self.model {
            let page = client.cells(&latest(&Rows::One(key), columns), Some(self.level), self.timeout).await.result?;
            return Ok(page.cells.first().map(|cell| readable(&cell.value)));
        }
        let value = client.read(key, Some(self.level), self.timeout).await.result?.values.into_iter().next();
        Ok(value.map(|value| {
            let parsed = matches!(self.model, Model::Documents).then(|| serde_json::from_slice::<Value>(&value).ok());
            let text = parsed.flatten().and_then(|document| Some(document["value"].as_str()?.to_string()));
            text.unwrap_or_else(|| readable(&value))
        }))
    }

    /// The keys from `from` until `until`. Each page is retried.
    pub(super) async fn keys(&self, client: &mut Requester, from: Bytes, until: Bytes) -> Result<Vec<Bytes>, Error> {
        // Copies, because a slice would keep its whole page in memory.
        let mut keys = Vec::new();
        if let Model::Cells { columns, .. } = &self.model {
            let all = Selection { limit: PAGE as _, ..latest(&Rows::Between(from, until), columns) };
            let mut next = Some(all.clone());
            while let Some(selection) = next {
                let page =
                    patiently(async || client.cells(&selection, Some(self.level), self.timeout).await.result).await?;
                keys.extend(page.cells.into_iter().map(|cell| Bytes::copy_from_slice(&cell.address.row)));
                next = page.next.map(|resume| all.clone().after(resume));
            }
            return Ok(keys);
        }
        let mut next = Some(from);
        while let Some(from) = next {
            let scan = async || {
                client
                    .search_unversioned(
                        &Search::keys(from.clone(), until.clone()),
                        Bytes::new(),
                        PAGE,
                        Some(self.level),
                        self.timeout,
                    )
                    .await
                    .result
            };
            let page = patiently(scan).await?;
            keys.extend(page.rows.into_iter().map(|row| Bytes::copy_from_slice(&row.key)));
            next = page.next;
        }
        Ok(keys)
    }
}

/// The latest cell of each column.
fn latest(rows: &Rows, columns: &[Column]) -> Selection {
    Selection { latest: 1, ..Selection::of(rows, columns) }
}

/// Retries a read a few times: reads are idempotent, and a lost frame says nothing about the data.
pub(super) async fn patiently<T>(mut ask: impl AsyncFnMut() -> Result<T, Error>) -> Result<T, Error> {
    let mut last = ask().await;
    for _ in 1..ATTEMPTS {
        if last.is_ok() {
            break;
        }
        last = ask().await;
    }
    last
}
