title: a request that was given up lends its number to the next
origin: our own design invites it (numbers match replies to requests, and tell copies from new requests)
mechanism: >-
  A client counts a request when it is answered and not when it is sent. After one that it gave up waiting for, the next has the
  same number. The node drops it as a copy of the first, and the client takes the late reply to the first for its own: a write is
  acknowledged that was never done, a read returns another key's value. When no reply is left to come, this client is never heard
  by that node again.
check: an acknowledged write is there; a client gets through once the faults are over
campaign: storm fuzz
edits:
  - item: Client::ask
    replace: |-
      self.last_request += 1;
      let request = self.last_request;
    with: |-
      let request = self.last_request + 1;
  - item: Client::ask
    replace: |-
      let said = reply.documents.as_deref().cloned().unwrap_or_default();
    with: |-
      self.last_request = request;
      // Of the last answer only: whoever does not ask has no use for older ones.
      let said = reply.documents.as_deref().cloned().unwrap_or_default();
