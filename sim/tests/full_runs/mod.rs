//! Integration tests that need full simulator runs with the real engine and cluster.
//!
//! ```text
//!   faults         every fault kind has hits; a fault without hits makes the run vacuous
//!   expectations   each expectation fails in a run that violates it
//!   explanations   failures of different kinds are traced to their causes
//!   load           each load check tells a careless system from a careful one; slowness alone moves no role
//!   losses         writes that are lost in the middle of a run are counted, and no others
//!   messages       faults select requests by what they do
//!   crashes        no crash state violates a guarantee; disks that ignore syncs are detected
//!   transactions   isolation levels hold, and write skew is observed where it is allowed
//!   soundness      a disk image is verified, and a flipped bit is located
//!   ledger         writes of every keyspace kind are found on disk, and excused when their only disk is wiped
//!   forks          a rollback that forks the metadata costs no later write
//!   expiry         expired values are purged from the disk
//!   archive        scheduled backups survive a failing object store, and restore the cluster
//!   client         failover applies a write once, and clones share a session
//!   proposers      a proposer catches up with the metadata of the coordinator
//!   upgrades       a cluster starts at an earlier version and reaches a later one
//!   system         the database passes under the general harness
//!   shrinking      a plan with its random choices made explicit gives the same run
//!   amplification  the model's write and space amplification match the engine's
//!   cap            the runs of the CAP report do not depend on the number of jobs
//!   predictions    write stalls that the model predicts occur on a real node with a slow disk
//!   compaction_model, consensus, replica_sets   models that run without a cluster
//! ```
//!
//! These are not unit tests, because those are not optimised.

mod amplification;
mod archive;
mod cap;
mod client;
mod compaction_model;
mod consensus;
mod crashes;
mod expectations;
mod expiry;
mod explanations;
mod faults;
mod forks;
mod ledger;
mod load;
mod losses;
mod messages;
mod predictions;
mod proposers;
mod replica_sets;
mod shrinking;
mod soundness;
mod system;
mod transactions;
mod upgrades;

use reports::RunFacts;
use reports::facts::ExpectationFact;
use sim::scenario::Scenario;

/// A scenario with these lines, which needs no least number of operations.
fn scenario(lines: &str) -> Scenario {
    let text = format!("name: a\nabout: b\nat_least: {{ read: 0, write: 0, delete: 0 }}\n{lines}\n");
    Scenario::parse("x.yaml", &text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

/// The first row of the verdict whose name begins like this.
fn row<'f>(facts: &'f RunFacts, name: &str) -> &'f ExpectationFact {
    facts.expectations.iter().find(|row| row.name.starts_with(name)).unwrap_or_else(|| panic!("no row `{name}`"))
}
