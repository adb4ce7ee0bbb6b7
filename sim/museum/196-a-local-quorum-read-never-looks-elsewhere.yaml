title: a read at local_quorum asks its own data centre alone, whatever its client has seen elsewhere
origin: >-
  our own design: a session never reads something older than it has read or written while a replica has that
mechanism: >-
  Replicas in other data centres are left out of every read at local_quorum. A client that wrote through one data centre and
  goes on in another, which does not have the write yet, gets the old value once all replicas there have answered, although
  others could have told.
check: session goes back
campaign: storm fuzz swarm
edits:
  - item: Coordinator::get
    replace: |-
      if level == Level::LocalQuorum && token.is_none()
    with: |-
      if level == Level::LocalQuorum
