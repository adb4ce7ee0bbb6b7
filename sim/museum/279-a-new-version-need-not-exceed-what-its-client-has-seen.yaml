title: an acknowledged write loses to the value that its client had just read
origin: >-
  this design: a new version exceeds both what the coordinator has and what the client has seen
  (cluster/node/src/coordinator/mod.rs)
mechanism: >-
  The session token is used only if the coordinator has no version of the key.
check: nothing replaced returns
campaign: storm fuzz scenarios/consistency-causal-overwrite.yaml
blind: true
edits:
  - item: Coordinator::begin_write
    replace: |-
      let floor = known.max(*token);
    with: |-
      let floor = known.or(*token);
