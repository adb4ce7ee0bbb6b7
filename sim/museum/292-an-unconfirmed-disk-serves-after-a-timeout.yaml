title: an unconfirmed disk serves after a timeout
origin: a Stormglass bug in 0.1.2
mechanism: >-
  Without a metadata leader, an old copy of a disk counts in quorums after three seconds.
check: stale reads; linearizable
campaign: storm fuzz swarm
edits:
  - item: Epochs::confirmed
    replace: |-
      return Err(refusal::unavailable(UNCONFIRMED));
    with: |-
      return Ok(());
