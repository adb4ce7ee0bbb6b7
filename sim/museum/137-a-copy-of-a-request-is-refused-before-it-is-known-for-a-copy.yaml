title: a duplicate request is rejected before deduplication
origin: a risk in this design (an overload rejection guarantees that the request is never applied)
mechanism: >-
  A node checks admission before it checks for duplicates. If a write is delivered twice and the node is full for the
  second copy, the client receives not applied while the first copy executes. Or the first is rejected and the second
  executes. Either way, a write reported as not applied is read. Needs duplicated frames and a node at its request
  limit.
check: a write reported as not applied never appears
campaign: storm fuzz
edits:
  - item: Inbox::receive_from_client
    replace: |-
      if !is_first
    with: |-
      if !is_first && false
  - item: Service::submit
    replace: |-
      let action = audit::action(&decoded);
    with: |-
      thread_local!(static SEEN: std::cell::RefCell<std::collections::BTreeMap<crate::world::NodeId, crate::rpc::Duplicates>> = Default::default());
      let is_first = || SEEN.with_borrow_mut(|seen| seen.entry(self.context.config.node).or_default().is_first(client, request));
      if slot.is_some() && !is_first() {
          return Metrics::add(&self.context.metrics.client_duplicates, 1);
      }
      let action = audit::action(&decoded);
