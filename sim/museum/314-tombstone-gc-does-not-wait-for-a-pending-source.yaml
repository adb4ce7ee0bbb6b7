title: tombstone GC does not wait for a pending source
origin: "this design: GC watermarks and the hand-over of partitions"
mechanism: >-
  A partition moves while an old replica is down, and that replica has the only copy of a write at `one`. The current
  replicas close the GC watermark above that write. When the source returns, its row is taken for a purged one and
  dropped, and the source then deletes its copy.
check: durability
campaign: ""
blind: true
edits:
  - item: AntiEntropy::next_watermark
    replace: |-
      placement.has_backlog(partition)
    with: |-
      false
