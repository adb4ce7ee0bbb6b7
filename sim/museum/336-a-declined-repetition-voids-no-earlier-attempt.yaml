title: a declined repetition voids no earlier attempt
origin: >-
  this design: requests that apply once
mechanism: >-
  The second attempt of a conditional write is declined. The first arrives later, finds its condition true, and is
  applied.
check: linearizable; reference models
campaign: storm fuzz swarm
edits:
  - item: decide
    replace: |-
      receipts.record(&id, None);
    with: |-
      let _ = id;
