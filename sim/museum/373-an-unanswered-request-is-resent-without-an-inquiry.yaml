title: an unanswered request is resent without an inquiry
origin: >-
  this design, before it had flow control
mechanism: >-
  After a short pause of one node, replies on busy links are late. Coordinators send copies, which queue behind the
  originals and delay further replies. Nothing expires in a queue and nothing is refused, so the copies keep the links
  full after the pause has ended.
check: recovery
campaign: storm fuzz swarm
edits:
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
  # A proposer that misses one probe counts as dead, however slow the other replicas are.
  - item: probe_replicas
    replace: |-
      clock.sleep_until(until) => {}
    with: |-
      clock.sleep_until(until) => { return Some(until); }
  - item: until_dead
    replace: |-
      LAG_MAX
    with: |-
      Duration::ZERO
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
  # No role moves away from a congested node.
  - item: SlowNodes::has
    replace: |-
      self.slow.load().contains(&node)
    with: |-
      false
  - item: Coordinator::is_too_late
    replace: |-
      CROSSINGS * self.vote_latency.usual() > left
    with: |-
      false
