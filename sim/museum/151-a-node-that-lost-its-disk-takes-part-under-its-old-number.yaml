title: a node that lost its disk rejoins under its old identity
origin: >-
  etcd, issue 3504 (a member with an empty data directory rejoined under its old identity); Redpanda and RabbitMQ warn
  of the same
mechanism: >-
  Messages carry the source and destination disk ids, but the mutant ignores both and identifies nodes by address. A
  node with a replaced disk has lost its vote and log, yet remains a voter. It helps elect a leader that lacks an entry
  that it had helped commit. The replacement goes undetected, so the node is never re-added as a new member.
check: acknowledged writes survive while a majority keeps its disks
campaign: storm run
edits:
  - item: Participant::hear
    replace: |-
      if message.to_disk != local.identity.disk || !is_known || message.said.is_none()
    with: |-
      if !is_known || message.said.is_none()
  - item: Participant::hear
    replace: |-
      if message.is_answer() && local.members.get(&from).is_some_and(|member| member.disk != message.from_disk) {
          probe("metadata: a reply from a replaced disk is ignored");
          return;
      }
    with: ""
