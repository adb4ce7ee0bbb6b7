title: a leader answers reads without asking whether it still leads
origin: etcd 0.4 and Consul (Jepsen, 2014; reads came from a leader's memory, and were stale when there was another leader)
mechanism: >-
  A leader that no majority answers steps down by itself, so whoever leads may answer reads from memory, and saves a round trip. That is
  a lease which nobody has agreed to: a leader that is cut off notices it after one to two elections' time, and one that was paused only
  when it hears of its successor. Until then it answers with what was true before, while the others have another leader and new values.
check: a read sees what was acknowledged before it
campaign: storm run
edits:
  - item: Machine::read
    replace: |-
      let is_settled = self.is_settled();
    with: |-
      let is_settled = self.is_settled();
      if is_settled {
          self.outputs.reads.push(ReadReady { read, index: Some(self.committed) });
          return Ok(self.finish());
      }
