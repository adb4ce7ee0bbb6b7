title: a scan counts nodes instead of replicas
origin: a risk in this design; in a cluster of as many nodes as replicas the two are the same
mechanism: >-
  A scan waits for the same fraction of all nodes as its consistency level requires of a key's replicas. But the silent
  nodes may be those that own a partition. With six nodes and three replicas, the only responding replica may have
  missed an acknowledged write. The key is silently omitted, since only keys in some page are re-read. At `one` with
  five nodes, whole partitions can be missing.
check: a scan returns every acknowledged write
campaign: storm fuzz
edits:
  - item: Through::covers
    replace: |-
      answered(&replicas) >= required && (!placement.is_moving() || answered(&next) >= confirmed)
    with: |-
      pages.len() * replicas.len() >= required * placement.members().len() && (!placement.is_moving() || answered(&next) >= confirmed)
