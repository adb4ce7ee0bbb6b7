title: the memory for pages is unbounded
origin: >-
  this design, before it had flow control
mechanism: >-
  No budget counts the pages that replicas return or that clients have not taken yet. The heap grows with the number of
  concurrent scans, far beyond the configured memory.
check: heap
campaign: storm fuzz swarm
edits:
  # Scans do not wait for admission.
  - item: work
    replace: |-
      let operation = request.operation();
    with: |-
      if matches!(request, Request::Scan(_) | Request::ReadPage(_) | Request::Cells(_)) {
          return None;
      }
      let operation = request.operation();
  # With an allowance of 0, a replica returns a page of any size, even on a full link.
  - item: Coordinator::reserve
    replace: |-
      budget.guess(replies)
    with: |-
      if is_page { 0 } else { budget.guess(replies) }
  # An empty reservation exempts a reply from both the budget and the limit of its send queue.
  - item: Service::reply
    replace: |-
      overdraw(frame.len())
    with: |-
      overdraw(0)
  - item: ReplicaService::submit
    replace: |-
      let mut delivery = Delivery::new(lane);
    with: |-
      let mut delivery = Delivery::new(lane);
      if matches!(request, ReplicaRequest::Scan(_) | ReplicaRequest::Cells(_)) {
          let slot = self.context.flow.budgets.replies.overdraw(0);
          delivery.reservation = Some(crate::world::network::Reservation::new(slot));
      }
