//! Fills a cluster before a metered run, so that reads return values and a rebuild has rows to stream.
//! These writes are in no history, so the run cannot be judged.

use std::sync::Arc;
use std::time::Duration;

use cluster::client::requester::Requester;
use cluster::coordinator::Level;
use cluster::world::ClientId;
use engine::world::TaskHandle as _;

use super::arrivals::Order;
use super::workloads::values::stored_value;
use super::workloads::{self, Context};
use crate::history::OperationKind;
use crate::scenario::{ListedOperation, Scenario, near_node};
use crate::world::Simulator;

const FIRST_CLIENT: u64 = 5 << 48;
const WRITERS: u32 = 16;
const BALLAST_ROW_BYTES: usize = 16 << 10;
const TIMEOUT: Duration = Duration::from_secs(10);

/// Writes every key of the workload once, after `ballast_bytes` of rows that no client reads.
pub(super) async fn run(simulator: &Simulator, plan: &Scenario, ballast_bytes: u64) {
    let plan = Arc::new(plan.clone());
    let ballast_rows = (ballast_bytes / BALLAST_ROW_BYTES as u64) as u32;
    let writers =
        (0..WRITERS).map(|writer| simulator.spawn(write(simulator.clone(), plan.clone(), writer, ballast_rows)));
    for writer in writers.collect::<Vec<_>>() {
        writer.join().await.expect("these tasks are not cancelled");
    }
}

async fn write(simulator: Simulator, plan: Arc<Scenario>, writer: u32, ballast_rows: u32) {
    let node = near_node(writer, plan.cluster.node_count);
    let connect = |serial: u32| {
        Requester::new(simulator.client(ClientId(FIRST_CLIENT + u64::from(serial)), Some(node)), node).without_session()
    };
    let mut client = connect(writer);
    for row in (writer..ballast_rows).step_by(WRITERS as usize) {
        let value = stored_value(row.into(), BALLAST_ROW_BYTES, false);
        client.put(bytes::Bytes::from(format!("ballast{row}")), value, Some(Level::All), TIMEOUT).await;
    }
    let mut client = connect(WRITERS + writer).in_keyspace(workloads::of(&plan).keyspace());
    let now_micros = || simulator.now_micros();
    let context =
        Context { plan: &plan, session: writer, timeout: TIMEOUT, now_micros: &now_micros, follows_another: false };
    for key in (writer..plan.workload.key_count).step_by(WRITERS as usize) {
        let value_bytes = plan.workload.value_bytes_least.midpoint(plan.workload.value_bytes_most);
        let kind = OperationKind::Write;
        let write = ListedOperation { at_micros: 0, client: writer, kind, key, value_bytes, through: None };
        // With an even number, the workloads that have conditional writes send a plain one.
        let order = Order::listed(&plan, &write, 8 * u64::from(key));
        workloads::operations(&plan).perform(&mut client, &order, context).await;
    }
}
