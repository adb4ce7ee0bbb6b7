title: writes that name no level are done at that of reads
origin: >-
  our own design invites it: a request says with one flag whether it writes, and both levels are texts
mechanism: >-
  Whoever names no level gets the keyspace's level of reads for writes, too. Where both are the same nobody notices; where one replica is
  enough for reads because writes wait for all, an acknowledged write is missing from most reads.
check: no stale reads
campaign: storm fuzz scenarios/requests-without-a-level-get-that-of-their-keyspace.yaml
edits:
  - item: Shared::address_named
    replace: |-
      let usual = if asked.is_write { &keyspace.write } else { &keyspace.read };
    with: |-
      let usual = if level.is_some() { &keyspace.write } else { &keyspace.read };
