title: a scan counts nodes where it must count replicas
origin: our own design invites it; in a cluster of as many nodes as replicas the two are the same
mechanism: >-
  A scan waits until the nodes that have answered are the share of all nodes that its level is of a key's replicas, because data is
  spread evenly. But the silent nodes may be the very ones that hold a partition. With six nodes and three replicas the one
  replica that has answered may have missed an acknowledged write: the key is left out of the scan, and nobody notices, for only
  keys that some page holds are looked at again. At level `one` with five nodes whole partitions can be missing.
check: a scan returns every acknowledged write
campaign: storm fuzz
edits:
  - item: Through::covers
    replace: |-
      answered(&replicas) >= required && (!placement.is_moving() || answered(&next) >= confirmed)
    with: |-
      pages.len() * replicas.len() >= required * placement.members().len() && (!placement.is_moving() || answered(&next) >= confirmed)
