title: a follower acknowledges entries before they are synced
origin: >-
  TiKV, issue 994 (a follower answered before its log was synced); Camunda, issue 4160; NATS 2.12 (Jepsen, 2025) is
  similar
mechanism: >-
  A follower sends its append response before the sync. The leader counts it, commits and acknowledges. If the follower
  and then the leader lose power, a remaining majority has never seen the change. Without crashes the mutant is correct,
  and faster.
check: committed entries are never lost
campaign: storm consensus
edits:
  - item: Machine::on_append
    replace: |-
      self.reply(from, MessageBody::Appended { index: last });
    with: |-
      self.send(from, MessageBody::Appended { index: last });
