//! Reads and changes the principals of access control.
//!
//! A change is a compare-and-set of a whole principal, repeated if another administrator got there first.

use std::collections::BTreeMap;

use stormglass_node::access::{Principal, check_principal_name};
use stormglass_node::metadata::{Command, PRINCIPAL_PREFIX};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::world::NodeId;
use tokio::time::{Instant, sleep, timeout_at};

use super::{Admin, POLL, applied_by};
use crate::Error;
use crate::members::Roster;

const ATTEMPTS: usize = 20;

impl Admin {
    /// All stored principals.
    pub async fn principals(&mut self) -> Result<BTreeMap<String, Principal>, Error> {
        self.records(PRINCIPAL_PREFIX).await
    }

    /// Replaces a principal with what `change` makes of it; `None` stands for no principal. Returns the change's Raft log index, and
    /// the members that have not confirmed it within the timeout.
    pub async fn change_principal(
        &mut self,
        name: &str,
        change: impl Fn(Option<Principal>) -> Result<Option<Principal>, Error>,
    ) -> Result<(u64, Vec<NodeId>), Error> {
        check_principal_name(name).map_err(Error::Invalid)?;
        // The change may revoke the caller's own credential.
        let roster = Roster::read(&self.client, self.timeout).await?;
        for _ in 0..ATTEMPTS {
            let before: Option<Principal> = self.record(&format!("{PRINCIPAL_PREFIX}{name}")).await?;
            let index = before.as_ref().map_or(0, |principal| principal.index);
            match self.commit(Command::SetPrincipal { name: name.to_string(), principal: change(before)?, index }).await
            {
                Err(error) if error.code() == ErrorCode::ConditionFailed => sleep(POLL).await,
                Err(error) => return Err(error),
                Ok(entry) => return Ok((entry, self.lagging(&roster, entry).await)),
            }
        }
        Err(Error::Refused(ErrorCode::Conflict, format!("principal `{name}` keeps changing; try again")))
    }

    async fn lagging(&self, roster: &Roster, entry: u64) -> Vec<NodeId> {
        let timeout = self.timeout;
        let mut waits = tokio::task::JoinSet::new();
        for (node, address) in roster.addresses.clone() {
            let member = (roster.cluster, node);
            let applied = async move {
                while applied_by(member, &address, timeout).await? < entry {
                    sleep(POLL).await;
                }
                Some(())
            };
            waits.spawn(async move { (node, timeout_at(Instant::now() + timeout, applied).await) });
        }
        let confirmed: BTreeMap<_, _> = waits.join_all().await.into_iter().collect();
        confirmed
            .into_iter()
            .filter(|(_, confirmed)| !matches!(confirmed, Ok(Some(()))))
            .map(|(node, _)| node)
            .collect()
    }
}
