//! Serves a request that names large values by their digests (`versioning/digests.rs`).
//! The replica itself sees only whole rows.

use stormglass_model::versioning::digests::{KnownValues, elide};
use stormglass_world::probe;

use super::{Replica, serve_replica};
use crate::message::{Claim, Digests, Header, ReplicaReply, ReplicaRequest};
use crate::metrics::Metrics;
use crate::outcome::{Error, ErrorCode};

pub(crate) async fn serve_with_digests(
    replica: &Replica,
    mut request: ReplicaRequest,
    header: &Header,
    digests: &Digests,
) -> ReplicaReply {
    if !digests.elisions.is_empty() && restore(replica, &mut request, header.request, digests).await.is_none() {
        probe("digests: an acceptor lacks a value");
        let refused = Some(Error::not_applied(ErrorCode::Unavailable, "it lacks the previous value"));
        let wall_micros = replica.guarded_time().micros;
        return ReplicaReply { refused, lacks_value: true, wall_micros, ..ReplicaReply::default() };
    }
    let mut reply = serve_replica(replica, request, header.reply_bytes_max as usize).await;
    let (elisions, saved) = elide(reply.rows_mut(), &digests.known, header.request);
    if saved > 0 {
        probe("digests: a reply leaves out a value");
        Metrics::add(&replica.metrics.elided_bytes, saved as u64);
    }
    ReplicaReply { elisions, ..reply }
}

/// Removes the row from the reply to a claim, if the proposer has it.
pub(super) fn omit_known_row(replica: &Replica, claim: &Claim, reply: &mut ReplicaReply) {
    if let Some(row) = reply.row.take_if(|row| Some(claim.digest(row)) == claim.known_row) {
        probe("digests: a reply leaves out the proposer's row");
        Metrics::add(&replica.metrics.elided_bytes, row.len() as u64);
        reply.has_known_row = true;
    }
}

/// Completes a proposed row with the values of the stored one.
async fn restore(replica: &Replica, request: &mut ReplicaRequest, seed: u64, digests: &Digests) -> Option<()> {
    let ReplicaRequest::Vote(vote) = request else { return None };
    let held = replica.own_state(&vote.key).await.ok()?.row?;
    KnownValues::of([&held.stored], seed).restore(&mut vote.row, &digests.elisions)
}
