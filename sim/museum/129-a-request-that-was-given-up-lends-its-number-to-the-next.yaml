title: the id of a timed-out request is reused
origin: a risk in this design (numbers match replies to requests, and tell copies from new requests)
mechanism: >-
  A client increments its request id on response instead of on send, so the request after a timeout has the same id. The
  node drops it as a duplicate, and the client accepts the late first response: an unexecuted write is acknowledged, or
  a read returns another key's value. If no response is outstanding, that node ignores the client from then on.
check: an acknowledged write is there; a client gets through once the faults are over
campaign: storm fuzz swarm
edits:
  - item: Direct::execute
    replace: |-
      self.last_number += 1;
    with: |-
      self.last_number = self.last_number.max(1);
  - item: Direct::execute
    replace: |-
      return Reply::decode(kind, reply);
    with: |-
      self.last_number += 1;
      return Reply::decode(kind, reply);
