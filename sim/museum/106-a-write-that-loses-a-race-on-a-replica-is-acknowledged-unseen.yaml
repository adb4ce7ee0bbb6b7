title: a write that loses a race on a replica is acknowledged but not stored
origin: >-
  Cassandra and Riak as Jepsen found them in 2013: of concurrent writes, acknowledged ones are lost; here it is a failed
  compare-and-set that is mistaken for a newer write winning
mechanism: >-
  If another write lands between a replica's comparison and its conditional batch, the replica reports success without
  comparing again. The other write may be older, such as a delayed duplicate. The coordinator counts an acknowledgement
  for a row that the replica does not have.
check: >-
  a write that was acknowledged at a quorum is seen by every later read at a quorum
campaign: not known
edits:
  - item: Replica::put
    replace: |-
      Err(engine::Error::PreconditionFailed { .. }) =>
    with: |-
      Err(engine::Error::PreconditionFailed { .. }) if origin == Origin::New => return Ok(stamp),
      Err(engine::Error::PreconditionFailed { .. }) =>
