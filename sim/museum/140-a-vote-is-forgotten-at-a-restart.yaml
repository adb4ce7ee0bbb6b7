title: a vote is forgotten at a restart
origin: >-
  NodeDB, issue 161 (term and vote were returned for persisting, but never persisted); RobustMQ, pull request 2039, is
  similar
mechanism: >-
  A restarted node loads its term but not its vote. It votes for one candidate, crashes, restarts during the same
  election and votes for another. Two leaders of one term commit different entries at the same index, and an
  acknowledged change is replaced. Needs two candidates and a crash between their requests.
check: a term has one leader at most
campaign: storm consensus
edits:
  - item: Machine::new
    replace: |-
      assert!(hard_state.term >= log.last_term(), "{id}: the log is of a later term than the node has seen");
    with: |-
      assert!(hard_state.term >= log.last_term(), "{id}: the log is of a later term than the node has seen");
      // The candidate that got this vote has won or lost by now.
      let hard_state = HardState { vote: None, ..hard_state };
