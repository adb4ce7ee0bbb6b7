title: a new version need not exceed what its client has seen where the coordinator holds an older one
origin: >-
  our own design: a write is newer than all that its client has read or written before
mechanism: >-
  The session token counts only where the coordinator has no version of the key itself. If it has an old one, and its clock is
  a little slow, the write gets a lower stamp than the value that its client has just read: it is acknowledged, and the older
  value stays.
check: own write lost
campaign: storm fuzz swarm
edits:
  - item: Coordinator::begin_write
    replace: |-
      let stamp = self.stamp(known.max(token))?;
    with: |-
      let stamp = self.stamp(known.or(token))?;
