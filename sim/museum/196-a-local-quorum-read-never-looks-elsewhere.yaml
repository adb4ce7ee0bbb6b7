title: a local_quorum read stays local even if the session has seen newer data
origin: >-
  this design: a session never reads something older than it has read or written while a replica has that
mechanism: >-
  A read at local_quorum never contacts other data centres. A client that writes through one data centre and moves to
  another that lacks the write gets the old value, although remote replicas have the new one.
check: session goes back
campaign: storm fuzz swarm
edits:
  - item: Coordinator::get
    replace: |-
      if level == Level::LocalQuorum && token.is_none()
    with: |-
      if level == Level::LocalQuorum
