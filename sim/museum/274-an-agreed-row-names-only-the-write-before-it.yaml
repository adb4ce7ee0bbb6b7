title: a compare-and-set is reported as not made although it was, and others have built on it
origin: >-
  CASSANDRA-9328: the outcome of a lightweight transaction under contention
mechanism: >-
  A row names the writes before it, so that an interrupted proposer finds its own among them. It names its direct
  predecessor alone, yet claims to know of all of the last ten seconds.
check: linearizable; phantom reads
campaign: storm fuzz scenarios/one-key-under-twenty-writers-stays-one-register.yaml
blind: true
edits:
  - item: Agreed::after
    replace: |-
      before.map(ReadRow::version).into_iter().chain(known.into_iter().flat_map(|known| known.earlier.clone()));
    with: |-
      before.map(ReadRow::version).into_iter();
