title: a refusal that may have applied is reported as not applied
origin: "this design: the outcome of a write that every replica refuses"
mechanism: >-
  The coordinator looks only for acknowledgements, and ignores that a refusing replica may have stored the row. If a log
  write or sync fails on one replica and the others refuse too, or there are no others, the client is told that the write
  was not applied. The row appears when that replica recovers its log.
check: a write reported as not applied never appears
campaign: ""
blind: true
edits:
  - item: WriteOperation::refused
    replace: |-
      answer.is_stored() || answer.may_have_applied
    with: |-
      answer.is_stored()
