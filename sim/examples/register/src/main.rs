//! The glue between the register and the simulator.
//! `sim/docs/your-system.md` walks through it.

mod register;

use std::ops::RangeInclusive;
use std::process::ExitCode;

use register::{BACKUP, PRIMARY, REPLICATE, Replica};
use stormglass_harness::{Bytes, Error, Host, Model, NodeId, Operation, Reply, Request, Simulation, System, Workload};

#[derive(Default)]
struct Register;

impl System for Register {
    type Node = Replica;
    const NODES: RangeInclusive<u16> = 2..=2;

    async fn start(&self, host: Host) -> Result<Replica, Error> {
        Ok(Replica::open(host)?)
    }

    fn name_message(frame: &Bytes) -> &'static str {
        if frame[0] == REPLICATE { "replicate" } else { "stored" }
    }
}

impl Workload<Self> for Register {
    const MODEL: Model = Model::Register;

    fn node_for(&self, operation: &Operation) -> Option<NodeId> {
        Some(if operation.request == Request::Read { BACKUP } else { PRIMARY })
    }

    async fn invoke(&self, replica: &Replica, operation: Operation) -> Result<Reply, Error> {
        let Request::Write(value) = operation.request else { return Ok(Reply::Value(replica.read(operation.key))) };
        replica.write(operation.key, value).await?;
        Ok(Reply::Done)
    }
}

fn main() -> ExitCode {
    Simulation::<Register>::main()
}
