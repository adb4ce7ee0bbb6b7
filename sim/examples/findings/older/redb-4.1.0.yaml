# redb 4.1.0 cannot be opened after a power loss while the file grows.
name: power-loss-while-growing
seed: 430
cluster: { nodes: 1 }
network: { latency: { median: 500us, p99: 5ms }, loss: 0.1%, duplicate: 0% }
disk: { latency: { median: 10ms, p99: 100ms } }
workload:
  clients: 6
  duration: 10s
  rate: 100/s
  timeout: 1s
  keys: 16
  value_bytes: 16..4000
settings:
  changes: "8"
  quick_repair: "true"
actions:
  - { at: 322.875ms, node: n1, do: persistent_savepoint }
  - { at: 323.01ms, node: n1, do: compact }
  - { at: 461.982ms, node: n1, do: ephemeral_savepoint }
  - { at: 529.313ms, node: n1, do: check_integrity }
  - { at: 1.353582s, node: n1, do: ephemeral_savepoint }
  - { at: 1.39165s, node: n1, do: ephemeral_savepoint }
  - { at: 1.455941s, node: n1, do: ephemeral_savepoint }
  - { at: 1.698703s, node: n1, do: compact }
  - { at: 2.029347s, node: n1, do: ephemeral_savepoint }
  - { at: 2.203873s, node: n1, do: compact }
  - { at: 3.051097s, node: n1, do: persistent_savepoint }
  - { at: 3.228402s, node: n1, do: ephemeral_savepoint }
  - { at: 3.23339s, node: n1, do: compact }
  - { at: 3.554759s, node: n1, do: check_integrity }
  - { at: 3.881374s, node: n1, do: persistent_savepoint }
  - { at: 4.533309s, node: n1, do: check_integrity }
  - { at: 4.542243s, node: n1, do: persistent_savepoint }
  - { at: 4.633775s, node: n1, do: compact }
  - { at: 4.65296s, node: n1, do: check_integrity }
  - { at: 4.660709s, node: n1, do: ephemeral_savepoint }
  - { at: 4.835236s, node: n1, do: compact }
  - { at: 5.104255s, node: n1, do: persistent_savepoint }
  - { at: 7.325605s, node: n1, do: ephemeral_savepoint }
  - { at: 7.677242s, node: n1, do: ephemeral_savepoint }
  - { at: 7.722752s, node: n1, do: ephemeral_savepoint }
  - { at: 7.793042s, node: n1, do: compact }
  - { at: 8.05398s, node: n1, do: persistent_savepoint }
  - { at: 8.054581s, node: n1, do: check_integrity }
  - { at: 8.689257s, node: n1, do: compact }
  - { at: 9.913253s, node: n1, do: compact }
faults:
  - { at: 3.236091s, rolling_restart: { power: lost, down: 1ms..500ms, between: 276.367ms..516.953ms } }
  - { when: { node: any, operation: sync, count: 1 }, from: 3.0007s, crash: { node: all, power: lost, down: 295.757ms..485.017ms } }
  - { when: { node: any, operation: append, count: 10 }, from: 2.835433s, rolling_restart: { power: lost, down: 1ms..500ms, between: 339.514ms..675.35ms } }
  - { at: 7.723162s, rolling_restart: { power: kept, down: 1ms..500ms, between: 391.222ms..443.073ms } }
  - { when: { node: any, operation: append, count: 5 }, from: 8.949306s, crash: { node: all, power: lost, down: 309.518ms..2.569709s } }
  - { when: { node: any, operation: sync, count: 2 }, from: 0s, crash: { node: all, power: lost, down: 1.878ms..1.961ms } }
  - { every: 2.155402s..4.196343s, from: 0s, until: 9s, crash: { node: any, power: lost, down: 1.285362s..2.080948s } }
  - { at: 323.113ms, crash: { node: n1, power: lost, down: 150.061ms..246.972ms } }
  - { every: 813.391ms..1.307389s, from: 0s, until: 9s, crash: { node: n1, power: lost, down: 480.023ms..488.471ms } }
  - { when: { node: any, operation: sync, count: 2 }, from: 0s, rolling_restart: { power: kept, down: 1ms..500ms, between: 610.917ms..969.685ms } }
  - { at: 3.054461s, crash: { node: any, power: kept, down: 1.237ms..1.73ms, again: { after: 117.105ms..238.236ms, times: 2 } } }
  - { when: { node: any, operation: append, count: 30 }, from: 4.322518s, rolling_restart: { power: kept, down: 1ms..500ms, between: 675.22ms..876.089ms } }
  - { at: 4.148003s, crash: { node: n1, power: kept, down: 1.441818s..1.679943s } }
  - { at: 7.955457s, crash: { node: all, power: lost, down: 191.413ms..294.354ms } }
  - { at: 462.26ms, rolling_restart: { power: kept, down: 1ms..500ms, between: 353.001ms..598.374ms } }
  - { at: 2.991242s, crash: { node: all, power: kept, down: 1.796ms..1.872ms } }
  - { at: 4.542585s, crash: { node: any, power: kept, down: 1.193ms..1.922ms, again: { after: 1.487ms..2.726ms, times: 1 } } }
  - { when: { node: any, operation: sync, count: 49 }, from: 2.562856s, rolling_restart: { power: kept, down: 1ms..500ms, between: 65.596ms..414.707ms } }
  - { at: 4.65315s, crash: { node: all, power: kept, down: 253.498ms..320.37ms } }
  - { every: 2.429406s..3.700181s, from: 0s, until: 9s, rolling_restart: { power: kept, down: 1ms..500ms, between: 731.098ms..983.015ms } }
  - { at: 1.701317s, rolling_restart: { power: lost, down: 1ms..500ms, between: 58.96ms..769.305ms } }
  - { at: 8.054875s, crash: { node: all, power: lost, down: 5.121ms..370.041ms } }
  - { at: 4.665413s, rolling_restart: { power: lost, down: 1ms..500ms, between: 161.367ms..372.872ms } }
  - { when: { node: any, operation: append, count: 2 }, from: 0s, rolling_restart: { power: lost, down: 1ms..500ms, between: 589.128ms..839.21ms } }
  - { at: 7.360345s, rolling_restart: { power: kept, down: 1ms..500ms, between: 34.324ms..53.423ms } }
