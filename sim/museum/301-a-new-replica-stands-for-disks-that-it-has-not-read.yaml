title: a new replica counts for sources that it has not read
origin: a Stormglass bug in 0.1.2
mechanism: >-
  It counts in every read, so a write at local_quorum or below a majority that only a pending source has is missed.
check: stale reads
campaign: storm fuzz swarm
edits:
  - item: Configuration::is_covered
    replace: |-
      backlog.missed.len() < write_quorum || backlog.sources.iter().all(|node| self.has_said(*node, &answered))
    with: |-
      backlog.missed.len() < write_quorum.max(usize::MAX) || backlog.sources.iter().all(|node| self.has_said(*node, &answered))
