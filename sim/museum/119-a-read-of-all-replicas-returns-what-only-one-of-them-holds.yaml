title: a read at all returns a version that only one replica has
origin: >-
  A risk in this design: R + W > N is the well-known rule, and it holds for readers of one level only. Similar, from
  memory: Cassandra's reads at mixed levels, which go back in time after a write that failed half way.
mechanism: >-
  A write reaches one of three replicas and times out. By the simplified rule, a read or scan at `all` needs N - R + 1 =
  1 holder, and returns the new version without a write-back. A quorum read of the other two replicas then returns the
  old version.
check: >-
  once a read at a quorum or above returned a version, no later one returns an older version
campaign: storm fuzz scenarios/repair-write-back-at-all.yaml
edits:
  - item: ReadOperation::holders_required
    replace: |-
      if required >= majority(replication) { majority(replication).max(replication - required + 1) } else { 1 }
    with: |-
      if required >= majority(replication) { replication - required + 1 } else { 1 }
