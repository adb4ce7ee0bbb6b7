//! The ring: which nodes hold a key.
//!
//! The 64-bit token ring is split into 2^k equal partitions (strategy 3 of the Dynamo paper, section 6.2). A key's token is the
//! XXH3 hash of its bytes, and the token's top k bits are its partition. A partition's replicas are the first N distinct owners
//! clockwise from it, spread over as many zones as possible.
//!
//! ```text
//!   key ──XXH3──▶ token 0x5c1f… ──top k bits──▶ partition 23 ──▶ preference list [n4, n1, n3]
//!
//!        partition   22    23    24    25    26            owner: the node whose virtual node it is
//!        owner     … n2 │ n4  │ n1  │ n4  │ n3  …          replicas of 23 for N = 3: n4, n1, n3
//! ```
//!
//! A node's virtual nodes are the partitions it owns. A partition is the unit of placement, movement, repair and
//! statistics. Requests carry the epoch of the placement.

mod balance;
mod handover;
mod partitioner;
mod placement;
mod shares;
mod token;
mod zones;

pub use balance::moves;
pub use handover::{Backlogs, Factor, Handover};
pub use partitioner::{Partitioner, has_partitioner, with_partitioner};
pub use placement::{Arrangement, DATA_KEYSPACE, KeyspaceGroup};
pub use placement::{KeyPlacement, MAX_PARTITIONS, Placement, PlacementError};
pub use token::{PartitionId, Token};
pub use zones::data_centre;
pub use zones::is_zone_name;
pub use zones::preference_lists;
