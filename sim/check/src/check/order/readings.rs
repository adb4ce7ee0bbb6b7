//! Tests whether a verdict depends on how reads of `nil` and failed compare-and-sets are interpreted.
//!
//! ```text
//!   write 3, read nil     nil is unknown, as in Knossos:  linearizable       nil is absence:       not linearizable
//!   cas 3 to 4 failed     it only had no effect:          linearizable       the value was not 3:  possibly not
//! ```

use std::sync::atomic::AtomicBool;

use super::{Bounds, ByKey, Decision, decide_all};
use crate::journal::{Call, Ending, Function, Journal, ModelName, Value};

/// An interpretation of the history that would change the verdict.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OtherReading {
    /// A read of nil means that the key was absent.
    NilIsAbsence,
    /// A read of nil carries no information.
    NilIsUnknown,
    /// A failed cas means that the register held a different value.
    FailedCasDiffered,
}

/// The interpretations that would reverse the verdict `holds`, as far as a small search budget can determine.
pub fn other_readings(journal: &mut Journal, holds: bool, bounds: &Bounds, stop: &AtomicBool) -> Vec<OtherReading> {
    if !matches!(journal.model, ModelName::Register | ModelName::CasRegister) || journal.spans_keys {
        return Vec::new();
    }
    let mut readings = Vec::new();
    // Try the stricter interpretation on a passing history, and the more lenient one on a failing history.
    if journal.nil_is_unknown == holds {
        let is_other = match holds && !journal.becomes_nil {
            true => Some(nil_comes_late(journal)),
            false if !journal.calls.iter().any(is_nil) => None,
            false => {
                journal.nil_is_unknown = !holds;
                let now = holds_now(journal, bounds, stop);
                journal.nil_is_unknown = holds;
                now.map(|now| now != holds)
            }
        };
        if is_other == Some(true) {
            readings.push(if holds { OtherReading::NilIsAbsence } else { OtherReading::NilIsUnknown });
        }
    }
    let has_failed_cas =
        || journal.calls.iter().any(|call| (call.function, call.ending) == (Function::Cas, Ending::Fail));
    if holds && journal.model == ModelName::CasRegister && !journal.failed_cas_differed && has_failed_cas() {
        journal.failed_cas_differed = true;
        if holds_now(journal, bounds, stop) == Some(false) {
            readings.push(OtherReading::FailedCasDiffered);
        }
        journal.failed_cas_differed = false;
    }
    readings
}

fn is_nil(call: &Call) -> bool {
    call.function == Function::Read && call.ending == Ending::Ok && call.second == Value::NIL
}

/// For registers that never return to nil: whether one held a value before a read of nil began. If none did, all reads of nil
/// can be linearized first.
fn nil_comes_late(journal: &Journal) -> bool {
    let begins_with_nil = journal.initial.value() == Value::NIL;
    // By key: the time by which it certainly held a value, and the last invocation of a read of nil.
    let mut known = vec![(if begins_with_nil { u32::MAX } else { 0 }, None); journal.keys.len()];
    for call in journal.calls.iter().filter(|call| call.ending == Ending::Ok) {
        let (there, read) = &mut known[call.key as usize];
        match is_nil(call) {
            true => *read = (*read).max(Some(call.invoked)),
            false => *there = (*there).min(call.completed),
        }
    }
    known.into_iter().any(|(there, read)| read.is_some_and(|read| read >= there))
}

fn holds_now(journal: &Journal, bounds: &Bounds, stop: &AtomicBool) -> Option<bool> {
    const BYTES_MAX: u64 = 64 << 20;
    let bounds = Bounds { memory_bytes: bounds.memory_bytes.min(BYTES_MAX), ..*bounds };
    let unheld = decide_all(journal, &ByKey::of(journal), &bounds, stop);
    let fails = unheld.iter().any(|(_, decision)| matches!(decision, Decision::Fails(_)));
    if fails { Some(false) } else { unheld.is_empty().then_some(true) }
}
