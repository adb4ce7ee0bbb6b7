//! The indexes, the schema and the migration of a document keyspace.
//! Each node builds its own indexes and one node runs the backfill, so progress is collected from all members.

use std::collections::BTreeMap;

use stormglass_node::client::MigrationReport;
use stormglass_node::documents::Schema;
use stormglass_node::metadata::{Command, KeyspaceSchema, MigrationStep};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::text::decode;
use stormglass_node::wire::{IndexState, MigrationState};
use stormglass_node::world::NodeId;

use super::Admin;
use crate::Error;

/// Reads a JSON Schema from a file or a request body.
pub fn schema(bytes: Vec<u8>, refuses: bool) -> Result<KeyspaceSchema, String> {
    let text = decode(bytes)?;
    Schema::new(&text).map_err(|error| error.to_string())?;
    Ok(KeyspaceSchema { id: 0, refuses, text })
}

impl Admin {
    /// The keyspace's indexes, summed over the members that answer, and the members that do not.
    pub async fn indexes(&mut self, keyspace: &str) -> Result<(Vec<IndexState>, Vec<NodeId>), Error> {
        let (nodes, away) = self.nodes().await?;
        let (count, mut states) = (nodes.len(), BTreeMap::<String, Vec<IndexState>>::new());
        for client in nodes.into_values() {
            for state in client.admin().timeout(self.timeout).indexes(keyspace).await? {
                states.entry(state.name.clone()).or_default().push(state);
            }
        }
        if states.is_empty() {
            self.checked_keyspace(keyspace, |_| Ok(())).await?;
        }
        Ok((states.into_values().filter_map(|states| total(states, count)).collect(), away))
    }

    /// The open migration, as the node that runs the backfill reports it, or else any node. A node of an older build has no report.
    pub async fn migration(
        &mut self,
        keyspace: &str,
    ) -> Result<Option<(MigrationState, Option<MigrationReport>)>, Error> {
        let mut found = None::<(MigrationState, _)>;
        for client in self.nodes().await?.0.into_values() {
            if let Some(state) = client.admin().timeout(self.timeout).migration(keyspace).await?
                && found.as_ref().is_none_or(|(found, _)| state.is_rewriting && !found.is_done)
            {
                found = Some((state, client.admin().timeout(self.timeout).migration_report(keyspace).await.ok()));
            }
        }
        if found.is_none() {
            self.checked_keyspace(keyspace, |_| Ok(())).await?;
        }
        Ok(found)
    }

    /// Commits a step of a migration and returns the Raft log index. A migration is closed only after its backfill.
    pub async fn migrate(&mut self, keyspace: &str, step: MigrationStep) -> Result<u64, Error> {
        if step == MigrationStep::Close {
            let refused = |reason| Err(Error::Refused(ErrorCode::InvalidState, reason));
            match self.migration(keyspace).await? {
                None => return refused(format!("keyspace `{keyspace}` has no open migration")),
                Some((open, _)) if !open.is_done => return refused("the backfill has not finished".to_string()),
                Some(_) => {}
            }
        }
        self.commit(Command::Migrate { keyspace: keyspace.to_string(), step }).await
    }
}

/// The sum of one index's states. A node that does not know the index yet still has to build it.
fn total(states: Vec<IndexState>, nodes: usize) -> Option<IndexState> {
    let unaware = nodes.saturating_sub(states.len()) as u32;
    let sum = states.into_iter().reduce(|sum, state| IndexState {
        partitions_built: sum.partitions_built + state.partitions_built,
        partitions_to_build: sum.partitions_to_build + state.partitions_to_build,
        pages: sum.pages + state.pages,
        rows: sum.rows + state.rows,
        row_bytes: sum.row_bytes + state.row_bytes,
        entries: sum.entries + state.entries,
        entry_bytes: sum.entry_bytes + state.entry_bytes,
        ..sum
    })?;
    Some(IndexState { partitions_to_build: sum.partitions_to_build + unaware, ..sum })
}
