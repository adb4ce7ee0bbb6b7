title: a read writes back only to replicas that responded
origin: Cassandra, CASSANDRA-10726 (a read timed out when one of the replicas that it had asked did not take the repair)
mechanism: >-
  A read writes the newest version back to replicas that responded with an older one, but not to silent ones. With three
  replicas that is a single target. If its disk is full or failed, or the frame is lost, the read times out although the
  third replica could store the row. The third is not repaired later either, because it counts as written back to.
check: a read at a quorum succeeds while a quorum of replicas can store
campaign: storm fuzz
edits:
  - item: Coordinator::drive_read
    replace: |-
      let exchange = self.exchanges.open();
    with: |-
      to.retain(|node| !read.operation.report.silent().contains(node));
      let exchange = self.exchanges.open();
