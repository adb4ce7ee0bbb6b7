title: a patch test passes on a prefix of a list
origin: >-
  JSON Patch (RFC 6902, section 4.6): arrays are equal if they have the same number of values, and each is equal
mechanism: >-
  The two lists are zipped, which stops at the end of the shorter one.
check: phantom_reads
campaign: storm fuzz scenarios/documents-index-under-faults.yaml
edits:
  - item: Json::is_same
    replace: |-
      if one.len() != other.len() {
          return Ok(false);
      }
      for
    with: |-
      for
