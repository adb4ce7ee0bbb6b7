title: a rejection counts as an acknowledgement
origin: >-
  MongoDB 2.4 (Jepsen, 2013): a network error was counted as an acknowledgement
mechanism: >-
  Every replica response counts towards a write's consistency level, including errors.
check: lost writes; availability of requests that must be rejected
campaign: storm run over the library
edits:
  - item: WriteAnswer::is_stored
    replace: |-
      matches!(self.said, Said::Applied | Said::Superseded(_))
    with: |-
      !matches!(self.said, Said::Nothing)
