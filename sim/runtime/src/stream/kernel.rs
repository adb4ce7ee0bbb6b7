//! The kernel's part of one end of a stream: it sends segments, repeats them, probes the peer, and closes.
//!
//! It runs on no machine, because it outlives a paused or killed process. A power loss silences it.

use std::io::ErrorKind;
use std::sync::Arc;

use bytes::Bytes;
use stormglass_world::Peer;

use super::pipe::{BUFFER_BYTES, Pipe};
use crate::events::Wait;
use crate::state::Identity;

const RETRANSMIT_MICROS: u64 = 200_000;
const RETRANSMIT_MICROS_MAX: u64 = 1_600_000;
const TIMEOUT_MICROS: u64 = 15_000_000;

async fn sleep(sender: &Identity, micros: u64) {
    let until = sender.shared.lock().now_micros().saturating_add(micros);
    Wait::until(&sender.shared, None, until).await;
}

/// Waits until a segment has reached a machine that has power, and returns its latency.
/// `ConnectionAborted` means that it was lost with its sender.
pub(super) async fn deliver(sender: &Identity, to: Peer, segment: &Bytes) -> Result<u64, ErrorKind> {
    let blocked_micros = {
        let state = sender.shared.lock();
        state.seat(sender.seat).positional.busy_until_micros.saturating_sub(state.now_micros())
    };
    sleep(sender, blocked_micros).await;
    let mut waited = 0;
    let mut pause = RETRANSMIT_MICROS;
    while waited < TIMEOUT_MICROS {
        let latency_micros = {
            let mut state = sender.shared.lock();
            let process = &state.processes[sender.process.0 as usize];
            if process.has_lost_power || !(process.alive || segment.is_empty()) {
                return Err(ErrorKind::ConnectionAborted);
            }
            state.transmit(sender, to, segment)
        };
        if let Some(latency_micros) = latency_micros {
            sleep(sender, latency_micros).await;
            let state = sender.shared.lock();
            if !state.peers.get(&to).is_some_and(|seat| state.seat(*seat).is_off) {
                return Ok(latency_micros);
            }
        }
        sleep(sender, pause).await;
        waited += pause;
        pause = RETRANSMIT_MICROS_MAX.min(2 * pause);
    }
    Err(ErrorKind::TimedOut)
}

pub(super) struct Kernel {
    pub(super) own: Arc<Identity>,
    pub(super) peer: Peer,
    pub(super) incoming: Arc<Pipe>,
    pub(super) outgoing: Arc<Pipe>,
}

/// Tells the end that reads `incoming` and writes `outgoing` that its connection has failed.
fn fail(incoming: &Pipe, outgoing: &Pipe, kind: ErrorKind) {
    incoming.change(|pipe| _ = pipe.failure.get_or_insert(kind));
    outgoing.change(|pipe| pipe.is_broken = true);
    outgoing.has_work.notify_one();
}

impl Kernel {
    pub(super) async fn run(self) {
        match self.send_until_closed().await {
            Ok(()) => {}
            Err(ErrorKind::ConnectionAborted) => {
                if deliver(&self.own, self.peer, &Bytes::new()).await.is_ok() {
                    fail(&self.outgoing, &self.incoming, ErrorKind::ConnectionReset);
                }
            }
            Err(kind) => fail(&self.incoming, &self.outgoing, kind),
        }
        self.outgoing.change(|pipe| pipe.is_silent = true);
    }

    /// Fails with `ConnectionAborted` if the peer is to get a reset.
    async fn send_until_closed(&self) -> Result<(), ErrorKind> {
        while !self.outgoing.lock().is_broken {
            let is_closed = self.incoming.lock().is_closed;
            let resets = is_closed && self.closes_with_reset();
            let segment = self.outgoing.lock().unsent.split().freeze();
            let is_last = {
                let pipe = self.outgoing.lock();
                pipe.is_shut_down && !pipe.has_ended && !resets
            };
            if !segment.is_empty() || is_last {
                self.send(&segment, is_last).await?;
            } else if resets {
                return Err(ErrorKind::ConnectionAborted);
            } else if is_closed {
                break;
            } else {
                self.wait_or_probe().await?;
            }
        }
        Ok(())
    }

    /// A killed process closes its sockets in an orderly way, unless they have `SO_LINGER` of zero. The seed decides that.
    fn closes_with_reset(&self) -> bool {
        let is_killed = !self.own.shared.lock().is_alive(self.own.process);
        self.incoming.lock().is_closed_early || (is_killed && self.own.rng.fork("reset").chance(1, 2))
    }

    async fn wait_or_probe(&self) -> Result<(), ErrorKind> {
        let period_micros = {
            let pipe = self.outgoing.lock();
            if pipe.buffered == BUFFER_BYTES { Some(RETRANSMIT_MICROS_MAX) } else { pipe.keepalive_micros }
        };
        tokio::select! {
            biased;
            () = self.outgoing.has_work.notified() => Ok(()),
            () = sleep(&self.own, period_micros.unwrap_or(0)), if period_micros.is_some() => self.send(&Bytes::new(), false).await,
        }
    }

    async fn send(&self, segment: &Bytes, is_last: bool) -> Result<(), ErrorKind> {
        let latency_micros = deliver(&self.own, self.peer, segment).await?;
        let is_refused = {
            let pipe = self.outgoing.lock();
            pipe.is_closed || pipe.read_error().is_some()
        };
        if is_refused {
            sleep(&self.own, latency_micros).await;
            return Err(ErrorKind::ConnectionReset);
        }
        self.outgoing.change(|pipe| {
            pipe.readable.extend_from_slice(segment);
            pipe.has_ended |= is_last;
        });
        Ok(())
    }
}
