title: a client accepts the response to an earlier request
origin: >-
  From memory: redis-py in March 2023, where the answer to a cancelled request stayed in the connection and was
  given to the next one (ChatGPT showed people other people's data).
mechanism: >-
  A client times out and requests another key. The first response then arrives from the same node and is matched to the
  second request, giving another key's value, no value, or a premature acknowledgement. A duplicated response has the
  same effect.
check: a client gets the response to its own request
campaign: not known
edits:
  - item: Direct::execute
    replace: |-
      from == Peer::Node(node) && header.request == self.last_number
    with: |-
      from == Peer::Node(node)
