title: a write that loses a race on a replica is acknowledged unseen
origin: >-
  Cassandra and Riak as Jepsen found them in 2013: of concurrent writes, acknowledged ones are lost; here it is a failed
  compare-and-set that is taken for "somebody newer was faster"
mechanism: >-
  When another write of the key came between a replica's comparison and its conditional batch, the replica says that the
  client's row is stored, and does not compare again. The other one may be the older: a late copy of a write that was
  acknowledged long ago. The coordinator counts an acknowledgement of a row that this replica does not hold.
check: >-
  a write that was acknowledged at a quorum is seen by every later read at a quorum
campaign: not known
edits:
  - item: Replica::put
    replace: |-
      Err(engine::Error::PreconditionFailed { .. }) => {}
    with: |-
      Err(engine::Error::PreconditionFailed { .. }) if origin == Origin::New => return Ok(stamp),
      Err(engine::Error::PreconditionFailed { .. }) => {}
