title: a setting of the cluster falls back to an older value after a newer one was acknowledged
origin: >-
  jetcd 0.8.2 (Jepsen, 2024): requests that are safe to make twice by themselves are not when others come in between
mechanism: >-
  What became of a client's last request is remembered, so that a copy of it does nothing. For a setting that is written
  without a condition it is not.
check: linearizable; stale_reads; lost_writes
campaign: storm fuzz scenarios/a-late-copy-of-a-change-does-not-undo-the-next-one.yaml
blind: true
edits:
  - item: Metadata::apply
    replace: |-
      self.table.put(name, &Remembered { sequence: proposal.sequence, index, refused });
    with: |-
      if !matches!(proposal.command, Command::Set { expected: None, .. }) {
          self.table.put(name, &Remembered { sequence: proposal.sequence, index, refused });
      }
