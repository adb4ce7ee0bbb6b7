title: any attempt may decline a write
origin: >-
  this design: requests that apply once
mechanism: >-
  The coordinator passes on the late refusal of the first attempt, while the second is still applied.
check: linearizable; reference models
campaign: storm fuzz swarm
edits:
  - item: Routed::on_reply
    replace: |-
      is_latest || is_read || reply.is_applied()
    with: |-
      true || reply.is_applied()
