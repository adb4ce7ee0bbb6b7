title: an empty disk bootstraps its own cluster
origin: >-
  etcd, initial-cluster-state new on a member that lost its data, from memory
mechanism: >-
  The first node in a cluster file bootstraps a cluster although other listed nodes already belong to one. It has only
  lost its disk.
check: comes to rest
campaign: storm fuzz scenarios/metadata-new-disk-election.yaml
edits:
  - item: FileBootstrap::decide
    replace: |-
      let in_cluster = others().find(|node| self.others.get(node).is_some_and(|other| other.cluster != 0));
    with: |-
      let in_cluster = others().find(|node| self.others.get(node).is_some_and(|other| other.cluster == u64::MAX));
  - item: Affiliation::hear
    replace: |-
      cluster != 0
    with: |-
      false
