# Every probe of the engine and the node, with how many of 10,000 generated seeds hit it. The search aims faults at the rare ones.
# A probe that no generated scenario can hit has the reason instead. To measure again:
#
#   storm fuzz swarm --seeds 1..5000 --out out/probes
#   storm report campaign out/probes --update-probes sim/runner/src/world/probes.yaml
"backfill: another pass begins": 1217
"backfill: documents are converted": 1035
"backup: restored metadata is marked": 505
"backup: the manifest is stored": 751
"backup: the metadata is copied": 751
"backup: the tables of a checkpoint are held": 2562
"cells: a new epoch interrupts reclaiming": 26
"cells: a page is cut at its limit": 26
"cells: dropped cells are removed": 1385
"command: AcceptLoss": 156
"command: AddNode": 104
"command: AddNodeInZone": 5
"command: AddReplacement": 0
"command: AlterFamilies": 285
"command: AlterKeyspace": 505
"command: Balance": 1255
"command: CaughtUp": 285
"command: Compare": 1993
"command: CreateIndex": 1398
"command: CreateKeyspace": 3700
"command: CreateKeyspaceOfKind": 3687
"command: CreateKeyspaceOfModel": "Every data model of this build has a kind of its own, so no keyspace is created by the name of a model."
"command: DiskFilled": 363
"command: DiskRolledBack": 5
"command: DiskStarted": 9988
"command: DrainNode": 764
"command: DropIndex": 686
"command: DropKeyspace": 609
"command: GiveUpMoving": 143
"command: KnowDisk": 104
"command: Migrate": 1217
"command: MoveNode": 91
"command: MovePartitions": 777
"command: OpenGate": 699
"command: PartitionsFilled": 803
"command: Place": 402
"command: Reinstate": 0
"command: ReleaseName": 91
"command: RemoveNode": 104
"command: ReplaceDisk": 363
"command: Resize": 65
"command: RestoreSchemaVersion": 0
"command: ResumeNode": 686
"command: Rules": 1462
"command: Set": 725
"command: SetPrincipal": 65
"command: SetReplication": 104
"command: SetSchema": 1010
"command: SetZone": 39
"command: Shrink": 13
"command: Truncate": 246
"command: Weigh": 402
"commit: a full disk refuses puts": 2368
"commit: a group finds no space for its append": 363
"commit: a group is refused before its append": 3468
"commit: a group is retried on the reserve": 2213
"commit: a memtable is frozen": 8396
"commit: a memtable switch fails": 1087
"commit: a memtable switch is retried on the reserve": 143
"commit: a precondition cannot be read": 117
"commit: a precondition fails": 8552
"commit: an append or its sync fails": 2329
"commit: the final seal finds no space": 52
"commit: too many memtables await a flush": 1514
"compaction: a job fails": 1553
"compaction: a manifest edit fails": 427
"compaction: a merge cannot write its tables": 1100
"compaction: an output cannot be opened": 195
"compaction: tables are dropped without a merge": 104
"compaction: tables move to another level": 777
"compaction: the inputs of a failed job are set aside": 1191
"compaction: the inputs of a merge are removed": 6495
"compaction: the oldest job report is dropped": 1424
"coordinator: a late read repair is sent": 1126
"coordinator: a read meets a newer epoch": 246
"coordinator: a read reply arrives after the deadline": 13
"coordinator: a read writes the newest row back": 2885
"coordinator: a refused write may have been applied": 1191
"coordinator: a write loses to a suspect clock": 130
"coordinator: a write meets a newer epoch": 570
"coordinator: a write times out": 3455
"coordinator: a write-back meets a newer epoch": 39
"coordinator: an operation restarts in a newer epoch": 1850
"disk check: a new address is reported": 104
"disk check: a rolled-back disk is replaced": 26
"disk check: a witness contradicts the disk": 26
"disk check: an old copy of the data is detected": 3
"disk check: an unrecorded start is succeeded": 3092
"disk check: storing an incarnation is retried": 26
"disk check: the group confirms the disk": 9988
"flush: a failed attempt is retried": 2226
"flush: a manifest edit fails": 699
"flush: a table cannot be opened": 1242
"flush: a table cannot be written": 1126
"flush: durably deleted ranges are left out": 117
"flush: the manifest names the new tables": 8396
"forwarding: a failed request is proposed locally": 686
"forwarding: the proposer does not answer": 828
"healing: a lost row is rebuilt": 65
"healing: a new epoch is requested as a fence": 65
"healing: a range replacement is retried": 13
"healing: a released block ends a pass": 5
"healing: a source fails to send a page": 26
"healing: index entries are derived again": 13
"healing: system records are rebuilt": 52
"healing: too few replicas hold a range": 39
"hints: a batch cannot be stored": 803
"hints: a hint is passed on to another replica": 673
"hints: a node is told of writes without hints": 1488
"hints: delivered hints are removed": 4658
"hints: stored hints cannot be read": 5
"hints: there is no room for a hint": 1229
"index: a build begins": 1398
"index: a build completes": 1398
"index: a page of entries races with a write": 673
"index: a stale entry is swept": 13
"index: the entries of a dropped index are removed": 699
"keyspaces: a deletion is retried": 13
"keyspaces: the rows of a dropped keyspace are deleted": 790
"manifest: CURRENT switches to a new manifest": 10000
"manifest: a failed edit stops all writes": 764
"manifest: a leftover pointer file is removed": 596
"manifest: a torn edit is ignored": 570
"manifest: an append without space is undone": 259
"manifest: an edit is retried on the reserve": 130
"metadata: a cluster is bootstrapped": 9988
"metadata: a member rejoins a recovered cluster": 5
"metadata: a member stops because its state diverged": "It needs a forked Raft log, and no generated scenario rolls back enough voters for that. `sim/tests/full_runs/forks.rs` does."
"metadata: a new disk joins the cluster": 440
"metadata: a placement is fetched from a peer": 544
"metadata: a replica has caught up with its backlog": 285
"metadata: a reply from a replaced disk is ignored": 3
"metadata: a request has an unknown outcome": 1734
"metadata: a restart loads the state from the snapshot": 78
"metadata: a restored node restarts the cluster": 505
"metadata: a snapshot is stored in pieces": 3403
"metadata: a snapshot replaces the state": 1113
"metadata: a source is abandoned": 156
"metadata: a survivor starts a new group": 505
"metadata: an abandoned source is reinstated": 13
"metadata: an epoch begins for a hand-over": 1812
"metadata: the log is discarded for a new disk id": 26
"paxos: a ballot is preempted": 1656
"paxos: a ballot reaches its deadline": 2368
"paxos: a prepare times out and is retried": 1980
"paxos: a promised ballot skips the prepare phase": 1708
"paxos: a proposal is below the GC watermark": 13
"paxos: a proposer meets a newer epoch": 1255
"paxos: a read asks silent acceptors again": 1022
"paxos: a read finds a row that is not chosen": 2446
"paxos: a read finds an expired row": 790
"paxos: a request is answered by another's batch": 1656
"paxos: a request times out in the queue": 1488
"paxos: a retry finds its earlier write applied": 1268
"paxos: a vote cannot be stored": 880
"paxos: a vote races with another write": 2355
"paxos: an accept is sent again": 1579
"paxos: an accept promises the next ballot": 2174
"paxos: an acceptor promises a ballot": 3183
"paxos: an acceptor refuses a prepare": 2316
"paxos: an acceptor refuses an accept": 1915
"paxos: an acceptor sees a duplicate accept": 609
"paxos: an obsolete promise is removed": 2381
"paxos: idle proposal queues are evicted": 803
"paxos: later writes hide an outcome": 13
"paxos: too many acceptors refuse": 828
"placement: a node enters an epoch": 9988
"placement: storing an epoch is retried": 207
"placement: the stored record is deleted": 505
"raft: a candidate becomes the leader": 9988
"raft: a candidate loses an election": 195
"raft: a candidate starts a term": 9988
"raft: a follower adopts a newer term": 6158
"raft: a follower installs a snapshot": 1113
"raft: a follower rejects an append": 4852
"raft: a follower stores part of a snapshot": 440
"raft: a follower truncates conflicting entries": 233
"raft: a joint membership is left": 1178
"raft: a leader backs up after a conflict": 4800
"raft: a leader is no longer a voter": 182
"raft: a leader loses its quorum": 259
"raft: a leader steps down": 751
"raft: a membership change begins": 1191
"raft: a node starts a pre-vote": 9988
"raft: a stale leader is told of a newer term": 195
"raft: a vote is granted": 5615
"raft: leadership is handed over": 259
"raft: the log is compacted": 1398
"raft: the window of appends is full": 1424
"reclaim: a flush finds no space": 52
"reclaim: a fully deleted table is dropped": 777
"reclaim: a table cannot be replaced": 259
"reclaim: a table is rewritten without deleted rows": 1695
"reclaim: deletions rely on the WAL alone": 169
"reclaim: quarantined blocks are removed": 13
"recovery: a full disk is cleared of leftovers": 712
"recovery: an orphaned file is removed": 7439
"recovery: an uncopied segment forces a flush": 78
"recovery: the disk is still full": 169
"release: a new epoch interrupts a hand-over": 78
"release: a partition is deleted": 751
"release: rows are offered to the new replicas": 220
"repair: a comparison meets a newer epoch": 803
"repair: a pass closes a GC watermark": 4722
"repair: a replica is left out of a comparison": 505
"repair: a replica misses a watermark step": 182
"repair: a replica shortens a page": 1126
"repair: replicas differ after the last round": 5
"repair: rows are sent to a replica that lacks them": 2963
"repair: the local page cannot be read": 311
"replica: a GC watermark is raised durably": 4903
"replica: a page of rows races with a write": 1837
"replica: a purged row is not taken back": 5
"replica: a put cannot be stored": 1786
"replica: a put races with another write": 5486
"replica: a removal races with a write": 13
"replica: a request arrives during a rebuild": 466
"replica: a write arrives for a purged key": 78
"replica: a write is below the GC watermark": 26
"replica: a write is too far ahead of the clock": 233
"replica: an epoch could not be stored": 195
"replica: an unconfirmed disk refuses a request": 130
"replica: another disk is registered for the node": 13
"replica: storing an epoch times out": 13
"replica: the newest write is ahead of the clock": 0
"request: Cells": 1656
"request: Change": 2303
"request: ClusterBackup": 790
"request: Delete": 7672
"request: ExchangeMarks": 5796
"request: Get": 8953
"request: GetBatch": 1217
"request: Hot": 5046
"request: IndexStatus": 544
"request: Maintenance": 2976
"request: Metadata": 2911
"request: MigrationReport": 324
"request: NodeBackup": 803
"request: NodeStatus": 5059
"request: Put": 10000
"request: PutBatch": 1126
"request: ReadPage": 1488
"request: Register": 2135
"request: Repair": 9651
"request: Scan": 2148
"request: SystemTable": 5059
"request: WriteBatch": 1035
"restore: a newer value is kept": 104
"restore: a request fails for good": 39
"restore: a request is retried": 195
"restore: the keyspace is created": 207
"scan: a failed read of a row is retried": 945
"scan: a page comes from a newer epoch": 182
"scan: a page of dead rows is skipped": 1139
"scan: rows that differ are read again": 2407
"scan: too many replicas refuse": 583
"space: a full disk has room again": 2187
"space: a write waits for the reserve": 52
"space: the reserve cannot be filled": 52
"space: the reserve is given up": 2316
"streaming: a completed catch-up is reported": 143
"streaming: a completed fill is reported": 880
"streaming: a new epoch interrupts a transfer": 1126
"streaming: a page cannot be stored": 5
"streaming: a page times out": 156
"streaming: a report is retried": 26
"streaming: a row that the source purged is removed": 5
"streaming: a source refuses a page": 246
"streaming: a source refuses its inventory": 220
"streaming: a source's GC watermark is adopted": 1074
"streaming: an inventory continues on another page": 233
"streaming: an inventory page ends at its limit": 233
"streaming: finished progress is deleted": 1126
"streaming: purged siblings are dropped": 5
"swim: a node declared down renews its identity": 725
"swim: the set of down nodes changes": 195
"table: a corrupt block is quarantined": 143
"table: a file is closed at the open-file limit": 3235
"table: a quarantined block is released": 13
"table: an open is retried with fewer files": 725
"wal: a damaged copy is removed": "It needs damage to one file that exists only during an interrupted recovery. `engine/tests/storage/torn.rs` does that."
"wal: a damaged copy is written again": "It needs damage to one file that exists only during an interrupted recovery. `engine/tests/storage/torn.rs` does that."
"wal: a directory sync fails between removals": 143
"wal: a leftover copy replaces its segment": 479
"wal: a leftover temporary file is removed": 1320
"wal: a new segment finds no space": 182
"wal: a segment cannot be removed": 285
"wal: a segment with a torn header is set aside": 583
"wal: a torn tail is truncated": 1760
"wal: an append starts a new segment": 4722
"wal: an append without space is undone": 2277
"wal: an obsolete segment is removed": 8396
"wal: no space is left to copy the last segment": 156
"wal: recovery finds a corrupt segment": 0
"wal: the last segment is replaced by its copy": 7439
"wal: two reads of a segment differ": 5
"witness: peers vouch for a restarted disk": 5783
