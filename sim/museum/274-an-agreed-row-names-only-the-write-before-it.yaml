title: a compare-and-set is reported as not applied although later writes built on it
origin: >-
  CASSANDRA-9328: the outcome of a lightweight transaction under contention
mechanism: >-
  A row lists the preceding writes so that an interrupted proposer can find its own. The mutant lists only the direct
  predecessor, but claims to cover the last ten seconds.
check: linearizable; phantom reads
campaign: storm fuzz scenarios/consistency-contended-key.yaml
blind: true
edits:
  - item: Agreed::after
    replace: |-
      .chain(known.into_iter().flat_map(|known| known.earlier.iter().copied()));
    with: |-
      ;
