title: the session token is ignored if the coordinator has an older version
origin: >-
  this design: a write is newer than all that its client has read or written before
mechanism: >-
  The session token is used only if the coordinator has no version of the key. With an old version and a slightly slow
  clock, the write gets a lower timestamp than the value that its client just read. It is acknowledged, and the older
  value stays.
check: own write lost
campaign: storm fuzz swarm
edits:
  - item: Coordinator::begin_write
    replace: |-
      let floor = known.max(*token);
    with: |-
      let floor = known.or(*token);
