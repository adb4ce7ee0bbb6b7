//! Flow control: what keeps a node working when it has too much to do, or a slow peer. See `cluster/docs/overload.md`.
//!
//! | file | decides |
//! |---|---|
//! | `node_admission.rs` | whether the node takes a request at all; `service/weight.rs` says what it weighs |
//! | `replica_admission.rs` | whether the replica has memory for a write, and its disk the time |
//! | `gate.rs`, with `window.rs` | how many requests run at a time, and which of the others is next |
//! | `row_sizes.rs` | how many bytes they will probably move |
//! | `budgets.rs` | how much memory they hold |
//! | `slow_nodes.rs` | which nodes lose their roles |
//!
//! `coordinator/inquiries.rs` decides when a request is sent again, and `coordinator/allowance.rs` how much a read may return.

mod backlog;
mod budgets;
mod distance;
mod gate;
mod loss_log;
mod node_admission;
pub(crate) mod refusal;
pub(crate) mod replica_admission;
mod row_sizes;
mod slots;
mod slow_nodes;
mod survey;
mod throughput;
mod window;
mod working;

use std::sync::Arc;

use parking_lot::Mutex;

pub(crate) use self::backlog::Backlogs;
pub(crate) use self::budgets::{Budgets, ReadBudget};
pub(crate) use self::gate::{Gate, Work};
pub(crate) use self::node_admission::{Admission, Class};
pub(crate) use self::slots::{Slot, Slots};
pub(crate) use self::slow_nodes::{LEADER_HANDICAP, SlowNodes};
pub(crate) use self::survey::{SLOW_MIN, Survey};
pub(crate) use self::window::Ending;
pub(crate) use self::working::{InProgress, Working};

/// The state that all keyspaces and epochs of a node share.
#[derive(Default)]
pub(crate) struct Flow {
    pub(crate) backlogs: Mutex<Backlogs>,
    pub(crate) budgets: Budgets,
    pub(crate) failed_jobs: stormglass_world::failed_jobs::FailedJobs,
    pub(crate) gate: Gate,
    pub(crate) loss_log: loss_log::LossLog,
    pub(crate) row_sizes: row_sizes::RowSizes,
    pub(crate) slow_nodes: SlowNodes,
    pub(crate) working: Arc<Working>,
}
