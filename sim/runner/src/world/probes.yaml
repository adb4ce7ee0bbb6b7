# Every probe of the engine and the node, with how many of 10,000 generated seeds hit it. The search aims faults at the rare ones.
# A probe that no generated scenario can hit has the reason instead. To measure again:
#
#   storm fuzz swarm --seeds 1..5000 --out out/probes
#   storm report campaign out/probes --update-probes sim/runner/src/world/probes.yaml
"backfill: another pass begins": 1186
"backfill: documents are converted": 1113
"backup: restored metadata is marked": 225
"backup: the manifest is stored": 370
"backup: the metadata is copied": 370
"backup: the tables of a checkpoint are held": 413
"cells: a new epoch interrupts reclaiming": 15
"cells: a page is cut at its limit": 156
"cells: dropped cells are removed": 1602
"command: AcceptLoss": 143
"command: AddNode": 268
"command: AddNodeInZone": 13
"command: AddReplacement": 0
"command: AlterFamilies": 484
"command: AlterKeyspace": 727
"command: Balance": 906
"command: CaughtUp": 184
"command: Compare": 1690
"command: CreateIndex": 1386
"command: CreateKeyspace": 4110
"command: CreateKeyspaceOfKind": 4067
"command: CreateKeyspaceOfModel": "Every data model of this build has a kind of its own, so no keyspace is created by the name of a model."
"command: DiskFilled": 315
"command: DiskRolledBack": 17
"command: DiskStarted": 9960
"command: DrainNode": 394
"command: DropIndex": 821
"command: DropKeyspace": 772
"command: GiveUpMoving": 103
"command: KnowDisk": 280
"command: Migrate": 1188
"command: MoveNode": 227
"command: MovePartitions": 509
"command: OpenGate": 233
"command: PartitionsFilled": 582
"command: Place": 347
"command: Reinstate": 0
"command: ReleaseName": 151
"command: RemoveNode": 123
"command: ReplaceDisk": 311
"command: Resize": 113
"command: RestoreSchemaVersion": 0
"command: ResumeNode": 286
"command: Rules": 2196
"command: Set": 943
"command: SetPrincipal": 109
"command: SetReplication": 145
"command: SetSchema": 888
"command: SetZone": 5
"command: Shrink": 13
"command: Truncate": 362
"command: Weigh": 300
"commit: a full disk refuses puts": 2102
"commit: a group finds no space for its append": 139
"commit: a group is refused before its append": 3020
"commit: a group is retried on the reserve": 1847
"commit: a memtable is frozen": 9652
"commit: a memtable switch fails": 498
"commit: a memtable switch is retried on the reserve": 217
"commit: a precondition cannot be read": 149
"commit: a precondition fails": 5903
"commit: an append or its sync fails": 2698
"commit: the final seal finds no space": 5
"commit: too many memtables await a flush": 231
"compaction: a job fails": 443
"compaction: a manifest edit fails": 62
"compaction: a merge cannot write its tables": 315
"compaction: an output cannot be opened": 43
"compaction: tables are dropped without a merge": 0
"compaction: tables move to another level": 25
"compaction: the inputs of a failed job are set aside": 331
"compaction: the inputs of a merge are removed": 7399
"compaction: the oldest job report is dropped": 543
"coordinator: a late read repair is sent": 1584
"coordinator: a read meets a newer epoch": 517
"coordinator: a read reply arrives after the deadline": 19
"coordinator: a read writes the newest row back": 3026
"coordinator: a refused write may have been applied": 2092
"coordinator: a write loses to a suspect clock": 84
"coordinator: a write meets a newer epoch": 833
"coordinator: a write times out": 3914
"coordinator: a write-back meets a newer epoch": 88
"coordinator: an operation restarts in a newer epoch": 1710
"disk check: a new address is reported": 229
"disk check: a rolled-back disk is replaced": 41
"disk check: a witness contradicts the disk": 35
"disk check: an old copy of the data is detected": 3
"disk check: an unrecorded start is succeeded": 4769
"disk check: storing an incarnation is retried": 70
"disk check: the group confirms the disk": 9960
"flush: a failed attempt is retried": 2276
"flush: a manifest edit fails": 562
"flush: a table cannot be opened": 1259
"flush: a table cannot be written": 774
"flush: durably deleted ranges are left out": 0
"flush: the manifest names the new tables": 9652
"forwarding: a failed request is proposed locally": 445
"forwarding: the proposer does not answer": 443
"healing: a lost row is rebuilt": 66
"healing: a new epoch is requested as a fence": 98
"healing: a range replacement is retried": 9
"healing: a released block ends a pass": 19
"healing: a source fails to send a page": 7
"healing: index entries are derived again": 23
"healing: system records are rebuilt": 70
"healing: too few replicas hold a range": 45
"hints: a batch cannot be stored": 1723
"hints: a hint is passed on to another replica": 717
"hints: a node is told of writes without hints": 1659
"hints: delivered hints are removed": 5008
"hints: stored hints cannot be read": 7
"hints: there is no room for a hint": 819
"index: a build begins": 1386
"index: a build completes": 1386
"index: a page of entries races with a write": 502
"index: a stale entry is swept": 0
"index: the entries of a dropped index are removed": 823
"keyspaces: a deletion is retried": 58
"keyspaces: the rows of a dropped keyspace are deleted": 1031
"manifest: CURRENT switches to a new manifest": 9996
"manifest: a failed edit stops all writes": 500
"manifest: a leftover pointer file is removed": 347
"manifest: a torn edit is ignored": 384
"manifest: an append without space is undone": 115
"manifest: an edit is retried on the reserve": 82
"metadata: a cluster is bootstrapped": 9960
"metadata: a member rejoins a recovered cluster": 13
"metadata: a member stops because its state diverged": 0
"metadata: a new disk joins the cluster": 553
"metadata: a placement is fetched from a peer": 886
"metadata: a replica has caught up with its backlog": 184
"metadata: a reply from a replaced disk is ignored": 3
"metadata: a request has an unknown outcome": 2510
"metadata: a restart loads the state from the snapshot": 0
"metadata: a restored node restarts the cluster": 225
"metadata: a snapshot is stored in pieces": 1961
"metadata: a snapshot replaces the state": 851
"metadata: a source is abandoned": 143
"metadata: a survivor starts a new group": 243
"metadata: an abandoned source is reinstated": 0
"metadata: an epoch begins for a hand-over": 2492
"metadata: the log is discarded for a new disk id": 43
"paxos: a ballot is preempted": 1210
"paxos: a ballot reaches its deadline": 1688
"paxos: a prepare times out and is retried": 1412
"paxos: a promised ballot skips the prepare phase": 1880
"paxos: a proposal is below the GC watermark": 11
"paxos: a proposer meets a newer epoch": 898
"paxos: a read asks silent acceptors again": 1062
"paxos: a read finds a row that is not chosen": 2094
"paxos: a read finds an expired row": 794
"paxos: a request is answered by another's batch": 788
"paxos: a request times out in the queue": 815
"paxos: a retry finds its earlier write applied": 684
"paxos: a vote cannot be stored": 1374
"paxos: a vote races with another write": 2108
"paxos: an accept is sent again": 627
"paxos: an accept promises the next ballot": 2220
"paxos: an acceptor promises a ballot": 3155
"paxos: an acceptor refuses a prepare": 1808
"paxos: an acceptor refuses an accept": 1378
"paxos: an acceptor sees a duplicate accept": 472
"paxos: an obsolete promise is removed": 1886
"paxos: idle proposal queues are evicted": 527
"paxos: later writes hide an outcome": 21
"paxos: too many acceptors refuse": 1280
"placement: a node enters an epoch": 9960
"placement: storing an epoch is retried": 315
"placement: the stored record is deleted": 225
"raft: a candidate becomes the leader": 9960
"raft: a candidate loses an election": 317
"raft: a candidate starts a term": 9960
"raft: a follower adopts a newer term": 7323
"raft: a follower installs a snapshot": 851
"raft: a follower rejects an append": 5593
"raft: a follower stores part of a snapshot": 290
"raft: a follower truncates conflicting entries": 209
"raft: a joint membership is left": 635
"raft: a leader backs up after a conflict": 5505
"raft: a leader is no longer a voter": 76
"raft: a leader loses its quorum": 86
"raft: a leader steps down": 382
"raft: a membership change begins": 788
"raft: a node starts a pre-vote": 9960
"raft: a stale leader is told of a newer term": 119
"raft: a vote is granted": 6036
"raft: leadership is handed over": 215
"raft: the log is compacted": 1366
"raft: the window of appends is full": 968
"reclaim: a flush finds no space": 0
"reclaim: a fully deleted table is dropped": 113
"reclaim: a table cannot be replaced": 7
"reclaim: a table is rewritten without deleted rows": 60
"reclaim: deletions rely on the WAL alone": 0
"reclaim: quarantined blocks are removed": 5
"recovery: a full disk is cleared of leftovers": 378
"recovery: an orphaned file is removed": 9001
"recovery: an uncopied segment forces a flush": 37
"recovery: the disk is still full": 37
"release: a new epoch interrupts a hand-over": 166
"release: a partition is deleted": 521
"release: rows are offered to the new replicas": 225
"repair: a comparison meets a newer epoch": 600
"repair: a pass closes a GC watermark": 4075
"repair: a replica is left out of a comparison": 713
"repair: a replica misses a watermark step": 133
"repair: a replica shortens a page": 837
"repair: replicas differ after the last round": 0
"repair: rows are sent to a replica that lacks them": 2586
"repair: the local page cannot be read": 335
"replica: a GC watermark is raised durably": 4198
"replica: a page of rows races with a write": 1553
"replica: a purged row is not taken back": 15
"replica: a put cannot be stored": 2984
"replica: a put races with another write": 4126
"replica: a removal races with a write": 25
"replica: a request arrives during a rebuild": 396
"replica: a write arrives for a purged key": 68
"replica: a write is below the GC watermark": 5
"replica: a write is too far ahead of the clock": 213
"replica: an epoch could not be stored": 302
"replica: an unconfirmed disk refuses a request": 149
"replica: another disk is registered for the node": 29
"replica: storing an epoch times out": 9
"replica: the newest write is ahead of the clock": 0
"request: Cells": 2016
"request: Change": 1980
"request: ClusterBackup": 398
"request: Delete": 7191
"request: ExchangeMarks": 6915
"request: Get": 8611
"request: GetBatch": 1292
"request: Hot": 4734
"request: IndexStatus": 1317
"request: Maintenance": 2125
"request: Metadata": 2539
"request: MigrationReport": 390
"request: NodeBackup": 427
"request: NodeStatus": 4738
"request: Put": 9996
"request: PutBatch": 1200
"request: ReadPage": 1600
"request: Register": 2088
"request: Repair": 9562
"request: Scan": 1851
"request: SystemTable": 4736
"request: WriteBatch": 1149
"restore: a newer value is kept": 0
"restore: a request fails for good": 7
"restore: a request is retried": 74
"restore: the keyspace is created": 78
"scan: a failed read of a row is retried": 698
"scan: a page comes from a newer epoch": 362
"scan: a page of dead rows is skipped": 1168
"scan: rows that differ are read again": 2208
"scan: too many replicas refuse": 819
"space: a full disk has room again": 1947
"space: a write waits for the reserve": 107
"space: the reserve cannot be filled": 47
"space: the reserve is given up": 2010
"streaming: a completed catch-up is reported": 125
"streaming: a completed fill is reported": 721
"streaming: a new epoch interrupts a transfer": 823
"streaming: a page cannot be stored": 15
"streaming: a page times out": 72
"streaming: a report is retried": 47
"streaming: a row that the source purged is removed": 9
"streaming: a source refuses a page": 196
"streaming: a source refuses its inventory": 215
"streaming: a source's GC watermark is adopted": 737
"streaming: an inventory continues on another page": 107
"streaming: an inventory page ends at its limit": 107
"streaming: finished progress is deleted": 823
"streaming: purged siblings are dropped": 5
"swim: a node declared down renews its identity": 378
"swim: the set of down nodes changes": 247
"table: a corrupt block is quarantined": 147
"table: a file is closed at the open-file limit": 1414
"table: a quarantined block is released": 117
"table: an open is retried with fewer files": 0
"wal: a damaged copy is removed": 0
"wal: a damaged copy is written again": 0
"wal: a directory sync fails between removals": 0
"wal: a leftover copy replaces its segment": 325
"wal: a leftover temporary file is removed": 1113
"wal: a new segment finds no space": 143
"wal: a segment cannot be removed": 5
"wal: a segment with a torn header is set aside": 482
"wal: a torn tail is truncated": 2590
"wal: an append starts a new segment": 5569
"wal: an append without space is undone": 1892
"wal: an obsolete segment is removed": 9652
"wal: no space is left to copy the last segment": 64
"wal: recovery finds a corrupt segment": 0
"wal: the last segment is replaced by its copy": 9001
"wal: two reads of a segment differ": 5
"witness: peers vouch for a restarted disk": 6913
