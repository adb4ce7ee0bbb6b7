title: writes leave out nodes that are known to be gone, and nothing remembers that they missed them
origin: >-
  our own design: what a node has missed while it was away is given to it when it is back
mechanism: >-
  Once a node is known to be gone it is struck off the replicas that a write asks. Those who missed a write are found among
  the replicas that were asked, so that no hint is kept from then on, and the node comes back without anything that was
  written in its absence.
check: stale replica after return
campaign: storm fuzz swarm
edits:
  - item: Coordinator::store
    replace: |-
      let (mut operation, mut exchange) =
    with: |-
      report.answers.retain(|node, _| !self.gone.has(*node));
      let (mut operation, mut exchange) =
