title: writes skip down nodes and store no hints for them
origin: >-
  this design: writes that a node missed while down are replayed when it returns
mechanism: >-
  A node known to be down is removed from a write's targets. Hints are stored only for targets that missed the write, so
  the node returns without any write from its downtime.
check: stale replica after return
campaign: storm fuzz swarm
edits:
  - item: Coordinator::store
    replace: |-
      let (mut operation, mut exchange) =
    with: |-
      report.answers.retain(|node, _| !self.gone.has(*node));
      let (mut operation, mut exchange) =
