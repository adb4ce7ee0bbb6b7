title: a write reported as not applied appears after another write to the key
origin: >-
  this design: not applied means that no replica has or will have the write
mechanism: >-
  One replica accepts a linearizable write, and too many others reject it. The client gets not applied. The next
  proposer finds the accepted row and must complete it.
check: phantom reads; linearizable
campaign: storm fuzz scenarios/cas-not-applied.yaml
edits:
  - item: Agreement::failed
    replace: |-
      failure.unknown_if(self.pending.may_have_applied())
    with: |-
      failure
