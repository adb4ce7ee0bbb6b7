//! Integration tests that need full simulator runs with the real engine and cluster.
//!
//! ```text
//!   faults         every fault kind has hits; a fault without hits makes the run vacuous
//!   crashes        no crash state violates a guarantee; disks that ignore syncs are detected
//!   transactions   isolation levels hold, and write skew is observed where it is allowed
//!   soundness      a disk image is verified, and a flipped bit is located
//!   ledger         writes of every keyspace kind are found on disk, and excused when their only disk is wiped
//!   forks          a rollback that forks the metadata costs no later write
//!   expiry         expired values are purged from the disk
//!   upgrades       a cluster starts at an earlier version and reaches a later one
//!   system         the database passes under the general harness
//!   shrinking      a plan with its random choices made explicit gives the same run
//!   amplification  the model's write and space amplification match the engine's
//!   cap            the runs of the CAP report do not depend on the number of jobs
//!   predictions    write stalls that the model predicts occur on a real node with a slow disk
//! ```
//!
//! These are not unit tests, because those would build the engine and the cluster for the simulator a second time.

mod amplification;
mod cap;
mod crashes;
mod expiry;
mod faults;
mod forks;
mod ledger;
mod predictions;
mod shrinking;
mod soundness;
mod system;
mod transactions;
mod upgrades;
