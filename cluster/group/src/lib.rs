//! The Raft group that replicates the metadata of a Stormglass cluster. The modules:
//!
//! ```text
//!   group         the node's handle, the task that runs its member, and forwarding to the leader
//!   member        drives Raft, storage and the state machine in the required order
//!   store         durable state, in a separate engine      steps       writes larger than one batch
//!   voters        the choice of voters and learners        comparison  how two logs relate
//!   acknowledged  what each disk has acknowledged          listened    the addresses that this node has had
//!   founding      the first state of a new cluster        upgrade     opens a cluster below version 5
//!   swim          which members are down                   witness     whose disk was rolled back
//!   transfer      what a new replica must stream           sampling    how often a costly invariant is checked
//! ```

mod acknowledged;
mod comparison;
mod founding;
mod group;
mod listened;
mod member;
mod move_pacing;
pub mod sampling;
mod steps;
mod store;
pub mod swim;
pub mod transfer;
pub mod upgrade;
mod voters;
pub mod witness;

pub use group::{Group, View};
pub use listened::is_wildcard;
pub use member::{Clearance, ConfiguredNodes, Ties};
pub use store::OpenError;
pub use store::{FOLDER, mark_restored};
