title: a snapshot ignores what its peers have seen
origin: "this design: found on real nodes of 0.1.3"
mechanism: >-
  A node is put back from a snapshot that has missed no metadata change. It serves without the writes that it
  acknowledged since, grants locks twice and reuses sibling dots.
check: disaster recovery
campaign: swarm
edits:
  - item: Runs::is_contradicted_by
    replace: |-
      held.sequence < seen.sequence
    with: |-
      held.sequence < seen.sequence && false
