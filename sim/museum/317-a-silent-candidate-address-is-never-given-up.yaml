title: a silent candidate address is never given up
origin: "this design: the choice between a member's recorded address and a candidate"
mechanism: >-
  A node without a leader tries the outdated address in its configuration file for a member that is briefly unreachable,
  or it follows a copy that then stops. It never returns to the recorded address, so it cannot reach that member until it
  restarts or the member's recorded address changes.
check: availability after the fault has ended
campaign: ""
blind: true
edits:
  - item: Routes::tick
    replace: |-
      return silence < TRIAL;
    with: |-
      return true;
