title: a duplicate unconditional write is applied twice
origin: Ongaro's thesis, section 6.3; etcd, issue 18424 (a client's retry of a write that had been applied breaks what it promises)
mechanism: >-
  The state machine deduplicates client requests, except unconditional writes, which it assumes are idempotent. A node
  retries after half a second without a response, and both requests enter the log with another client's acknowledged
  write between them. The older value returns.
check: a write happens once
campaign: storm run
edits:
  - item: Metadata::apply_entry
    replace: |-
      let remembered: Option<Remembered> = self.table.get(&name);
    with: |-
      let is_repeatable = matches!(proposal.command, Command::Set { expected: None, .. });
      let remembered: Option<Remembered> = self.table.get(&name).filter(|_| !is_repeatable);
