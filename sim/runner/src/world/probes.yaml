# Every probe of the engine and the node, with how many of 10,000 generated seeds hit it. The search aims faults at the rare ones.
# A probe that a campaign cannot be expected to hit has the reason instead. To measure again:
#
#   storm fuzz swarm --seeds 1..5000 --out out/probes
#   storm report campaign out/probes --update-probes sim/runner/src/world/probes.yaml
"backfill: another pass begins": 1295
"backfill: documents are converted": 1088
"backup: restored metadata is marked": 436
"backup: the manifest is stored": 690
"backup: the metadata is copied": 690
"backup: the tables of a checkpoint are held": 2483
"cells: a new epoch interrupts reclaiming": 25
"cells: a page is cut at its limit": 83
"cells: dropped cells are removed": 1493
"command: AcceptLoss": 167
"command: AddNode": 123
"command: AddNodeInZone": 24
"command: AddReplacement": 4
"command: AlterFamilies": 357
"command: AlterKeyspace": 500
"command: Balance": 1123
"command: CaughtUp": 156
"command: Compare": 1808
"command: CreateIndex": 1416
"command: CreateKeyspace": 3656
"command: CreateKeyspaceOfKind": 3642
"command: CreateKeyspaceOfModel": "Every data model of this build has a kind of its own, so no keyspace is created by the name of a model."
"command: DiskFilled": 429
"command: DiskRolledBack": 9
"command: DiskStarted": 6753
"command: DrainNode": 712
"command: DropIndex": 895
"command: DropKeyspace": 602
"command: GiveUpMoving": 89
"command: KnowDisk": 150
"command: Migrate": 1315
"command: MoveNode": 162
"command: MovePartitions": 815
"command: OpenGate": 384
"command: PartitionsFilled": 849
"command: Place": 448
"command: Reinstate": 4
"command: ReleaseName": 129
"command: RemoveNode": 109
"command: ReplaceDisk": 418
"command: Resize": 69
"command: RestoreSchemaVersion": 14
"command: ResumeNode": 631
"command: Rules": 1402
"command: Set": 654
"command: SetPrincipal": 55
"command: SetReplication": 83
"command: SetSchema": 1019
"command: SetZone": 20
"command: Shrink": 10
"command: Truncate": 305
"command: Weigh": 417
"commit: a full disk refuses puts": 2246
"commit: a group finds no space for its append": 389
"commit: a group is refused before its append": 3379
"commit: a group is retried on the reserve": 2035
"commit: a lone write finds no space, and is queued": 500
"commit: a memtable is frozen": 8211
"commit: a memtable switch fails": 1338
"commit: a memtable switch is retried on the reserve": 225
"commit: a precondition cannot be read": 134
"commit: a precondition fails": 8467
"commit: an append or its sync fails": 2257
"commit: the final seal finds no space": 34
"commit: too many memtables await a flush": 1443
"compaction: a job fails": 1571
"compaction: a manifest edit fails": 365
"compaction: a merge cannot write its tables": 1187
"compaction: an output cannot be opened": 225
"compaction: tables are dropped without a merge": 104
"compaction: tables move to another level": 788
"compaction: the inputs of a failed job are set aside": 1286
"compaction: the inputs of a merge are removed": 6508
"compaction: the oldest job report is dropped": 1518
"coordinator: a late read repair is sent": 1279
"coordinator: a read meets a newer epoch": 294
"coordinator: a read reply arrives after the deadline": 9
"coordinator: a read writes the newest row back": 2932
"coordinator: a refused write may have been applied": 1353
"coordinator: a slow read is hedged": 500
"coordinator: a write loses to a suspect clock": 41
"coordinator: a write meets a newer epoch": 565
"coordinator: a write times out": 3612
"coordinator: a write-back meets a newer epoch": 75
"coordinator: an operation restarts in a newer epoch": 1873
"coordinator: writes share a frame": 500
"disk check: a new address is reported": 161
"disk check: a rolled-back disk is replaced": 40
"disk check: a witness contradicts the disk": 33
"disk check: an old copy of the data is detected": "Other checks usually detect the copy first. A campaign of 10,000 seeds hits it up to three times, or not at all."
"disk check: an unrecorded start is succeeded": 1565
"disk check: storing an incarnation is retried": 19
"disk check: the group confirms the disk": 6753
"flush: a failed attempt is retried": 2233
"flush: a manifest edit fails": 738
"flush: a table cannot be opened": 1145
"flush: a table cannot be written": 1157
"flush: durably deleted ranges are left out": 105
"flush: the manifest names the new tables": 8204
"forwarding: a failed request is proposed locally": 734
"forwarding: a request goes to the next proposer": 500
"forwarding: a request is sent again": 500
"forwarding: the proposer does not answer": 860
"healing: a block whose reads differ is kept": 30
"healing: a lost row is rebuilt": 152
"healing: a new epoch is requested as a fence": 164
"healing: a range replacement is retried": 39
"healing: a released block ends a pass": "A quarantined block must read correctly again while another range is rebuilt. A campaign of 10,000 seeds may miss it; seed 802650 hits it."
"healing: a source fails to send a page": 17
"healing: index entries are derived again": 52
"healing: system records are rebuilt": 150
"healing: too few replicas hold a range": 25
"hints: a batch cannot be stored": 798
"hints: a hint is passed on to another replica": 788
"hints: a node is told of writes without hints": 1407
"hints: delivered hints are removed": 4625
"hints: stored hints cannot be read": 6
"hints: there is no room for a hint": 1107
"index: a build begins": 1416
"index: a build completes": 1415
"index: a page of entries races with a write": 697
"index: a stale entry is swept": "A row and its index entry must both be quarantined, and the entry must later become readable again. A campaign of 10,000 seeds may miss it; seed 802540 hits it."
"index: the entries of a dropped index are removed": 894
"keyspaces: a deletion is retried": 20
"keyspaces: the rows of a dropped keyspace are deleted": 804
"manifest: CURRENT switches to a new manifest": 10000
"manifest: a failed edit stops all writes": 675
"manifest: a leftover pointer file is removed": 468
"manifest: a torn edit is ignored": 386
"manifest: an append without space is undone": 244
"manifest: an edit is retried on the reserve": 147
"metadata: a change of a setting is shed": 8
"metadata: a cluster is bootstrapped": 6753
"metadata: a member rejoins a recovered cluster": 9
"metadata: a member stops because its state diverged": "It needs a forked Raft log, and no generated scenario rolls back enough voters for that. `sim/tests/full_runs/forks.rs` does."
"metadata: a new disk joins the cluster": 555
"metadata: a placement is fetched from a peer": 548
"metadata: a replica has caught up with its backlog": 156
"metadata: a reply from a replaced disk is ignored": "A reply must be in flight while its sender's disk is replaced and readmitted. A campaign of 10,000 seeds hits it up to three times, or not at all."
"metadata: a request has an unknown outcome": 1712
"metadata: a restart loads the state from the snapshot": 84
"metadata: a restored node restarts the cluster": 436
"metadata: a snapshot is stored in pieces": 1693
"metadata: a snapshot replaces the state": 1063
"metadata: a source is abandoned": 169
"metadata: a survivor starts a new group": 456
"metadata: an abandoned source is reinstated": 18
"metadata: an epoch begins for a hand-over": 1720
"metadata: the log is discarded for a new disk id": 40
"paxos: a ballot is preempted": 1725
"paxos: a ballot reaches its deadline": 2272
"paxos: a claim for a partition fails": 500
"paxos: a key bypasses the partition promise": 500
"paxos: a node becomes the proposer of a partition": 500
"paxos: a partition promise is due for renewal": 500
"paxos: a prepare times out and is retried": 1979
"paxos: a promised ballot skips the prepare phase": 1901
"paxos: a proposal builds on the own replica's row": 500
"paxos: a proposal is below the GC watermark": 16
"paxos: a proposer meets a newer epoch": 1222
"paxos: a read asks silent acceptors again": 996
"paxos: a read finds a row that is not chosen": 2389
"paxos: a read finds an expired row": 656
"paxos: a repeated request voids its earlier attempts": 500
"paxos: a request finds its receipt": 500
"paxos: a request id is no longer valid": 500
"paxos: a request is answered by another's batch": 1506
"paxos: a request times out in the queue": 1453
"paxos: a retry finds its earlier write applied": 1205
"paxos: a vote cannot be stored": 704
"paxos: a vote races with another write": 2337
"paxos: a write is numbered again for ballots ahead of the clock": 500
"paxos: an accept is sent again": 1488
"paxos: an accept promises the next ballot": 2196
"paxos: an acceptor promises a ballot": 2989
"paxos: an acceptor promises a partition": 500
"paxos: an acceptor refuses a partition promise": 500
"paxos: an acceptor refuses a prepare": 2233
"paxos: an acceptor refuses an accept": 1909
"paxos: an acceptor sees a duplicate accept": 604
"paxos: an obsolete promise is removed": 2216
"paxos: another node has claimed the partition": 500
"paxos: every acceptor refuses a proposal": 500
"paxos: idle proposal queues are evicted": 706
"paxos: later writes hide an outcome": 12
"paxos: repair stores a row below a partition promise": 500
"paxos: the last proposal for a key is on no majority": 500
"paxos: too many acceptors refuse": 793
"paxos: two attempts of a request wait for one ballot": 500
"placement: a node enters an epoch": 6753
"placement: storing an epoch is retried": 150
"placement: the stored record is deleted": 436
"pool: a request fails over": 500
"raft: a candidate becomes the leader": 6753
"raft: a candidate loses an election": 262
"raft: a candidate starts a term": 6753
"raft: a follower adopts a newer term": 6229
"raft: a follower installs a snapshot": 1063
"raft: a follower rejects an append": 4924
"raft: a follower stores part of a snapshot": 369
"raft: a follower truncates conflicting entries": 200
"raft: a joint membership is left": 1098
"raft: a leader backs up after a conflict": 4858
"raft: a leader is no longer a voter": 151
"raft: a leader loses its quorum": 186
"raft: a leader steps down": 735
"raft: a membership change begins": 1164
"raft: a node starts a pre-vote": 6753
"raft: a stale leader is told of a newer term": 275
"raft: a vote is granted": 5722
"raft: leadership is handed over": 247
"raft: the log is compacted": 1309
"raft: the window of appends is full": 1043
"reclaim: a flush finds no space": 31
"reclaim: a fully deleted table is dropped": 863
"reclaim: a table cannot be replaced": 179
"reclaim: a table is rewritten without deleted rows": 1613
"reclaim: deletions rely on the WAL alone": 152
"reclaim: quarantined blocks are removed": 39
"recovery: a full disk is cleared of leftovers": 507
"recovery: an orphaned file is removed": 7489
"recovery: an uncopied segment forces a flush": 48
"recovery: the disk is still full": 151
"release: a new epoch interrupts a hand-over": 125
"release: a partition is deleted": 755
"release: rows are offered to the new replicas": 187
"repair: a comparison meets a newer epoch": 824
"repair: a pass closes a GC watermark": 4655
"repair: a replica is left out of a comparison": 729
"repair: a replica misses a watermark step": 173
"repair: a replica shortens a page": 1084
"repair: replicas differ after the last round": 7
"repair: rows are sent to a replica that lacks them": 2759
"repair: the local page cannot be read": 276
"replica: a GC watermark is raised durably": 4801
"replica: a page of rows races with a write": 1901
"replica: a purged row is not taken back": 14
"replica: a put cannot be stored": 1810
"replica: a put races with another write": 5443
"replica: a removal races with a write": 52
"replica: a request arrives during a rebuild": 524
"replica: a write arrives for a purged key": 69
"replica: a write is below the GC watermark": "A write must be stamped a whole grace period in the past, by a slow clock or before a long delay. A campaign of 10,000 seeds may miss it; seed 802188 hits it."
"replica: a write is too far ahead of the clock": 189
"replica: an epoch could not be stored": 143
"replica: an unconfirmed disk refuses a request": 157
"replica: another disk is registered for the node": 25
"replica: storing an epoch times out": 8
"replica: the newest write is ahead of the clock": "One process must believe a forward step of its clock, store a write, believe the step back, and then coordinate a write of cells. No campaign has drawn all four."
"request: Cells": 1793
"request: Change": 2211
"request: ClusterBackup": 701
"request: Delete": 7560
"request: ExchangeMarks": 5853
"request: Get": 8896
"request: GetBatch": 1029
"request: Hot": 4825
"request: IndexStatus": 494
"request: Maintenance": 2752
"request: Metadata": 2656
"request: MigrationReport": 305
"request: NodeBackup": 726
"request: NodeStatus": 4832
"request: Put": 10000
"request: PutBatch": 978
"request: ReadPage": 1346
"request: Register": 2170
"request: Repair": 9675
"request: Scan": 2123
"request: SystemTable": 4835
"request: WriteBatch": 967
"restore: a newer value is kept": 75
"restore: a request fails for good": 18
"restore: a request is retried": 141
"restore: the keyspace is created": 154
"scan: a failed read of a row is retried": 964
"scan: a page comes from a newer epoch": 217
"scan: a page of dead rows is skipped": 1119
"scan: rows that differ are read again": 2281
"scan: too many replicas refuse": 663
"space: a full disk has room again": 2024
"space: a write waits for the reserve": 21
"space: the reserve cannot be filled": 47
"space: the reserve is given up": 2190
"streaming: a completed catch-up is reported": 81
"streaming: a completed fill is reported": 953
"streaming: a new epoch interrupts a transfer": 1186
"streaming: a page cannot be stored": 19
"streaming: a page times out": 107
"streaming: a report is retried": 27
"streaming: a row that the source purged is removed": 15
"streaming: a source refuses a page": 196
"streaming: a source refuses its inventory": 196
"streaming: a source's GC watermark is adopted": 1075
"streaming: an inventory continues on another page": 268
"streaming: an inventory page ends at its limit": 268
"streaming: finished progress is deleted": 1186
"streaming: purged siblings are dropped": 6
"swim: a node declared down renews its identity": 653
"swim: the set of down nodes changes": 267
"table: a corrupt block is quarantined": 251
"table: a file is closed at the open-file limit": 3086
"table: a quarantined block is released": 40
"table: an open is retried with fewer files": 715
"wal: a background rotation fails": 500
"wal: a damaged copy is removed": "A power loss must tear the copy that the recovery from an earlier one is writing. A campaign of 10,000 seeds may miss it; seed 802255 hits it."
"wal: a damaged copy is written again": "It needs damage to one file that exists only during an interrupted recovery. `engine/tests/storage/torn.rs` does that."
"wal: a directory sync fails between removals": 152
"wal: a leftover copy replaces its segment": 474
"wal: a leftover temporary file is removed": 1194
"wal: a new segment finds no space": 242
"wal: a provisional segment is set aside": 500
"wal: a provisional segment joins the log": 500
"wal: a segment cannot be removed": 295
"wal: a segment ends in preallocated space": 500
"wal: a segment is synced in the background": 500
"wal: a segment with a torn header is set aside": 532
"wal: a torn tail is truncated": 1625
"wal: an append starts a new segment": 4721
"wal: an append without space is undone": 2107
"wal: an obsolete segment is removed": 8207
"wal: no space is left to copy the last segment": 163
"wal: preallocated space is truncated": 500
"wal: recovery finds a corrupt segment": 90
"wal: the last segment is replaced by its copy": 7489
"wal: two reads of a segment differ": "A misdirected read must strike the recovery of a segment that also has a torn tail. A campaign of 10,000 seeds hits it up to five times, or not at all."
"witness: peers vouch for a restarted disk": 5838
