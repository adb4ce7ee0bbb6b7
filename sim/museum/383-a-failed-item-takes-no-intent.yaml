title: a failed item takes no intent
origin: >-
  this design, up to cluster version 4
mechanism: >-
  Other requests write its key while the remaining items are staged, so the cancellation shows values that never held
  together.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: Attempt::stage_items
    replace: |-
      plan.items.len() > 1
    with: |-
      plan.items.is_empty()
