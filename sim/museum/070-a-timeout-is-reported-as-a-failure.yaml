title: a timeout is reported as a failure
origin: >-
  Scylla 7258 and many Jepsen reports: an indeterminate write called failed
mechanism: >-
  A write that times out is reported as definitely not applied. A replica has stored it, and it appears later.
check: >-
  linearizable: a failed write is never read
campaign: storm run over the library
edits:
  - item: WriteOperation::on_deadline
    replace: |-
      Error::unknown
    with: |-
      Error::not_applied
