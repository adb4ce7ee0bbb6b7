title: a client's acknowledged write loses to the very value that it had read before
origin: >-
  our own design: a new version exceeds both what the coordinator has and what the client has seen
  (cluster/src/coordinator/mod.rs)
mechanism: >-
  What the client has seen is only used where the coordinator has nothing of the key.
check: nothing replaced returns
campaign: storm fuzz scenarios/what-a-client-has-replaced-stays-replaced.yaml
blind: true
edits:
  - item: Coordinator::begin_write
    replace: |-
      let stamp = self.stamp(known.max(token))?;
    with: |-
      let stamp = self.stamp(known.or(token))?;
