title: the id of a timed-out request is reused
origin: a risk in this design (numbers match replies to requests, and tell copies from new requests)
mechanism: >-
  A client increments its request id on response instead of on send, so the request after a timeout has the same id. The
  node drops it as a duplicate, and the client accepts the late first response: an unexecuted write is acknowledged, or
  a read returns another key's value. If no response is outstanding, that node ignores the client from then on.
check: an acknowledged write is there; a client gets through once the faults are over
campaign: storm fuzz
edits:
  - item: Requester::execute
    replace: |-
      self.exchange(R::KIND, request.into(), timeout).await.and_then(R::from_reply)
    with: |-
      let reported = self.exchange(R::KIND, request.into(), timeout).await.and_then(R::from_reply);
      let is_own_timeout = |error: &Error| error.code == ErrorCode::Timeout && reported.report.is_none();
      self.last_request -= u64::from(reported.result.as_ref().is_err_and(is_own_timeout));
      reported
