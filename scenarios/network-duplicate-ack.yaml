name: an acknowledgement that arrives twice counts once
about: >-
  Every reply is duplicated while one of three replicas is down. Two replicas send at least three acknowledgements, but no write at `all`
  may succeed, because the coordinator counts replicas and not replies.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8 }
workload: { clients: 6, duration: 6s, consistency: { read: quorum, write: all } }
faults:
  - { at: 3s, duplicate: { message: replica_reply } }
  - { at: 3s, crash: { node: n3, down: 2900ms } }
expect:
  lost_writes: 0
  availability: [{ kind: write, during: 3.1s..4.5s, is: "<= 0%" }]
