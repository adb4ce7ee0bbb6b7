title: a new leader serves reads before committing in its term
origin: etcd, issue 7331 (ReadIndex may read stale value); TiKV, issue 1632 and pull request 6340; RedisRaft, issues 18 and 19
mechanism: >-
  A new leader has all committed entries, but learns the commit index only by committing an entry of its own term. An
  earlier read does not wait for that. A majority confirms the leadership, and the read misses the predecessor's last
  acknowledged write. Needs a leader that dies between an acknowledgement and its next heartbeat, and a read within a
  round trip of the election.
check: a read sees all earlier acknowledged writes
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
