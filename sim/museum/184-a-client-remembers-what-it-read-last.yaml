title: a session keeps the last version read instead of the newest
origin: >-
  this design: session guarantees
mechanism: >-
  An older version from a scan page or another node replaces the newest version that the client has seen.
check: read your writes
campaign: storm fuzz scenarios/a-client-that-remembers-never-goes-back.yaml
edits:
  - item: Client::put_knowing
    replace: |-
      self.note_write(&known, written)
    with: |-
      {
          let _ = &known;
          self.warnings = written.warnings;
          written.version
      }
