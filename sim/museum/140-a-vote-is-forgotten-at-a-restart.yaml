title: a vote is forgotten at a restart
origin: NodeDB, issue 161 (term and vote were handed out to be kept, and nobody kept them); RobustMQ, pull request 2039, is like it
mechanism: >-
  A node that starts takes its term from the disk, and thinks itself free to vote: whoever it voted for has been elected long ago, or
  has not. But the election may still be going on. It votes for one candidate, crashes, is back within the time of an election, and
  votes for the other one in the same term. Two leaders of one term write different entries at the same place, each with a majority, and
  an acknowledged change is replaced by another. It takes two candidates at once and a crash between them.
check: a term has one leader at most
campaign: storm consensus
edits:
  - item: Machine::new
    replace: |-
      assert!(hard_state.term >= log.last_term(), "{id}: the log is of a later term than the node has seen");
    with: |-
      assert!(hard_state.term >= log.last_term(), "{id}: the log is of a later term than the node has seen");
      // Whoever it voted for leads by now, or never will.
      let hard_state = HardState { vote: None, ..hard_state };
