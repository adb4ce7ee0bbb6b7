title: a read of all replicas returns what only one of them holds
origin: >-
  Our own design invites it: R + W > N is the rule that everybody knows, and it holds for readers of one level
  only. From memory, the like: Cassandra's reads at mixed levels, which go back in time after a write that failed
  half way.
mechanism: >-
  A write reaches one replica of three and times out. A read or scan at level all needs N - R + 1 = 1 holder by
  the shortened rule, and returns the new version without writing it back first. A read at a quorum that hears the
  other two replicas then returns the old version: a value was seen and is gone again.
check: >-
  once a read at a quorum or above returned a version, no later one returns an older version
campaign: not known
edits:
  - item: ReadOperation::holders_required
    replace: |-
      if required >= majority(replication) { majority(replication).max(replication - required + 1) } else { 1 }
    with: |-
      if required >= majority(replication) { replication - required + 1 } else { 1 }
