title: recovery continues past a torn record
origin: >-
  RocksDB HISTORY: recovery went on past a truncated record and left a hole
mechanism: >-
  The record torn by a power loss is followed by an intact one that the disk wrote first. Recovery replays it, so later
  writes are present and earlier ones are missing.
check: a prefix of what was written, without holes
campaign: storm crashes
edits:
  - item: Chain::accept
    replace: |-
      if let Some(expected) = self.next_sequence.filter(|expected| *expected != found)
    with: |-
      if let Some(expected) = self.next_sequence.filter(|expected| *expected > found)
  - item: walk
    replace: |-
      return Ok(judge(reader.number(), evidence));
    with: |-
      if let Some(next) = evidence.next_record.filter(|_| !has_successor && !evidence.proven_by_record) {
          reader.skip_to(next);
          continue;
      }
      return Ok(judge(reader.number(), evidence));
