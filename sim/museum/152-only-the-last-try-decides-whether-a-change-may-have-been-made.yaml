title: only the last try decides whether a change may have been made
origin: our own design invites it (we had a case of it ourselves); ScyllaDB, issue 7258, is like it (a write that failed with an error appeared later)
mechanism: >-
  A node that passes a change on to the leader remembers whether somebody may have taken it. Here it begins to remember anew with each
  try. It asks the leader, hears nothing, asks again, and by then knows of no leader at all, so that the time is up with a try that
  certainly did nothing. It says that the change was not made. The first leader had it in its log, and the next one commits it: the
  client has done something else instead, and both happen.
check: what is reported as not applied never appears
campaign: storm run
edits:
  - item: Group::request
    replace: |-
      let mut may_have_applied = false;
    with: ""
  - item: Group::request
    replace: |-
      let reply = match leader
    with: |-
      let mut may_have_applied = false;
      let reply = match leader
