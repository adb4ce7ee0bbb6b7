//! Epoch fencing: how a member handles a request, given the newest epoch that it has stored.
//!
//! ```text
//!   older epoch    rejected, with the newer configuration: the coordinator retries in that epoch
//!   same epoch     served, if this member has the required role
//!   newer epoch    the epoch is persisted first, so that older requests are rejected even after a restart
//! ```

use super::{Configuration, Disk};

/// The type of a request to a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Request {
    /// Reads a row for a client.
    Read,
    /// Reports its version of a row, to confirm a read's result.
    Confirm,
    /// Stores a row, for a write or a read repair.
    Write,
    /// Streams its rows to a receiver.
    Fill,
}

/// The member's decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Admission {
    /// Serve the request.
    Serve,
    /// Persist the request's epoch, then serve it.
    StoreFirst,
    /// Reject it, and return the newer configuration.
    Outdated,
    /// Reject it: the disk is not a member, or does not serve reads yet.
    NotServing,
}

/// Decides how `disk`, whose stored epoch is `stored`, handles a request made under `configuration`.
pub fn admit(configuration: &Configuration, disk: Disk, stored: u64, request: Request) -> Admission {
    if stored > configuration.epoch() {
        return Admission::Outdated;
    }
    let is_for_it = match request {
        Request::Read | Request::Fill => configuration.serves(disk),
        Request::Confirm | Request::Write => configuration.has(disk),
    };
    match is_for_it {
        false => Admission::NotServing,
        true if stored < configuration.epoch() => Admission::StoreFirst,
        true => Admission::Serve,
    }
}

#[cfg(test)]
mod tests {
    use stormglass_world::NodeId;

    use super::*;

    #[test]
    fn a_filling_member_takes_writes_and_answers_no_reads() {
        let [a, b, c, d] = [1, 2, 3, 4].map(|number| Disk { node: NodeId(number), number: 9 });
        let changing = Configuration::founded(1, vec![a, b, c]).unwrap().change_to(vec![b, c, d]).unwrap();
        assert_eq!(admit(&changing, d, 2, Request::Write), Admission::Serve);
        assert_eq!(admit(&changing, d, 0, Request::Write), Admission::StoreFirst);
        assert_eq!(admit(&changing, d, 2, Request::Read), Admission::NotServing);
        assert_eq!(admit(&changing, a, 2, Request::Fill), Admission::Serve);
        assert_eq!(admit(&changing, a, 3, Request::Write), Admission::Outdated);
        let other_disk = Disk { number: 10, ..a };
        assert_eq!(admit(&changing, other_disk, 0, Request::Read), Admission::NotServing);
    }
}
