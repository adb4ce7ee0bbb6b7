title: hints that were given go on taking up room
origin: our own design; the sum of what is kept for a node is counted in memory
mechanism: >-
  When a page of hints has been given, what is left of their sum is the size of the page, and not the difference. Operators
  are told for ever that a node has missed writes, and the room for hints fills up with nothing.
check: answers to operators
campaign: swarm
edits:
  - item: Hints::forget
    replace: |-
      queue.bytes = queue.bytes.saturating_sub(page.bytes);
    with: |-
      queue.bytes = queue.bytes.min(page.bytes);
