# Every probe of the engine and the node, with how many of 10,000 generated seeds hit it. The search aims faults at the rare ones.
# A probe that no generated scenario can hit has the reason instead. To measure again:
#
#   storm fuzz swarm --seeds 1..5000 --out out/probes
#   storm report campaign out/probes --update-probes sim/runner/src/world/probes.yaml
"backfill: another pass begins": 1169
"backfill: documents are converted": 1169
"backup: restored metadata is marked": 520
"backup: the manifest is stored": 553
"backup: the metadata is copied": 553
"backup: the tables of a checkpoint are held": 2988
"cells: a new epoch interrupts reclaiming": 15
"cells: a page is cut at its limit": 92
"cells: dropped cells are removed": 1516
"command: AcceptLoss": 92
"command: AddNode": 359
"command: AddNodeInZone": 13
"command: AddReplacement": 0
"command: AlterFamilies": 479
"command: AlterKeyspace": 780
"command: Balance": 935
"command: CaughtUp": 130
"command: Compare": 3117
"command: CreateIndex": 1169
"command: CreateKeyspace": 4154
"command: CreateKeyspaceOfKind": 3938
"command: CreateKeyspaceOfModel": "Every data model of this build has a kind of its own, so no keyspace is created by the name of a model."
"command: DiskFilled": 520
"command: DiskRolledBack": 17
"command: DiskStarted": 10000
"command: DrainNode": 456
"command: DropIndex": 650
"command: DropKeyspace": 884
"command: GiveUpMoving": 114
"command: KnowDisk": 365
"command: Migrate": 1169
"command: MoveNode": 234
"command: MovePartitions": 548
"command: OpenGate": 565
"command: PartitionsFilled": 650
"command: Place": 365
"command: Reinstate": 0
"command: ReleaseName": 189
"command: RemoveNode": 189
"command: ReplaceDisk": 520
"command: Resize": 130
"command: RestoreSchemaVersion": 0
"command: ResumeNode": 390
"command: Rules": 2137
"command: Set": 1026
"command: SetPrincipal": 130
"command: SetReplication": 200
"command: SetSchema": 780
"command: SetZone": 5
"command: Shrink": 13
"command: Truncate": 390
"command: Weigh": 308
"commit: a full disk refuses puts": 2468
"commit: a group finds no space for its append": 390
"commit: a group is refused before its append": 3637
"commit: a group is retried on the reserve": 2338
"commit: a memtable is frozen": 9642
"commit: a memtable switch fails": 1819
"commit: a memtable switch is retried on the reserve": 910
"commit: a precondition cannot be read": 260
"commit: a precondition fails": 8442
"commit: an append or its sync fails": 3247
"commit: the final seal finds no space": 5
"commit: too many memtables await a flush": 2078
"compaction: a job fails": 1819
"compaction: a manifest edit fails": 780
"compaction: a merge cannot write its tables": 1559
"compaction: an output cannot be opened": 260
"compaction: tables are dropped without a merge": "It needs FIFO compaction or the engine's own expiry, and a node uses neither. `storm crashes` uses both."
"compaction: tables move to another level": 1559
"compaction: the inputs of a failed job are set aside": 1559
"compaction: the inputs of a merge are removed": 7590
"compaction: the oldest job report is dropped": 1819
"coordinator: a late read repair is sent": 1607
"coordinator: a read meets a newer epoch": 485
"coordinator: a read reply arrives after the deadline": 19
"coordinator: a read writes the newest row back": 3507
"coordinator: a refused write may have been applied": 2092
"coordinator: a write loses to a suspect clock": 52
"coordinator: a write meets a newer epoch": 804
"coordinator: a write times out": 4029
"coordinator: a write-back meets a newer epoch": 75
"coordinator: an operation restarts in a newer epoch": 1559
"disk check: a new address is reported": 234
"disk check: a rolled-back disk is replaced": 41
"disk check: a witness contradicts the disk": 35
"disk check: an old copy of the data is detected": 3
"disk check: an unrecorded start is succeeded": 4365
"disk check: storing an incarnation is retried": 86
"disk check: the group confirms the disk": 10000
"flush: a failed attempt is retried": 2468
"flush: a manifest edit fails": 780
"flush: a table cannot be opened": 1949
"flush: a table cannot be written": 1429
"flush: durably deleted ranges are left out": 18
"flush: the manifest names the new tables": 9642
"forwarding: a failed request is proposed locally": 342
"forwarding: the proposer does not answer": 348
"healing: a lost row is rebuilt": 63
"healing: a new epoch is requested as a fence": 97
"healing: a range replacement is retried": 9
"healing: a released block ends a pass": 19
"healing: a source fails to send a page": 7
"healing: index entries are derived again": 23
"healing: system records are rebuilt": 69
"healing: too few replicas hold a range": 45
"hints: a batch cannot be stored": 1790
"hints: a hint is passed on to another replica": 910
"hints: a node is told of writes without hints": 1864
"hints: delivered hints are removed": 5077
"hints: stored hints cannot be read": 7
"hints: there is no room for a hint": 1429
"index: a build begins": 1169
"index: a build completes": 1169
"index: a page of entries races with a write": 650
"index: a stale entry is swept": "A row and its index entry must both be corrupt, and the entry become readable again, as in `scenarios/fixed/swarm-1141074.yaml`."
"index: the entries of a dropped index are removed": 650
"keyspaces: a deletion is retried": 63
"keyspaces: the rows of a dropped keyspace are deleted": 1066
"manifest: CURRENT switches to a new manifest": 10000
"manifest: a failed edit stops all writes": 1039
"manifest: a leftover pointer file is removed": 520
"manifest: a torn edit is ignored": 910
"manifest: an append without space is undone": 520
"manifest: an edit is retried on the reserve": 390
"metadata: a cluster is bootstrapped": 10000
"metadata: a member rejoins a recovered cluster": 13
"metadata: a member stops because its state diverged": "It needs a forked Raft log, and no generated scenario rolls back enough voters for that. `sim/tests/full_runs/forks.rs` does."
"metadata: a new disk joins the cluster": 610
"metadata: a placement is fetched from a peer": 780
"metadata: a replica has caught up with its backlog": 130
"metadata: a reply from a replaced disk is ignored": 3
"metadata: a request has an unknown outcome": 2858
"metadata: a restart loads the state from the snapshot": 177
"metadata: a restored node restarts the cluster": 520
"metadata: a snapshot is stored in pieces": 3117
"metadata: a snapshot replaces the state": 1169
"metadata: a source is abandoned": 92
"metadata: a survivor starts a new group": 520
"metadata: an abandoned source is reinstated": 0
"metadata: an epoch begins for a hand-over": 2394
"metadata: the log is discarded for a new disk id": 43
"paxos: a ballot is preempted": 1020
"paxos: a ballot reaches its deadline": 1305
"paxos: a prepare times out and is retried": 1151
"paxos: a promised ballot skips the prepare phase": 1596
"paxos: a proposal is below the GC watermark": 11
"paxos: a proposer meets a newer epoch": 780
"paxos: a read asks silent acceptors again": 724
"paxos: a read finds a row that is not chosen": 1819
"paxos: a read finds an expired row": 764
"paxos: a request is answered by another's batch": 1169
"paxos: a request times out in the queue": 542
"paxos: a retry finds its earlier write applied": 520
"paxos: a vote cannot be stored": 1277
"paxos: a vote races with another write": 1773
"paxos: an accept is sent again": 520
"paxos: an accept promises the next ballot": 1881
"paxos: an acceptor promises a ballot": 2775
"paxos: an acceptor refuses a prepare": 1596
"paxos: an acceptor refuses an accept": 1169
"paxos: an acceptor sees a duplicate accept": 390
"paxos: an obsolete promise is removed": 1689
"paxos: idle proposal queues are evicted": 650
"paxos: later writes hide an outcome": 21
"paxos: too many acceptors refuse": 1169
"placement: a node enters an epoch": 10000
"placement: storing an epoch is retried": 342
"placement: the stored record is deleted": 520
"raft: a candidate becomes the leader": 10000
"raft: a candidate loses an election": 390
"raft: a candidate starts a term": 10000
"raft: a follower adopts a newer term": 7436
"raft: a follower installs a snapshot": 1169
"raft: a follower rejects an append": 5602
"raft: a follower stores part of a snapshot": 520
"raft: a follower truncates conflicting entries": 390
"raft: a joint membership is left": 1039
"raft: a leader backs up after a conflict": 5499
"raft: a leader is no longer a voter": 114
"raft: a leader loses its quorum": 390
"raft: a leader steps down": 780
"raft: a membership change begins": 1039
"raft: a node starts a pre-vote": 10000
"raft: a stale leader is told of a newer term": 390
"raft: a vote is granted": 6104
"raft: leadership is handed over": 189
"raft: the log is compacted": 2468
"raft: the window of appends is full": 1072
"reclaim: a flush finds no space": 130
"reclaim: a fully deleted table is dropped": 1169
"reclaim: a table cannot be replaced": 780
"reclaim: a table is rewritten without deleted rows": 2338
"reclaim: deletions rely on the WAL alone": 130
"reclaim: quarantined blocks are removed": 29
"recovery: a full disk is cleared of leftovers": 910
"recovery: an orphaned file is removed": 8872
"recovery: an uncopied segment forces a flush": 37
"recovery: the disk is still full": 37
"release: a new epoch interrupts a hand-over": 120
"release: a partition is deleted": 542
"release: rows are offered to the new replicas": 154
"repair: a comparison meets a newer epoch": 910
"repair: a pass closes a GC watermark": 5325
"repair: a replica is left out of a comparison": 910
"repair: a replica misses a watermark step": 130
"repair: a replica shortens a page": 872
"repair: replicas differ after the last round": 6
"repair: rows are sent to a replica that lacks them": 3377
"repair: the local page cannot be read": 365
"replica: a GC watermark is raised durably": 5455
"replica: a page of rows races with a write": 1459
"replica: a purged row is not taken back": 15
"replica: a put cannot be stored": 3283
"replica: a put races with another write": 5585
"replica: a removal races with a write": 130
"replica: a request arrives during a rebuild": 780
"replica: a write arrives for a purged key": 260
"replica: a write is below the GC watermark": 130
"replica: a write is too far ahead of the clock": 260
"replica: an epoch could not be stored": 314
"replica: an unconfirmed disk refuses a request": 177
"replica: another disk is registered for the node": 29
"replica: storing an epoch times out": 9
"replica: the newest write is ahead of the clock": 0
"request: Cells": 2035
"request: Change": 1699
"request: ClusterBackup": 565
"request: Delete": 7533
"request: ExchangeMarks": 7009
"request: Get": 8832
"request: GetBatch": 1340
"request: Hot": 4935
"request: IndexStatus": 530
"request: Maintenance": 3377
"request: Metadata": 2986
"request: MigrationReport": 354
"request: NodeBackup": 582
"request: NodeStatus": 4941
"request: Put": 10000
"request: PutBatch": 1271
"request: ReadPage": 1676
"request: Register": 1812
"request: Repair": 9611
"request: Scan": 1761
"request: SystemTable": 4941
"request: WriteBatch": 1191
"restore: a newer value is kept": 69
"restore: a request fails for good": 7
"restore: a request is retried": 114
"restore: the keyspace is created": 120
"scan: a failed read of a row is retried": 910
"scan: a page comes from a newer epoch": 217
"scan: a page of dead rows is skipped": 946
"scan: rows that differ are read again": 2006
"scan: too many replicas refuse": 713
"space: a full disk has room again": 2078
"space: a write waits for the reserve": 114
"space: the reserve cannot be filled": 260
"space: the reserve is given up": 2598
"streaming: a completed catch-up is reported": 130
"streaming: a completed fill is reported": 1039
"streaming: a new epoch interrupts a transfer": 1169
"streaming: a page cannot be stored": 15
"streaming: a page times out": 130
"streaming: a report is retried": 47
"streaming: a row that the source purged is removed": 9
"streaming: a source refuses a page": 189
"streaming: a source refuses its inventory": 200
"streaming: a source's GC watermark is adopted": 1169
"streaming: an inventory continues on another page": 390
"streaming: an inventory page ends at its limit": 390
"streaming: finished progress is deleted": 1169
"streaming: purged siblings are dropped": 5
"swim: a node declared down renews its identity": 1039
"swim: the set of down nodes changes": 390
"table: a corrupt block is quarantined": 166
"table: a file is closed at the open-file limit": 3637
"table: a quarantined block is released": 126
"table: an open is retried with fewer files": 1299
"wal: a damaged copy is removed": "It needs damage to one file that exists only during an interrupted recovery. `engine/tests/storage/torn.rs` does that."
"wal: a damaged copy is written again": "It needs damage to one file that exists only during an interrupted recovery. `engine/tests/storage/torn.rs` does that."
"wal: a directory sync fails between removals": 520
"wal: a leftover copy replaces its segment": 650
"wal: a leftover temporary file is removed": 1949
"wal: a new segment finds no space": 910
"wal: a segment cannot be removed": 390
"wal: a segment with a torn header is set aside": 780
"wal: a torn tail is truncated": 3247
"wal: an append starts a new segment": 5602
"wal: an append without space is undone": 2598
"wal: an obsolete segment is removed": 9642
"wal: no space is left to copy the last segment": 64
"wal: recovery finds a corrupt segment": 0
"wal: the last segment is replaced by its copy": 8872
"wal: two reads of a segment differ": 5
"witness: peers vouch for a restarted disk": 6998
