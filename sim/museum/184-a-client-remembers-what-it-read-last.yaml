title: a client remembers what it read last
origin: >-
  our own design: clients want nothing older than they have seen
mechanism: >-
  An older version that a page or another node has shown takes the place of the newest one that the client knows.
check: read your writes
campaign: storm fuzz scenarios/a-client-that-remembers-never-goes-back.yaml
edits:
  - item: Client::put_knowing
    replace: |-
      self.note(&known, written.result.as_ref().ok().copied());
    with: |-
      let _ = known;
