title: a client reports its own timeout as a failure
origin: >-
  Jepsen reports on nearly every client library: a lost answer is not a lost request
mechanism: >-
  The client library, whose timeout is slightly longer than the coordinator's, reports an unanswered request as not
  applied. The node has executed it.
check: >-
  linearizable: a failed write is never read
campaign: storm run over the library
edits:
  - item: Requester::exchange
    replace: |-
      Error::unknown
    with: |-
      Error::not_applied
