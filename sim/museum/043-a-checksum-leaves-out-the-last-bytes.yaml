title: a checksum leaves out the last bytes of what it covers
origin: >-
  TigerBeetle (Jepsen, 2025): the checksum did not cover the padding
mechanism: >-
  The payload of a record is summed in words of eight bytes, and what is left of it is not summed at all. Bit
  rot there is read as the truth.
check: >-
  bit rot: what is read is right, or refused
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
