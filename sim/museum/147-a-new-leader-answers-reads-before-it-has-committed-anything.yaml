title: a new leader answers reads before it has committed anything
origin: etcd, issue 7331 (ReadIndex may read stale value); TiKV, issue 1632 and pull request 6340; RedisRaft, issues 18 and 19
mechanism: >-
  A new leader has every committed entry in its log, but does not know yet up to where they are committed: it learns that with the first
  entry of its own term. Here a read that comes before does not wait for it. A majority confirms that this node leads, and it answers
  with a state that lacks what its predecessor had acknowledged last. It takes a leader that dies between an acknowledgement and its
  next heartbeat, and a read within a round trip after the election.
check: a read sees what was acknowledged before it
campaign: storm consensus
edits:
  - item: Machine::read
    replace: |-
      let is_settled = self.is_settled();
    with: ""
  - item: Machine::read
    replace: |-
      if is_settled {
          self.begin_waiting_reads();
      }
    with: |-
      self.begin_waiting_reads();
