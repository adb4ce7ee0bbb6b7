//! Each way to write, and to make a read linearizable. `variant` is any number, and picks one.
//!
//! A write that openraft says it refused counts as not applied, so the history check tests that promise too.

use futures::StreamExt as _;
use openraft10::Raft;
use openraft10::errors::ClientWriteError;
use openraft10::impls::ProgressResponder;
use openraft10::raft::WriteOption;
use openraft10::raft::linearizable_read::Linearizer;
use raft_parts::Change;
use stormglass_harness::{Error, Reply, always, probe, setting};

use crate::network::read_option;
use crate::store::Store;
use crate::types::{LogId, Types};
use crate::{Node, network};

pub async fn confirm_leadership(raft: &Raft<Types, Store>, variant: usize) -> Result<(), Error> {
    if variant.is_multiple_of(3) {
        raft.ensure_linearizable(read_option(variant)).await?;
    } else {
        raft.get_local_read_linearizer(read_option(variant)).await?.await_ready(raft).await?;
    }
    Ok(())
}

/// Asks the leader which entries a linearizable read needs, and waits until this node has applied them.
pub async fn catch_up(Node { raft, requests, .. }: &Node, leader: u64, variant: usize) -> Result<(), Error> {
    let needed: Option<(LogId, Option<LogId>)> = requests.call(leader, network::READ_INDEX, variant).await;
    let (noop, committed) = needed.ok_or("it is no longer the leader")?;
    Linearizer::<Types>::new(leader, noop, committed, None).await_ready(raft).await?;
    probe("a follower serves a read");
    Ok(())
}

pub async fn write(raft: &Raft<Types, Store>, change: Change, variant: usize) -> Result<Reply, Error> {
    let (mut option, mut last) = (WriteOption::default(), None);
    if setting("conditional_writes") {
        option = option.with_leader(raft.as_leader().map_err(Error::not_applied)?.to_committed_leader_id());
        last = raft.with_raft_state(|state| state.log_ids.last().copied()).await?.filter(|_| variant.is_multiple_of(3));
        option = last.into_iter().fold(option, WriteOption::with_last_log_id);
    }
    let (responder, result) = ProgressResponder::complete_only();
    match variant % 5 {
        0 => return Change::reply(raft.client_write(change).await?.data),
        1 => {
            let mut results = raft.client_write_many([change], option).await?;
            return Change::reply(results.next().await.ok_or("the write has no result")???.response);
        }
        2 => raft.write(change).with_option(option).responder(responder).await?,
        3 => raft.write_many([(change, Some(responder))]).with_option(option).await?,
        _ => {
            last = None;
            raft.client_write_ff(change, Some(responder)).await?;
        }
    }
    match result.await? {
        Ok(response) => {
            let follows = last.is_none_or(|last| response.log_id.index == last.index + 1);
            always("a conditional write follows the expected entry", follows);
            Change::reply(response.data)
        }
        Err(ClientWriteError::ForwardToLeader(_) | ClientWriteError::PreconditionFailed(_)) => {
            Err(Error::not_applied("it was refused"))
        }
        Err(error) => Err(error.into()),
    }
}
