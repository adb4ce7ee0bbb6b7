//! Names the calls of a run, and recognises their retries: by the SDK's invocation id, or without one by an equal body.
//!
//! No retry gets an error, so two attempts are enough however calls overlap. The next call for the same keys gets none either,
//! because it may be the application's own retry.

use std::collections::{BTreeMap, VecDeque};

use crate::faults::{CallName, FaultKind};
use crate::request::Request;

/// Failed calls whose retry is still recognised.
const FAILED_MAX: usize = 256;

/// AWS's SDKs stop retrying when a few dozen retries are outstanding.
const OUTSTANDING_MAX: usize = 16;

/// A call that was not retried within this many calls is no longer outstanding.
const OUTSTANDING_CALLS: u64 = 2_000;

/// One call of an SDK, with all its attempts.
#[derive(Debug, Clone)]
pub(crate) struct Call {
    pub(crate) id: u64,
    pub(crate) by_arrival: CallName,
    pub(crate) by_key: CallName,
    pub(crate) by_site: Option<CallName>,
    /// Whether this attempt must get no error.
    pub(crate) is_spared: bool,
}

impl Call {
    pub(crate) fn names(&self) -> impl Iterator<Item = &CallName> {
        [&self.by_arrival, &self.by_key].into_iter().chain(&self.by_site)
    }
}

struct Failed {
    request: Request,
    call: Call,
    kind: FaultKind,
    has_spared_another: bool,
}

#[derive(Default)]
pub(crate) struct Calls {
    counts: BTreeMap<(String, Option<String>), u64>,
    failed: VecDeque<Failed>,
    total: u64,
}

impl Calls {
    pub(crate) fn identify(&mut self, request: &Request, key_digest: u32) -> Call {
        let retried = self.failed.iter().position(|failed| is_retry(request, &failed.request));
        if let Some(failed) = retried.and_then(|place| self.failed.remove(place)) {
            return Call { is_spared: true, ..failed.call };
        }
        self.total += 1;
        let plain = |file: &str| file.replace(|letter: char| letter == ',' || letter.is_whitespace(), "_");
        let site = request.caller.site.as_ref().map(|site| format!("{}:{}", plain(&site.file), site.line));
        let mut call = Call {
            id: self.total,
            by_arrival: self.count(request, None),
            by_key: self.count(request, Some(format!("key-{key_digest:08x}"))),
            by_site: site.map(|site| self.count(request, Some(site))),
            is_spared: false,
        };
        for failed in &mut self.failed {
            if failed.request.operation == request.operation && failed.call.by_key.scope == call.by_key.scope {
                call.is_spared |= !std::mem::replace(&mut failed.has_spared_another, true);
            }
        }
        call
    }

    /// Fixtures are not counted, because shared ones run only once.
    fn count(&mut self, request: &Request, scope: Option<String>) -> CallName {
        let count = self.counts.entry((request.operation.clone(), scope.clone())).or_default();
        *count += u64::from(request.is_exposed());
        CallName { operation: request.operation.clone(), scope, number: *count }
    }

    pub(crate) fn expect_retry(&mut self, request: &Request, call: &Call, kind: FaultKind) {
        if self.failed.len() == FAILED_MAX {
            self.failed.pop_front();
        }
        self.failed.push_back(Failed { request: request.clone(), call: call.clone(), kind, has_spared_another: false });
    }

    /// Whether another error could exhaust an SDK's retry quota.
    pub(crate) fn is_saturated(&self) -> bool {
        let is_outstanding = |failed: &&Failed| {
            let is_retried_by_sdk = failed.request.invocation.is_some() && !failed.kind.is_cancellation();
            is_retried_by_sdk && failed.call.id + OUTSTANDING_CALLS > self.total
        };
        self.failed.iter().filter(is_outstanding).count() >= OUTSTANDING_MAX
    }
}

fn is_retry(request: &Request, failed: &Request) -> bool {
    let is_equal = || request.body == failed.body && request.caller.site == failed.caller.site;
    request.target == failed.target
        && request.invocation == failed.invocation
        && (request.invocation.is_some() || is_equal())
}
