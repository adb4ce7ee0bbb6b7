title: request ids are reused after a restart
origin: >-
  RPC identifiers reused after a restart: responses to the previous process match new requests (Birrell and Nelson,
  1984)
mechanism: >-
  A restarted node numbers its requests from one. Late responses to the previous process match new requests, and other
  nodes treat its writes as duplicates.
check: stale reads; lost writes; availability
campaign: storm fuzz scenarios/network-stale-reply.yaml
edits:
  - item: Coordinator::new
    replace: |-
      let exchanges = Exchanges::new(world.rng("exchange numbers").next_u64());
    with: |-
      let exchanges = Exchanges::new(1);
