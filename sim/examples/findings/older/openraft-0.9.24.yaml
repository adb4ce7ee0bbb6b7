# openraft 0.9.24 commits an entry that is on no quorum of disks.
name: commit-without-quorum
seed: 27
cluster: { nodes: 6 }
network: { latency: { median: 500us, p99: 25ms }, loss: 0.1%, duplicate: 0% }
disk: { latency: { median: 1ms, p99: 50ms } }
workload:
  clients: 5
  duration: 10s
  rate: 100/s
  timeout: 1s
  keys: 64
  value_bytes: 1000..100000
actions:
  - { at: 9.707366s, node: n2, do: elect }
faults:
  - { at: 7.225919s, for: 1.976211s..4.456083s, partition_one_way: { from: [n5, n1, n6], to: [n3] } }
  - { at: 683.525ms, for: 691.486ms..1.256236s, partition_one_way: { from: [n1, n3, n4, n6], to: [n2, n5] } }
  - { at: 3.054596s, for: 3.253472s..4.024679s, majorities_ring: {} }
