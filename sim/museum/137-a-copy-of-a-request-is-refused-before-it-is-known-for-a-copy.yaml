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
      let mut duplicates = self.client_requests.lock().unwrap_or_else(PoisonError::into_inner);
      let is_first = duplicates.is_first(client, message.request);
      drop(duplicates);
      if !is_first {
          return Metrics::add(&self.context.metrics.client_duplicates, 1);
      }
    with: ""
  - item: Service
    replace: |-
      follow_ups: FollowUps<W>
    with: |-
      follow_ups: FollowUps<W>,
      duplicates: std::sync::Mutex<crate::rpc::Duplicates>
  - item: Service::new
    replace: |-
      Self { context, admission, handlers, follow_ups }
    with: |-
      Self { context, admission, handlers, follow_ups, duplicates: Default::default() }
  - item: Service::submit
    replace: |-
      let service = self.clone();
    with: |-
      let is_first = || self.duplicates.lock().unwrap_or_else(std::sync::PoisonError::into_inner).is_first(client, request);
      if slot.is_some() && !is_first() {
          return Metrics::add(&self.context.metrics.client_duplicates, 1);
      }
      let service = self.clone();
