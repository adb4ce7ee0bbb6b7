title: a client reports its own timeout as a failure
origin: >-
  Jepsen reports on nearly every client library: a lost answer is not a lost request
mechanism: >-
  The client library, which waits a little longer than the coordinator, says of a request without an answer that
  it was not applied. The node has carried it out.
check: >-
  linearizable: a failed write is never read
campaign: storm run over the library
edits:
  - item: Client::ask
    replace: |-
      let failure = Failure::unknown(FailureKind::Timeout, reason);
    with: |-
      let failure = Failure::not_applied(FailureKind::Timeout, reason);
