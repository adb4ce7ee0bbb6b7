//! Expands a queue drain into one dequeue per returned element.
//!
//! ```text
//!   drain ├──────────────────┤ [4 5]        no concurrent events: 4 was dequeued, then 5
//!                  dequeue ├──┤ 6           concurrent events: 4 and 5 were dequeued at any time during the drain
//! ```

use std::collections::BTreeMap;

use super::join::{IDLE, Joiner};
use super::order::place;
use super::{Call, Ending, Function, ModelName, Times, Value};
use crate::events::{Event, Fault};

/// Marks a process whose in-flight operation is a drain, which has no `Call`.
const DRAINING: u32 = IDLE - 1;

/// A drain that has begun.
#[derive(Debug)]
struct Drain {
    key: u32,
    line: u32,
    invoked: u32,
    time: Option<u64>,
}

/// The drains of a history.
#[derive(Debug, Default)]
pub(super) struct Drains {
    /// By process.
    begun: BTreeMap<u32, Drain>,
    /// Start and end of the dequeues of completed drains, as fractional event positions.
    moments: BTreeMap<usize, (u64, u64)>,
}

impl Drains {
    pub(super) fn is_draining(&self, process: u32) -> bool {
        !self.begun.is_empty() && self.begun.contains_key(&process)
    }

    pub(super) fn line(&self, process: u32) -> u32 {
        self.begun.get(&process).map_or(0, |drain| drain.line)
    }

    /// The line of a drain that did not end.
    pub(super) fn unfinished(&self) -> Option<u32> {
        self.begun.values().map(|drain| drain.line).min()
    }

    /// Renumbers event positions to fit the dequeues between the other calls.
    pub(super) fn place(&self, calls: &mut [Call]) {
        if self.moments.is_empty() {
            return;
        }
        let moment = |place: u32| u64::from(place) << 32;
        place(calls, |number, call| {
            self.moments.get(&number).copied().unwrap_or((moment(call.invoked), moment(call.completed)))
        });
    }
}

impl Joiner {
    pub(super) fn is_drain(&self, text: &[u8], event: &Event) -> bool {
        let name = event.name.text(text);
        self.journal.model == ModelName::Queue && name.strip_prefix(b":").unwrap_or(name) == b"drain"
    }

    pub(super) fn begin_drain(&mut self, text: &[u8], event: &Event, process: u32, line: u32) -> Result<(), Fault> {
        let key = self.key_and_payload(text, event)?.0;
        let drain = Drain { key: self.key_number(key)?, line, invoked: self.position, time: event.time };
        self.in_flight[process as usize] = DRAINING;
        self.drains.begun.insert(process, drain);
        Ok(())
    }

    pub(super) fn end_drain(
        &mut self,
        text: &[u8],
        event: &Event,
        process: u32,
        line: u32,
        ending: Ending,
    ) -> Result<(), Fault> {
        self.in_flight[process as usize] = IDLE;
        let Some(drain) = self.drains.begun.remove(&process) else { return Ok(()) };
        let payload = match ending {
            Ending::Ok => self.key_and_payload(text, event)?.1,
            Ending::Fail => return Ok(()),
            Ending::Unknown => return Err(Fault::UnknownDrain),
        };
        let is_alone = self.position == drain.invoked + 1;
        let (invoked, completed) = (u64::from(drain.invoked) << 32, u64::from(self.position) << 32);
        for (place, item) in
            (0_u64..).zip(self.journal.values.items(text, payload, "the elements that were drained")?)
        {
            let second = self.journal.values.of(text, &item)?;
            let moments = if is_alone { (invoked + 2 * place, invoked + 2 * place + 1) } else { (invoked, completed) };
            self.drains.moments.insert(self.journal.calls.len(), moments);
            self.journal.calls.push(Call {
                key: drain.key,
                process,
                function: Function::Dequeue,
                ending,
                argument: Value::NIL,
                second,
                invoked: drain.invoked,
                completed: self.position,
                line,
                completed_line: line,
            });
            self.journal.times.push(Times { invoked: drain.time.unwrap_or(0), completed: event.time.unwrap_or(0) });
        }
        self.order.completed(process, drain.time, drain.line, event.time);
        Ok(())
    }
}
