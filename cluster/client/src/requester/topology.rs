//! Reads the part of the metadata that says where data lives.
//!
//! It takes several requests, so a concurrent change may show in some documents only.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_metadata::{Answer, Keyspace, Metadata, PLACEMENT_PREFIX, Request, TARGETS};
use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_world::any::BoxFuture;

use super::{Requester, malformed};

const PREFIXES: [&str; 8] =
    ["cluster", "rules", "member/", TARGETS, PLACEMENT_PREFIX, "keyspace/", "balance", "weight/"];

impl Requester {
    /// The settings of this requester's keyspace; `None` if it does not exist.
    pub(crate) async fn keyspace_settings(&mut self, timeout: Duration) -> Result<Option<Keyspace>, Error> {
        if let Some(known) = self.local.as_ref().and_then(|node| node.keyspace(&self.keyspace)) {
            return Ok(Some(known));
        }
        let name = format!("keyspace/{}", self.keyspace);
        // The node may not have learned of a new keyspace yet.
        for stale in [true, false] {
            let read = Request::Read { prefix: name.clone(), after: String::new(), stale };
            if let Answer::Documents { mut documents, .. } = self.administer(read, timeout).await?
                && let Some(document) = documents.remove(&name)
            {
                return serde_json::from_value(document).map(Some).map_err(|_| malformed());
            }
        }
        Ok(None)
    }

    /// Members, placement, keyspaces and weights. With `is_stale` the node answers without contacting the metadata leader.
    #[inline(never)]
    pub fn topology(&mut self, timeout: Duration, is_stale: bool) -> BoxFuture<'_, Result<Metadata, Error>> {
        Box::pin(async move {
            let mut all = BTreeMap::new();
            for prefix in PREFIXES {
                let mut after = String::new();
                loop {
                    // Only the first read goes to the leader.
                    let stale = is_stale || !all.is_empty();
                    let read = Request::Read { prefix: prefix.to_string(), after, stale };
                    let answer = match self.administer(read.clone(), timeout).await {
                        // One lost reply would waste all pages so far.
                        Err(error) if error.code == ErrorCode::Timeout && !all.is_empty() => {
                            self.administer(read, timeout).await?
                        }
                        answer => answer?,
                    };
                    let Answer::Documents { documents, .. } = answer else { return Err(malformed()) };
                    let Some(last) = documents.keys().next_back().cloned() else { break };
                    all.extend(documents);
                    after = last;
                }
            }
            Metadata::told(all)
                .map_err(|error| Error::not_applied(ErrorCode::Internal, format!("{error}; upgrade this client")))
        })
    }
}
