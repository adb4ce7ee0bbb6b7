title: the checksum of a block is not checked where it is not compressed
origin: >-
  CORDS (Ganesan and others, FAST 2017): corrupted blocks were returned to clients
mechanism: >-
  The checksum of a block is compared only where decompression would fail on damaged bytes anyway. An
  uncompressed block is believed.
check: >-
  bit rot: what is read is right, or refused
campaign: storm crashes
edits:
  - item: check
    replace: |-
      if stored != computed
    with: |-
      if stored != computed && checked[body_bytes] != Compression::None.kind()
