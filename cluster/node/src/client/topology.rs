//! Reads the part of the metadata that says where data lives.
//!
//! It takes several requests, so a concurrent change may show in some documents only.

use std::collections::BTreeMap;
use std::time::Duration;

use super::{Client, malformed};
use crate::coordinator::{Failure, FailureKind};
use crate::metadata::{Answer, Metadata, PLACEMENT_PREFIX, Request, TARGETS};
use crate::world::ClusterWorld;

const PREFIXES: [&str; 8] =
    ["cluster", "rules", "member/", TARGETS, PLACEMENT_PREFIX, "keyspace/", "balance", "weight/"];

impl<W: ClusterWorld> Client<W> {
    /// Members, placement, keyspaces and weights. With `is_stale` the node answers without contacting the metadata leader.
    ///
    /// # Errors
    ///
    /// A request fails, or this build cannot read a document.
    pub async fn topology(&mut self, timeout: Duration, is_stale: bool) -> Result<Metadata, Failure> {
        let mut all = BTreeMap::new();
        for prefix in PREFIXES {
            let mut after = String::new();
            loop {
                // Only the first read goes to the leader.
                let stale = is_stale || !all.is_empty();
                let read = Request::Read { prefix: prefix.to_string(), after, stale };
                let Answer::Documents { documents, .. } = self.metadata(&read, timeout).await? else {
                    return Err(malformed().into());
                };
                let Some(last) = documents.keys().next_back().cloned() else { break };
                all.extend(documents);
                after = last;
            }
        }
        Metadata::told(all)
            .map_err(|error| Failure::not_applied(FailureKind::Other, format!("{error}; upgrade this client")))
    }
}
