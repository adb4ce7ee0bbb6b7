title: the numbers of exchanges begin again after a restart
origin: >-
  RPC identifiers reused after a restart: answers to the process before are taken for one's own (Birrell and
  Nelson, 1984)
mechanism: >-
  A restarted node numbers its questions from one. Late answers to the process before match the questions of
  this one, and other nodes take its writes for copies of earlier ones.
check: stale reads; lost writes; availability
campaign: storm run over the library
edits:
  - item: Coordinator::new
    replace: |-
      let exchanges = Exchanges::new(world.rng("exchange numbers").next_u64());
    with: |-
      let exchanges = Exchanges::new(1);
