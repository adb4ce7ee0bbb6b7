//! Sends a request to another member, and waits for its response.
//!
//! A client's request is sent a second time if the leader is silent for much longer than usual, so that a lost message costs a fraction
//! of the timeout. Both copies have the same sequence number, and the first response that is not a refusal counts.

use std::pin::pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use stormglass_metadata::{Request, Response};
use stormglass_protocol::message::{Header, Message};
use stormglass_protocol::wire::MetadataAsk;
use stormglass_world::{Clock, ClusterWorld, Delivery, Lane, Network, NodeId, Peer, World, probe};

use super::Group;
use super::forwarded::{decode_response, encode_request};

/// Minimum timeout of a forwarded request. Each attempt waits for this or a third of the total timeout, whichever is longer.
pub(super) const PATIENCE: Duration = Duration::from_millis(500);

/// The shortest wait before a request is hedged.
const HEDGE_DELAY_MIN: Duration = Duration::from_millis(100);

/// A larger request may only be slow to send, and is not hedged.
const HEDGED_BYTES_MAX: usize = 16 << 10;

/// Each sample lowers the peak by one part in this many.
const DECAY: u64 = 16;

/// How the leader recognizes the copies of a request.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Numbering {
    pub(super) client: u64,
    pub(super) sequence: u64,
    /// The applied index at which this node received the request.
    pub(super) since: u64,
}

/// A decaying peak of the leader's response time. A slow leader must not get every request twice.
#[derive(Debug, Default)]
pub(super) struct LeaderLatency {
    peak_micros: AtomicU64,
}

impl LeaderLatency {
    fn note(&self, took: Duration) {
        // A sample that is lost to a concurrent one does no harm.
        let peak = self.peak_micros.load(Ordering::Relaxed);
        self.peak_micros.store((peak - peak / DECAY).max(took.as_micros() as u64), Ordering::Relaxed);
    }

    fn hedge_delay(&self) -> Duration {
        (2 * Duration::from_micros(self.peak_micros.load(Ordering::Relaxed))).max(HEDGE_DELAY_MIN)
    }
}

fn silence_of(member: NodeId) -> Response {
    Response::Unknown(format!("{member} did not respond"))
}

/// The first response of two copies. The refusal of one does not say what the other did, so the other's response then counts.
async fn response_of_either(first: impl Future<Output = Response>, second: impl Future<Output = Response>) -> Response {
    let is_refusal = |response: &Response| matches!(response, Response::NotStarted(_) | Response::NotLeader { .. });
    let (mut first, mut second) = (pin!(first), pin!(second));
    tokio::select! {
        biased;
        response = &mut first => if is_refusal(&response) { second.await } else { response },
        response = &mut second => if is_refusal(&response) { first.await } else { response },
    }
}

impl Group {
    /// Sends the request once.
    pub(super) async fn forward(
        &self,
        member: NodeId,
        request: &Request,
        numbering: Numbering,
        patience: Duration,
    ) -> Response {
        let responding = self.exchange(member, encode_request(request.clone()), numbering);
        self.within(patience, responding).await.unwrap_or_else(|| silence_of(member))
    }

    /// Sends the request once or twice.
    pub(super) async fn forward_hedged(
        &self,
        leader: NodeId,
        request: &Request,
        numbering: Numbering,
        patience: Duration,
    ) -> Response {
        let clock = self.shared.world.clock();
        let latency = &self.shared.leader_latency;
        let is_repeatable = matches!(request, Request::Change(_) | Request::Read { .. });
        let request = encode_request(request.clone());
        let may_hedge = is_repeatable && request.len() <= HEDGED_BYTES_MAX;
        let timed_exchange = async || {
            let sent = clock.now();
            let response = self.exchange(leader, request.clone(), numbering).await;
            latency.note(clock.now().saturating_since(sent));
            response
        };
        let responding = async {
            let mut first = pin!(timed_exchange());
            tokio::select! {
                biased;
                response = &mut first => return response,
                () = clock.sleep_until(clock.now() + latency.hedge_delay()), if may_hedge => {}
            }
            probe("metadata: a forwarded request is hedged");
            response_of_either(first, timed_exchange()).await
        };
        self.within(patience, responding).await.unwrap_or_else(|| {
            // A leader that is always too slow yields no other sample.
            latency.note(PATIENCE / 2);
            silence_of(leader)
        })
    }

    async fn within(&self, patience: Duration, responding: impl Future<Output = Response>) -> Option<Response> {
        let clock = self.shared.world.clock();
        tokio::select! {
            biased;
            response = responding => Some(response),
            () = clock.sleep_until(clock.now() + patience.max(PATIENCE)) => None,
        }
    }

    /// Never ends if a message is lost.
    async fn exchange(&self, member: NodeId, request: Bytes, numbering: Numbering) -> Response {
        let Numbering { client, sequence, since } = numbering;
        let mut exchange = self.shared.exchanges.open();
        let ask = MetadataAsk { request, client, sequence, since };
        let header = Header::new(exchange.number(), (self.placement().cluster(), 0))
            .with_sender(self.shared.lineage.sender_state());
        self.shared.world.network().send_with(
            Peer::Node(member),
            Message::MetadataRequest(ask).encode(header),
            Delivery::new(Lane::Control),
        );
        let (_, reply) = exchange.reply().await;
        let unreadable = |error| Response::Unknown(format!("malformed response from {member}: {error}"));
        decode_response(&reply.reply).unwrap_or_else(unreadable)
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::future::{pending, ready};
    use std::task::{Context, Poll, Waker};

    use stormglass_metadata::Answer;
    use stormglass_model::outcome::ErrorCode;

    use super::*;

    #[test]
    fn the_hedge_delay_rises_at_once_and_falls_gradually() {
        let latency = LeaderLatency::default();
        let after = |count, millis| {
            (0..count).for_each(|_| latency.note(Duration::from_millis(millis)));
            latency.hedge_delay().as_millis()
        };
        assert_eq!([after(0, 0), after(1, 160), after(1, 1), after(50, 1)], [100, 320, 300, 100]);
    }

    #[test]
    fn a_request_is_refused_only_if_both_copies_are() {
        let shed = || ready(Response::not_started(ErrorCode::Overloaded, "overloaded"));
        let done = || ready(Response::Done(Answer::Changed { index: 7 }));
        assert_matches!(poll_once(response_of_either(shed(), shed())), Poll::Ready(Response::NotStarted(_)));
        assert_matches!(poll_once(response_of_either(shed(), done())), Poll::Ready(Response::Done(_)));
        assert_matches!(poll_once(response_of_either(pending(), done())), Poll::Ready(Response::Done(_)));
        assert!(poll_once(response_of_either(shed(), pending())).is_pending());
        assert!(poll_once(response_of_either(pending(), shed())).is_pending());
    }

    fn poll_once(responding: impl Future<Output = Response>) -> Poll<Response> {
        pin!(responding).poll(&mut Context::from_waker(Waker::noop()))
    }
}
