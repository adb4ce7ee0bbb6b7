title: a leader serves reads without confirming its leadership
origin: etcd 0.4 and Consul (Jepsen, 2014; reads came from a leader's memory, and were stale when there was another leader)
mechanism: >-
  The leader serves reads from memory, and relies on stepping down when it loses its majority. That is a lease that no
  follower granted. A partitioned leader notices after one or two election timeouts, and a paused one only when it hears
  from its successor. Until then it serves stale reads.
check: a read sees all earlier acknowledged writes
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
