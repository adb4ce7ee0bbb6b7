title: an index that is built in several steps lacks the first row of each
origin: >-
  our own design: a build goes on after a restart from the last page (cluster/src/replica/indexes/build.rs)
mechanism: >-
  What is remembered is taken for the last row that was indexed, and is the first that was not. A partition that fits
  one step is indexed as a whole.
check: comes to rest
campaign: storm fuzz scenarios/an-index-is-made-again-and-again.yaml
edits:
  - item: Replica::build_page
    replace: |-
      Some(next) => [&number.to_be_bytes(), &next[PREFIX_BYTES..]].concat(),
    with: |-
      Some(next) => [&number.to_be_bytes()[..], &next[PREFIX_BYTES..], &[0][..]].concat(),
