name: two skewed clocks of five stop only their own nodes
about: >-
  Two of five clocks are 400 ms ahead, and both nodes stop coordinating writes because they differ from most others.
  Each of the other three sees two skewed and two matching clocks, is in the majority, and continues. A node that
  sampled all five clocks but used the majority of a key's three replicas as its threshold would stop too, and no node
  would accept writes. CockroachDB nodes have stopped after counting only some of their peers. Writes made before the
  two nodes detect their skew shadow newer ones for a while, so ordering is not checked.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 64, max_clock_offset: 500ms }
network: { latency: { median: 1ms, p99: 5ms } }
clocks:
  - { node: n1, skew: 400ms }
  - { node: n2, skew: 400ms }
workload:
  clients: 6
  duration: 15s
  rate: 200/s
  keys: { count: 64, distribution: uniform }
  mix: { read: 50, write: 50 }
  consistency: { read: quorum, write: quorum }
expect:
  availability:
    - { kind: write, through: [n1, n2], is: "<= 5%" }
    - { kind: write, through: [n3, n4, n5], is: ">= 90%" }
    - { kind: read, is: ">= 99%" }
  converged: true
