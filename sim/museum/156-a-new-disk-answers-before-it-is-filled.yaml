title: a new disk answers before it is filled
origin: >-
  our own design, until epochs had disks: 115 of 200 acknowledged writes read as missing after one lost disk
mechanism: >-
  A node that has lost its disk answers at once that it never had anything, and that counts towards a quorum.
check: lost writes; stale reads
campaign: storm run over the library
edits:
  - item: Placement::configuration
    replace: |-
      let configuration = if self.is_moving() || self.new_disks.values().any(|new| new.instead_of != 0)
    with: |-
      let configuration = if self.is_moving() || self.new_disks.values().any(|new| new.instead_of == u64::MAX)
