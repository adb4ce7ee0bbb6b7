title: an index that is built in several steps lacks the first row of each
origin: >-
  this design: an index build resumes from the last page after a restart (cluster/node/src/replica/indexes/build.rs)
mechanism: >-
  The saved position is the first unindexed row, but is treated as the last indexed one. A partition that fits in one
  step is fully indexed.
check: comes to rest
campaign: storm fuzz scenarios/documents-index-recreate.yaml
edits:
  - item: Replica::build_page
    replace: |-
      Some(next) => [&number.to_be_bytes(), &next[PREFIX_BYTES..]].concat(),
    with: |-
      Some(next) => [&number.to_be_bytes()[..], &next[PREFIX_BYTES..], &[0][..]].concat(),
