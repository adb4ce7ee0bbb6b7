title: a checksum omits the trailing bytes
origin: >-
  TigerBeetle (Jepsen, 2025): the checksum did not cover the padding
mechanism: >-
  A record's payload is checksummed in 8-byte words, and the remainder is ignored. Bit rot there goes undetected.
check: >-
  bit rot: reads are correct or fail
campaign: storm crashes
edits:
  - item: Header::check_sum
    replace: |-
      checksum.update(payload);
    with: |-
      checksum.update(&payload[..payload.len() & !7]);
  - item: encode
    replace: |-
      checksum.update(&buffer[start + 4..]);
    with: |-
      let payload = &buffer[start + HEADER_BYTES..];
      checksum.update(&buffer[start + 4..start + HEADER_BYTES]);
      checksum.update(&payload[..payload.len() & !7]);
