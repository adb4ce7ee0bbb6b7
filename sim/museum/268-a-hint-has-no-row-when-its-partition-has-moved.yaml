title: a write at level one is lost when its replica gives the partition away before the other one has it
origin: >-
  our own code until swarm seed 700532 showed it; Cassandra's cleanup after moves deletes what was never streamed, too
mechanism: >-
  The node that acknowledged a write remembers which key the other replica lacks, and not the row, since it has that itself. The
  partition leaves it, the next replica is filled by the one that lacks the row, and the hint finds nothing to give.
check: lost_writes
campaign: storm fuzz scenarios/what-one-replica-has-alone-outlives-its-move.yaml
edits:
  - item: Shared::remember
    replace: |-
      let passes = if is_acknowledged && holders < majority(replicas.len()) { PASSES } else { 0 };
    with: |-
      let passes = if is_acknowledged && holders == 0 { PASSES } else { 0 };
