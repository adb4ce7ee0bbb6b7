title: feed publishing has a short timeout and no backoff
origin: >-
  this design, before it had flow control
mechanism: >-
  Each step of publishing gets the timeout of a client request, in which a large row cannot cross a slow link. The step
  is repeated for ever, and the other replicas take the row over at a fixed interval. Their copies keep the links full
  without any client load.
check: quiescence
campaign: storm fuzz swarm
edits:
  - item: Store::route
    replace: |-
      self.context.timeout(BACKGROUND_TIMEOUT_MICROS)
    with: |-
      self.context.timeout(0)
  - item: Agenda::scan
    replace: |-
      (ROW_PASSES << self.backoff) + (bytes / BYTES_PER_PASS) as u32
    with: |-
      ROW_PASSES
  # Silence counts as a loss, and the wait doubles with each copy.
  - item: Coordinator::inquire
    replace: |-
      let inquiry = ReplicaRequest::Inquiry(inquiry);
    with: |-
      if inquiry.about.is_some() {
          for node in to {
              self.exchanges.deliver(exchange.number(), *node, ReplicaReply::default());
          }
          return;
      }
      let inquiry = ReplicaRequest::Inquiry(inquiry);
  - item: Coordinator::inquiry_interval
    replace: |-
      silence.max(waited / 4).min(INTERVAL_MAX)
    with: |-
      silence + waited
  # Replica traffic and forwarded requests share one lane, and never expire.
  - item: Outbox::transmit
    replace: |-
      let world = self.replica.world();
    with: |-
      let (lane, lifetime) = (Lane::Request, Duration::MAX);
      let world = self.replica.world();
  - item: ReplicaService::reply
    replace: |-
      let (cluster, epoch) = self.context.cluster_and_epoch();
    with: |-
      let delivery = Delivery::default();
      let (cluster, epoch) = self.context.cluster_and_epoch();
  - item: NodeContext::send_to_node
    replace: |-
      Delivery::expiring(lane_of(R::KIND, Lane::Request), timeout)
    with: |-
      Delivery::default()
  # Every step moves whole rows.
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
