title: a follower says that it has entries before they are synced
origin: TiKV, issue 994 (a follower answered before its log was synced); Camunda, issue 4160; NATS 2.12 (Jepsen, 2025) is like it
mechanism: >-
  What a follower answers to new entries goes out with the messages that promise nothing, before its disk has them, and not after the
  sync. The leader counts it, commits, and tells the client. The power goes at the follower, and then at the leader: a majority of those
  who are left has never heard of the change. While nobody crashes all is well, and faster.
check: what is committed stays
campaign: storm consensus
edits:
  - item: Machine::on_append
    replace: |-
      self.reply(from, MessageBody::Appended { index: last });
    with: |-
      self.send(from, MessageBody::Appended { index: last });
