title: a copy of a request is refused before it is known for a copy
origin: our own design invites it (a refusal for want of room says that nothing was done, and nothing will be)
mechanism: >-
  A node looks for room first and for copies afterwards. When the network delivers a client's write twice and the node is full at the
  second copy, that one is refused as certainly not applied, while the first is being carried out; the refusal is there first, and the
  client believes it. Or the first copy is refused and the second, which finds room, is carried out after all. Either way a write is read
  that was reported as not applied. It takes frames that come twice, and a node with as many requests as it accepts.
check: what is reported as not applied never appears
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
