title: a burst of scans overflows the send queues
origin: >-
  this design, before it had flow control
mechanism: >-
  Concurrent scans all start at once, and reserve no room for their pages. Full send queues drop the replies of replicas
  and of coordinators, so the scans time out while the nodes are idle.
check: overload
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
  # The reply to a client is subject to the limit of its send queue.
  - item: Service::reply
    replace: |-
      delivery.reservation = Some(Reservation::new(self.context.flow.budgets.replies.overdraw(frame.len())));
    with: ""
