title: writes without a consistency level use the read default
origin: >-
  a risk in this design: a request says with one flag whether it writes, and both levels are strings
mechanism: >-
  A write without a level gets the keyspace's read level. This is harmless if both are equal. With reads at one and
  writes at all, most reads miss an acknowledged write.
check: no stale reads
campaign: storm fuzz scenarios/keyspace-default-levels.yaml
edits:
  - item: NodeContext::resolve_named
    replace: |-
      route.access == Access::Write
    with: |-
      level.is_some()
