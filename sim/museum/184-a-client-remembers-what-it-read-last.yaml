title: a session forgets the client's own writes
origin: >-
  this design: session guarantees
mechanism: >-
  A put does not record its version in the session, so a later read below quorum can return an older one.
check: read your writes
campaign: storm fuzz scenarios/consistency-session-guarantees.yaml
edits:
  - item: Requester::put_knowing
    replace: |-
      self.note_write(&known, written)
    with: |-
      {
          let _ = &known;
          self.warnings = written.warnings;
          written.version
      }
