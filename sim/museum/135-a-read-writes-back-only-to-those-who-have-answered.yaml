title: a read writes back only to those who have answered
origin: Cassandra, CASSANDRA-10726 (a read timed out when one of the replicas that it had asked did not take the repair)
mechanism: >-
  A read that finds the newest version on too few replicas writes it back to those that answered with something older, and not to those
  that are still silent. With three replicas that is a single one. When it does not store the row (its disk is full or has failed, which
  does not keep it from answering reads), or the one frame is lost, the read times out, although the third replica is there and would
  have taken it. The third is not repaired afterwards either, for it counts as written back to.
check: a read at a quorum succeeds while a quorum of replicas can store
campaign: storm fuzz
edits:
  - item: Coordinator::drive_read
    replace: |-
      let exchange = self.exchanges.open();
    with: |-
      to.retain(|node| !read.operation.report.silent().contains(node));
      let exchange = self.exchanges.open();
