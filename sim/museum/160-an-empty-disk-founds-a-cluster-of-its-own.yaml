title: an empty disk founds a cluster of its own
origin: >-
  etcd, initial-cluster-state new on a member that lost its data, from memory
mechanism: >-
  The first node of a file founds a cluster although others of the file belong to one: it has lost its disk, not its cluster.
check: comes to rest
campaign: storm fuzz swarm
edits:
  - item: ByFile::decide
    replace: |-
      let in_cluster = others().find(|node| self.others.get(node).is_some_and(|other| other.cluster != 0));
    with: |-
      let in_cluster = others().find(|node| self.others.get(node).is_some_and(|other| other.cluster == u64::MAX));
