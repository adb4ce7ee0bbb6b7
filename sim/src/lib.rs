//! The laboratory: the real engine and cluster code in a sealed world, where a seed decides everything that happens.
//!
//! The rooms, in the order in which a run passes through them:
//!
//! ```text
//!   scenario   YAML ─▶ plan ─▶ schedule of faults           world     clocks, disk, network, tasks: simulated
//!   fault      each kind of fault, declared once: its YAML, its words, what it does to the data; a new one begins here
//!   yaml       values with their units and places, and what is wrong with them: scenario and fault stand on it
//!   swarm      seed ─▶ plan: a whole scenario that nobody wrote
//!   run        nodes, clients, faults, rest, verdict         workload  which key, which operation, when
//!   real       the same scenario with real node processes behind a proxy, judged by the same checks
//!   history    what clients saw                              check     what must hold of it, one invariant a file
//!   events     the one reader of histories, ours and those of other tools
//!   campaign   many seeds over all cores, failures by cause, each cause shrunk to a scenario that a person can read
//!   journal    what clients of any other database saw: read from Jepsen's files and others, or generated; judged by check
//!   cap        every choice of N, R and W under every kind of fault, measured for the CAP report
//!   crash      power lost at every I/O boundary of the engine, in every way a disk allows; damage, and failing calls
//!   syscalls   the same for the system calls that the real program makes, taken down by strace
//!   transactions   the engine's own transactions, many at once, judged by cycles
//!   threads        the engine among real threads, on a real disk
//!   consensus  the consensus machine in long random lives, and in every state that a small group can reach
//!   replica_sets   the rules of a replica set, in every state that they allow
//!   amplify    where the bytes go: the engine's own compaction choices over tables without data
//!   quantity   numbers as people write them
//!   bin/storm  the command line                              (reports, a crate of its own, shows the facts)
//! ```
//!
//! The path of one write: `run::sessions` invokes it in the `history` at true time and hands it to the real
//! `cluster::client`, whose frames cross `world::network` to a real node on `world::node`, whose engine appends and syncs
//! on `world::disk`; the reply completes it in the history. A read takes the same way. Every message, disk operation and
//! timer on it is folded into the trace, whose hash is the same for the same scenario and seed, on every machine.
//!
//! The feature `tools`, on unless said otherwise, is everything but running a scenario: without it `cargo replay` gives its first
//! verdict in a fraction of the compiler's time.
//!
//! What is absent: no check reads the database's own stamps; nothing but `world` and its nodes knows madsim.

#![warn(missing_docs, unreachable_pub)]
#![cfg_attr(not(feature = "tools"), allow(dead_code, reason = "some of what the rooms share is for those left out"))]

#[cfg(feature = "tools")]
pub mod amplify;
#[cfg(feature = "tools")]
pub mod campaign;
#[cfg(feature = "tools")]
pub mod cap;
pub mod check;
#[cfg(feature = "tools")]
pub mod consensus;
#[cfg(feature = "tools")]
pub mod crash;
mod events;
pub mod fault;
pub mod history;
pub mod journal;
pub mod quantity;
#[cfg(feature = "tools")]
pub mod real;
#[cfg(feature = "tools")]
pub mod replica_sets;
pub mod run;
pub mod scenario;
pub mod swarm;
#[cfg(feature = "tools")]
pub mod syscalls;
#[cfg(feature = "tools")]
pub mod threads;
#[cfg(feature = "tools")]
pub mod transactions;
pub mod workload;
pub mod world;
mod yaml;
