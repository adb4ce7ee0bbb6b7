title: the floor passes an unanswered write
origin: >-
  this design: requests that apply once
mechanism: >-
  A later write of the same coordinator removes the receipt of an unanswered one, whose outcome is then unknown.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: RequestNumbers::next
    replace: |-
      RequestId { origin: self.origin, number, attempt: 0, floor, deadline }
    with: |-
      RequestId { origin: self.origin, number, attempt: 0, floor: floor.max(number), deadline }
