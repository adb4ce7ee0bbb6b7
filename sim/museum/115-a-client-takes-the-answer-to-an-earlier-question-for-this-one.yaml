title: a client takes the answer to an earlier question for this one
origin: >-
  From memory: redis-py in March 2023, where the answer to a cancelled request stayed in the connection and was
  given to the next one (ChatGPT showed people other people's data).
mechanism: >-
  A client gives a request up after its time, and asks for another key. The answer to the first arrives now, from
  the same node, and is taken for the answer to the second: another key's value, no value, or a write that is
  acknowledged before it was done. An answer that the network delivers twice does the same.
check: >-
  a client gets the answer to what it asked
campaign: not known
edits:
  - item: Client::reply
    replace: |-
      if from == Peer::Node(self.node) && message.request == request {
          return reply;
      }
    with: |-
      if from == Peer::Node(self.node) {
          return reply;
      }
