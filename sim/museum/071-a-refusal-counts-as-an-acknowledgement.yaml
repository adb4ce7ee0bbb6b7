title: a refusal counts as an acknowledgement
origin: >-
  MongoDB 2.4 (Jepsen, 2013): a network error was counted as an acknowledgement
mechanism: Every replica that has answered a write counts towards its level, whatever it said.
check: lost writes; availability of what must be refused
campaign: storm run over the library
edits:
  - item: WriteAnswer::is_stored
    replace: |-
      matches!(self.said, Said::Applied | Said::Superseded(_))
    with: |-
      !matches!(self.said, Said::Nothing)
