title: an empty founder ignores the members that call it
origin: "this design: found on real nodes of 0.1.3"
mechanism: >-
  The first node of a cluster that has grown starts with a new disk and a file that lists only itself. It bootstraps a
  second cluster, and acknowledges writes there.
check: disaster recovery
campaign: swarm
edits:
  - item: Affiliation::hear
    replace: |-
      cluster != 0
    with: |-
      false
