//! Flow control: what keeps a node working when it has too much to do, or a slow peer. See `cluster/docs/overload.md`.
//!
//! | file | decides |
//! |---|---|
//! | `rpc::gate`, with `rpc::window` | how many requests run at a time, and which of the others is next |
//! | `row_sizes.rs` | how many bytes they will probably move |
//! | `budgets.rs` | how much memory they hold |
//! | `slow_nodes.rs` | which nodes lose their roles |
//!
//! `coordinator/inquiries.rs` decides when a request is sent again, and `coordinator/allowance.rs` how much a read may return.

mod backlog;
mod budgets;
mod counters;
mod row_sizes;
mod slow_nodes;
mod working;

use std::sync::{Arc, Mutex};

pub(crate) use self::backlog::Backlogs;
pub(crate) use self::budgets::{Budgets, REQUEST_MEMORY_MAX, ReadBudget};
pub(crate) use self::counters::Counters;
pub(crate) use self::slow_nodes::{LEADER_HANDICAP, SlowNodes};
pub(crate) use self::working::{InProgress, Working};
pub(crate) use crate::rpc::gate::{Gate, Work};
pub(crate) use crate::rpc::survey::{SLOW_MIN, Survey};
pub(crate) use crate::rpc::window::Ending;

/// The state that all keyspaces and epochs of a node share.
#[derive(Default)]
pub(crate) struct Flow {
    pub(crate) backlogs: Mutex<Backlogs>,
    pub(crate) budgets: Budgets,
    pub(crate) counters: Counters,
    pub(crate) failed_jobs: stormglass_world::failed_jobs::FailedJobs,
    pub(crate) gate: Gate,
    pub(crate) row_sizes: row_sizes::RowSizes,
    pub(crate) slow_nodes: SlowNodes,
    pub(crate) working: Arc<Working>,
}
