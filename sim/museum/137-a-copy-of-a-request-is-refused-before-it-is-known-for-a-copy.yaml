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
  - item: Node::serve_client
    replace: |-
      let mut duplicates = self.shared.duplicates.lock().unwrap_or_else(PoisonError::into_inner);
      let is_first = duplicates.is_first(client, message.request);
      drop(duplicates);
      if !is_first {
          return Metrics::add(&self.shared.metrics.client_duplicates, 1);
      }
    with: ""
  - item: Node::begin
    replace: |-
      Metrics::add(&shared.metrics.client_requests, 1);
    with: |-
      let first = shared.duplicates.lock().unwrap_or_else(PoisonError::into_inner).is_first(client, message.request);
      if !first {
          return Metrics::add(&shared.metrics.client_duplicates, 1);
      }
      Metrics::add(&shared.metrics.client_requests, 1);
