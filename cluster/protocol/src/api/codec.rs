//! Puts requests and replies on the wire.
//! A request travels as its tag and its payload. The caller knows which type of reply to expect.

use stormglass_model::outcome::{Error, Reported};

use super::requests::{Kind, Reply, Request};
use crate::message::{Call, Return};
use crate::wire::Report;

impl Request {
    /// Its form in a frame.
    pub fn encode(self, timeout_micros: u64) -> Call {
        let (tag, payload) = self.into_payload();
        Call { tag, timeout_micros, payload }
    }

    /// Returns the request and the timeout that it asks for, in microseconds.
    pub fn decode(call: Call) -> Result<(Self, u64), Error> {
        Ok((Self::from_payload(call.tag, call.payload)?, call.timeout_micros))
    }
}

impl Reply {
    /// Its form in a frame.
    pub fn encode(reply: Reported<Self>) -> Return {
        let report = reply.report.as_ref().map(Report::of);
        Return::new(reply.result.map(Self::into_payload), report)
    }

    /// Decodes the reply to a request of this kind.
    pub fn decode(kind: Kind, mut returned: Return) -> Reported<Self> {
        let report = returned.report.take().as_ref().and_then(Report::to_report);
        Reported::new(returned.into_result().and_then(|payload| Self::from_payload(kind, payload)), report)
    }
}

#[cfg(test)]
mod round_trip_tests;
