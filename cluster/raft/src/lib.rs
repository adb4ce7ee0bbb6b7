//! Raft consensus: a small group replicates one log, and stays safe under crashes, network faults and clock errors.
//!
//! The implementation is a pure state machine with no clock, disk, network or task. The caller feeds it events and performs its outputs.
//!
//! ```text
//!   tick, receive, propose, read,         ┌─────────┐    Outputs, to be handled in this order, and in the order of the calls:
//!   change, transfer, persisted, compact ─▶ Machine ├─▶  1  messages    send them; they do not depend on durable state
//!                                         └─────────┘    2  persist     term, vote, log, snapshot: one sync; then call `persisted`
//!                                                        3  replies     send them; they depend on what was persisted
//!                                                        4  committed   apply the log up to this index
//!                                                        5  reads       answer each once its index is applied
//! ```
//!
//! The modules:
//!
//! | module | responsibility |
//! |---|---|
//! | `membership` | voters, learners and quorums, including joint consensus |
//! | `log` | entries since the snapshot; finding where two logs diverge |
//! | `machine` | terms, roles, ticks and message dispatch |
//! | `machine/election` | pre-vote, voting and the leader's quorum check |
//! | `machine/replication` | sending entries and advancing the commit index |
//! | `machine/snapshot` | chunked snapshot transfer to lagging followers |
//! | `machine/change` | membership changes and leadership transfer |
//! | `machine/reads` | linearizable reads without a log write |
//!
//! The design follows Ongaro's thesis (2014), with joint consensus (section 4.3), pre-vote (9.6), read index (6.4), and replication
//! in parallel with the leader's disk write (10.2.1). As in etcd, followers reply to a stale leader, so that a node whose term ran
//! ahead can rejoin. Safety does not depend on clocks: ticks only trigger timeouts.
//!
//! `storm consensus` checks the implementation against the paper with scripted traces, long randomized executions, and exhaustive
//! state exploration of small groups.
//!
//! Interpreting and deduplicating commands is left to the caller's state machine.

mod log;
mod machine;
mod membership;
mod message;
mod progress;

pub use log::{Body, Entry, Log};
pub use machine::outputs::{HardState, Mark, Outputs, Persist, ReadReady};
pub use machine::snapshot::Snapshot;
pub use machine::{Machine, Refusal, Settings, Status, Stored};
pub use membership::Membership;
pub use message::{Message, MessageBody};
