title: a hint says only the key where nobody has the row
origin: >-
  our own design: what a node misses is kept for it
mechanism: >-
  A coordinator that holds no replica remembers which key was missed, and has nothing to give when the node is back.
check: missing rows
campaign: storm fuzz scenarios/what-a-node-misses-is-kept-for-it.yaml
edits:
  - item: Shared::remember
    replace: |-
      let has_row = replicas.contains(&own) && !missed.contains(&own);
    with: |-
      let has_row = !missed.contains(&own);
