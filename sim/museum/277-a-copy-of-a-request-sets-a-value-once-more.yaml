title: a cluster setting reverts after a newer value was acknowledged
origin: >-
  jetcd 0.8.2 (Jepsen, 2024): requests that are idempotent in isolation are not when others interleave
mechanism: >-
  The result of each client's last request is kept for deduplication, except for unconditional writes of a setting.
check: linearizable; stale_reads; lost_writes
campaign: storm fuzz scenarios/metadata-duplicate-proposal.yaml
blind: true
edits:
  - item: Metadata::apply_entry
    replace: |-
      self.table.put(name, &Remembered { sequence: proposal.sequence, index, refused });
    with: |-
      if !matches!(proposal.command, Command::Set { expected: None, .. }) {
          self.table.put(name, &Remembered { sequence: proposal.sequence, index, refused });
      }
