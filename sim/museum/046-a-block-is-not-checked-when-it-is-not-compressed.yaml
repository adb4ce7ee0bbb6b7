title: the checksum of an uncompressed block is not verified
origin: >-
  CORDS (Ganesan and others, FAST 2017): corrupted blocks were returned to clients
mechanism: >-
  A block's checksum is verified only if it is compressed, where decompression would fail on corrupt bytes anyway.
check: >-
  bit rot: reads are correct or fail
campaign: storm crashes
edits:
  - item: check
    replace: |-
      if stored != computed
    with: |-
      if stored != computed && checked[body_bytes] != Compression::None.kind()
