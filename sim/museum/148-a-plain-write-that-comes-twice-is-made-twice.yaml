title: a plain write that comes twice is made twice
origin: Ongaro's thesis, section 6.3; etcd, issue 18424 (a client's retry of a write that had been applied breaks what it promises)
mechanism: >-
  Whoever applies the log looks whether a client's request was applied before, except for writes without a condition: to set the same
  value twice is to set it once. It is not when somebody else has set another value between. A node asks the leader, hears nothing for
  half a second, and asks again; both requests are in the log, with another client's write between them, which was acknowledged and
  read. Then the older value is back.
check: a write happens once
campaign: storm run
edits:
  - item: Metadata::apply
    replace: |-
      let remembered: Option<Remembered> = self.table.get(&name);
    with: |-
      let is_repeatable = matches!(proposal.command, Command::Set { expected: None, .. });
      let remembered: Option<Remembered> = self.table.get(&name).filter(|_| !is_repeatable);
