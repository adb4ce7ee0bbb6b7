title: a test of a patch holds for the beginning of a list
origin: >-
  JSON Patch (RFC 6902, section 4.6): arrays are equal if they have the same number of values, and each is equal
mechanism: >-
  Both lists are gone through side by side, which ends with the shorter one.
check: phantom_reads
campaign: storm fuzz scenarios/documents-are-found-whatever-fails.yaml
edits:
  - item: Json::is_same
    replace: |-
      if one.len() != other.len() {
          return Ok(false);
      }
      for
    with: |-
      for
