//! The preconditions of commands that depend on what only the leader knows, such as which members are up.
//! They are checked before a command is proposed. Those on the metadata itself are checked when it is applied.

use std::collections::BTreeSet;

use stormglass_metadata::{Command, Refused};
use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_world::NodeId;

use super::addresses::Addresses;
use super::affiliation::Affiliation;
use super::contacts::Contacts;
use super::local::Local;

pub(super) fn check(
    command: &Command,
    local: &Local,
    contacts: &Contacts,
    addresses: &Addresses,
    affiliation: &Affiliation,
) -> Result<(), Error> {
    let refused = |code, message: String| Err(Error::not_applied(code, message));
    if let Some(feature) = command.feature().filter(|feature| !local.metadata.supports(*feature)) {
        return refused(ErrorCode::UpgradeRequired, feature.needs_upgrade());
    }
    // Below the cluster version in which every member checks it.
    local.metadata.check_unprotected(command).map_err(|refused| refused.error())?;
    let is_up = |node| !contacts.is_silent(local, node);
    let membership = &local.machine.status().membership;
    match command {
        Command::AddNode { .. } | Command::AddNodeInZone { .. }
            if let Some(reason) = affiliation.forbids_growth(local.node, local.identity.cluster) =>
        {
            refused(ErrorCode::InvalidState, reason)
        }
        Command::RemoveNode { node } if is_up(*node) && is_handing_over(local, *node) => {
            refused(ErrorCode::Conflict, format!("{node} is still handing over its rows; retry shortly"))
        }
        Command::AcceptLoss { node } if is_up(*node) && local.metadata.filling(*node).is_err() => {
            refused(ErrorCode::InvalidState, format!("no loss to accept: {node} is up and is not being rebuilt"))
        }
        Command::AddReplacement { of, .. } if is_up(*of) => refused(
            ErrorCode::Conflict,
            format!("{of} still responds at that address; stop it, and retry in a few seconds"),
        ),
        Command::RemoveNode { node } if membership.is_voter(*node) => {
            let remaining: BTreeSet<NodeId> = membership.voters.iter().copied().filter(|voter| voter != node).collect();
            let up = remaining.iter().filter(|voter| is_up(**voter)).count();
            let left = remaining.len();
            if up > left / 2 {
                return Ok(());
            }
            refused(
                if left == 0 { ErrorCode::InvalidState } else { ErrorCode::Unavailable },
                format!("removing {node} would lose the metadata quorum: {up} of the {left} remaining voters are up"),
            )
        }
        Command::MoveNode { node, address, .. } => {
            let runs_there = |other| !addresses.has_moved(local, other) && is_up(other);
            let mut others = local.members.iter().filter(|(other, _)| *other != node);
            match others.find(|(other, member)| member.address == *address && runs_there(**other)) {
                Some((other, _)) => Err(Refused::AddressTaken(*other, address.clone()).error()),
                None => Ok(()),
            }
        }
        // The new disk would serve without a rebuild.
        Command::KnowDisk { instead_of: 1.., .. } => {
            refused(ErrorCode::InvalidRequest, "use `replace_disk` for a node that has a disk".to_string())
        }
        Command::ReplaceDisk { node, instead_of, .. } if *instead_of != 0 && membership.nodes().contains(node) => {
            refused(
                ErrorCode::Conflict,
                format!("the old disk of {node} is still a member of the metadata group; retry shortly"),
            )
        }
        _ => Ok(()),
    }
}

fn is_handing_over(local: &Local, node: NodeId) -> bool {
    let is_pending = local.metadata.handover().is_some_and(|handover| handover.sources().contains_key(&node));
    is_pending && local.metadata.held(node) == Ok(0)
}
