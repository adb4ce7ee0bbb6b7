title: a write that its client was told was not made appears when somebody else writes the same key
origin: >-
  our own design: not applied means that nobody has the write, and nobody will
mechanism: >-
  One replica accepts an agreed write, and too many others refuse it. The client is told that it was not applied. The
  next proposer finds the accepted row, and has to complete it.
check: phantom reads; linearizable
campaign: storm fuzz scenarios/what-was-refused-for-certain-never-appears.yaml
edits:
  - item: Agreement::failed
    replace: |-
      Failure { unknown: failure.unknown || self.proposer.may_have_applied(), ..failure }
    with: |-
      failure
