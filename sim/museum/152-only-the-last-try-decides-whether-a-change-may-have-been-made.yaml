title: only the last attempt decides whether a change is indeterminate
origin: >-
  a risk in this design (Stormglass had such a bug); ScyllaDB, issue 7258, is similar (a write that failed with an error
  appeared later)
mechanism: >-
  A node that forwards a change to the leader tracks whether it may have been accepted, but the mutant resets that on
  each attempt. The first attempt gets no response, and the last finds no leader, so the node reports not applied. The
  first leader had logged the change and the next commits it, after the client has acted on the failure.
check: a write reported as not applied never appears
campaign: storm run
edits:
  - item: Group::execute
    replace: |-
      let mut may_have_applied = false;
    with: ""
  - item: Group::execute
    replace: |-
      let reply = match leader
    with: |-
      let mut may_have_applied = false;
      let reply = match leader
