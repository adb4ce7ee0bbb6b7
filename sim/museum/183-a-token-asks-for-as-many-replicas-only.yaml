title: a token asks for no other replica
origin: >-
  our own design: clients want nothing older than they have seen
mechanism: >-
  The answer of as many replicas as the level needs is returned, whatever the client has seen before.
check: monotonic reads
campaign: storm fuzz scenarios/a-client-that-remembers-never-goes-back.yaml
edits:
  - item: ReadOperation::is_recent
    replace: |-
      stamp_of(self.newest.as_ref()) >= self.token || self.held.len() == self.report.answers.len()
    with: |-
      stamp_of(self.newest.as_ref()) >= self.token || self.held.len() >= self.report.required
