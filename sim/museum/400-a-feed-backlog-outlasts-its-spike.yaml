title: a feed backlog outlasts its spike
origin: >-
  this design, on real nodes with slow links
mechanism: >-
  Admission lets in the writes that the links carry, and the feed then sends each row many more times. Requests fail long
  after the load has fallen.
check: recovery
campaign: storm fuzz swarm
edits:
  - item: Coordinator::await_feed
    replace: |-
      self.backlogs().late_bytes(shard, clock.now()) > bytes_max
    with: |-
      false
  - item: in_turn
    replace: |-
      wait_for(bytes)
    with: |-
      wait_for(0)
  # Every step moves whole rows, and every append passes through the head.
  - item: Outbox::own_read
    replace: |-
      !is_worthwhile
    with: |-
      true || !is_worthwhile
  - item: Outbox::send_elided
    replace: |-
      known.is_empty()
    with: |-
      true
  - item: Publisher::append
    replace: |-
      is_large(new)
    with: |-
      false
  - item: Coordinator::is_too_late
    replace: |-
      CROSSINGS * self.vote_latency.usual() > left
    with: |-
      false
