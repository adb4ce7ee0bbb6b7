title: delivered hints still count against the quota
origin: this design; the size of a node's hints is tracked in memory
mechanism: >-
  After a page of hints is delivered, the total is set to the page's size instead of reduced by it. Operators see missed
  writes indefinitely, and phantom hints fill the quota.
check: answers to operators
campaign: swarm
edits:
  - item: Hints::forget
    replace: |-
      queue.bytes = queue.bytes.saturating_sub(page.bytes);
    with: |-
      queue.bytes = queue.bytes.min(page.bytes);
