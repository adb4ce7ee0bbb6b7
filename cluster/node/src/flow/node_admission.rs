//! Admission control and graceful shutdown. A request is rejected before any work starts, so it is certainly not applied.
//!
//! ```text
//!   stop ─▶ new requests: rejected ─▶ requests in progress: finish or time out ─▶ close
//! ```

use std::sync::atomic::{AtomicBool, Ordering};

use stormglass_world::Buggify;

use super::{Slot, Slots};
use crate::metrics::Metrics;
use crate::outcome::{Cause, Error, ErrorCode};

/// Maximum concurrent requests from other coordinators.
const REPLICA_REQUESTS_MAX: usize = 16_384;

/// What the task of a client request counts for, besides its values.
const TASK_BYTES: usize = 4 << 10;

/// Replaces both limits when buggify injects overload.
const FEW_REQUESTS: usize = 6;

/// Which limits apply to a client request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Class {
    /// Always admitted, so that an overloaded or stopping node can be diagnosed.
    Status,
    /// Starts or polls background work that has its own limit. Rejected only during shutdown.
    Control,
    /// Needs a slot.
    Limited,
}

/// The requests in progress on a node.
#[derive(Debug)]
pub(crate) struct Admission {
    clients: Slots,
    replicas: Slots,
    is_stopping: AtomicBool,
    /// Set in a process that has few slots until buggify stops.
    buggify: Option<Buggify>,
}

impl Admission {
    pub(crate) fn new(clients: Slots, buggify: &Buggify) -> Self {
        Self {
            clients,
            replicas: Slots::new(REPLICA_REQUESTS_MAX),
            is_stopping: false.into(),
            buggify: buggify.fires_one_in(2, "a node has room for few requests").then(|| buggify.clone()),
        }
    }

    fn take(&self, slots: &Slots, bytes: usize) -> Option<Slot> {
        let has_few = self.buggify.as_ref().is_some_and(|buggify| !buggify.is_stopped());
        slots.take_with(bytes).filter(|_| !has_few || slots.taken() <= FEW_REQUESTS)
    }

    /// Rejects all further requests except those for the status.
    pub(crate) fn stop(&self) {
        self.is_stopping.store(true, Ordering::Release);
    }

    pub(crate) fn in_progress(&self) -> usize {
        self.clients.taken() + self.replicas.taken()
    }

    /// Admits a client request. Any slot must be held until the reply is sent.
    pub(crate) fn admit(&self, class: Class, bytes: usize, metrics: &Metrics) -> Result<Option<Slot>, Error> {
        if class != Class::Status {
            self.check_running()?;
        }
        if class != Class::Limited {
            return Ok(None);
        }
        let slot = self.client_slot(bytes);
        Metrics::add(if slot.is_ok() { &metrics.client_requests } else { &metrics.client_overloaded }, 1);
        slot.map(Some)
    }

    /// Admits a request from another coordinator. `is_forced_out` simulates overload.
    pub(crate) fn admit_replica(&self, is_forced_out: bool, metrics: &Metrics) -> Result<Slot, Error> {
        self.check_running()?;
        self.take(&self.replicas, 0).filter(|_| !is_forced_out).ok_or_else(|| {
            Metrics::add(&metrics.replica_overloaded, 1);
            let reason = format!("the replica is overloaded ({} requests in progress)", self.replicas.taken());
            Error::not_applied(ErrorCode::Overloaded, reason).with_cause(Cause::Backlog)
        })
    }

    pub(crate) fn check_running(&self) -> Result<(), Error> {
        match self.is_stopping.load(Ordering::Acquire) {
            true => Err(Error::not_applied(ErrorCode::Unavailable, "this node is stopping; use another node")),
            false => Ok(()),
        }
    }

    pub(crate) fn client_slot(&self, bytes: usize) -> Result<Slot, Error> {
        self.take(&self.clients, TASK_BYTES + bytes).ok_or_else(|| {
            let reason =
                format!("the node is overloaded ({} requests in progress); try again later", self.clients.taken());
            Error::not_applied(ErrorCode::Overloaded, reason).with_cause(Cause::Backlog)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn status_requests_are_admitted_during_overload_and_shutdown() {
        let admission = Admission::new(Slots::new(2), Buggify::off());
        let metrics = Metrics::default();
        let code = |class| admission.admit(class, 0, &metrics).err().map(|failure| failure.code);
        let slots: Vec<_> = (0..2).map(|_| admission.admit(Class::Limited, 0, &metrics).unwrap()).collect();
        let classes = [Class::Status, Class::Control, Class::Limited];
        assert_eq!(classes.map(code), [None, None, Some(ErrorCode::Overloaded)]);
        drop(slots);
        admission.stop();
        assert_eq!(classes.map(code), [None, Some(ErrorCode::Unavailable), Some(ErrorCode::Unavailable)]);
    }
}
