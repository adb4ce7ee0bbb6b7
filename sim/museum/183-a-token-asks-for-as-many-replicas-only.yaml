title: a session token does not make a read try more replicas
origin: >-
  this design: session guarantees
mechanism: >-
  A read returns once its consistency level is met, even if the client has seen a newer version.
check: monotonic reads
campaign: storm fuzz scenarios/consistency-session-guarantees.yaml
edits:
  - item: ReadOperation::is_recent
    replace: |-
      stamp_of(self.newest.as_ref()) >= self.token || self.held.len() == self.report.answers.len()
    with: |-
      stamp_of(self.newest.as_ref()) >= self.token || self.held.len() >= self.report.required
