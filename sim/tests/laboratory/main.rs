//! The laboratory from outside, with the real engine and cluster in it: what needs whole runs.
//!
//! ```text
//!   faults         one of each kind meets something; one that meets nothing proves nothing
//!   crashes        no crash state of the engine breaks a promise; disks that lie are found out
//!   transactions   the engine keeps its isolation, and write skew is seen where it is allowed
//!   soundness      an image of a disk is verified, and one flipped bit is placed
//!   ledger         writes of every keyspace kind are found on disk, and excused when their only disk is wiped
//!   shrinking      a plan whose draws are written down is the same run again
//!   amplification  the model writes and keeps what the engine does
//!   cap            the runs of the CAP report measure the same whoever makes them
//!   foretold       what the model says of a slow disk happens to a real node on one
//! ```
//!
//! They stand here and not beside the code, because unit tests of the library would build the engine and the cluster for the
//! sealed world a second time.

mod amplification;
mod cap;
mod crashes;
mod faults;
mod foretold;
mod ledger;
mod shrinking;
mod soundness;
mod transactions;
