title: admission ignores the queueing delay
origin: >-
  this design, before it had flow control
mechanism: >-
  A coordinator starts every request for which it has a slot. Above the capacity of the cluster, requests spend their
  time in queues, and writes end as unknown instead of being refused before anything is sent.
check: overload
campaign: storm fuzz swarm
edits:
  # Every request starts, however little time it has left.
  - item: work
    replace: |-
      let operation = request.operation();
    with: |-
      if true {
          return None;
      }
      let operation = request.operation();
  - item: Coordinator::queue_up
    replace: |-
      has_time(clock.now())
    with: |-
      true || has_time(clock.now())
  - item: Coordinator::is_too_late
    replace: |-
      CROSSINGS * self.vote_latency.usual() > left
    with: |-
      false
