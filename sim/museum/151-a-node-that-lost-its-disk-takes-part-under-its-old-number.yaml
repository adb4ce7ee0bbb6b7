title: a node that lost its disk takes part under its old number
origin: etcd, issue 3504 (a member with an empty data directory came back as who it had been); Redpanda and RabbitMQ warn of the same
mechanism: >-
  Every disk has a number, and a message says which it is for and which it comes from. Here nobody looks at either: a node is who its
  address says. One whose disk was replaced has forgotten whom it voted for and what it had acknowledged, and goes on as a voter. It
  elects a leader that lacks a committed entry, which it had helped to commit. Nobody notices that the disk is another one, so nobody
  takes the node back as a new one either.
check: what is acknowledged stays while a majority keeps its disks
campaign: storm run
edits:
  - item: Participant::hear
    replace: |-
      if message.to_disk != self.identity.disk || !is_known || message.said.is_none()
    with: |-
      if !is_known || message.said.is_none()
  - item: Participant::hear
    replace: |-
      if message.is_answer() {
          // An answer counts for the disk that the question was for. Questions of a disk that this node has not heard of
          // are as good as any: it may be behind.
          if self.members.get(&from).is_some_and(|member| member.disk != message.from_disk) {
              return;
          }
      } else
    with: |-
      if !message.is_answer()
