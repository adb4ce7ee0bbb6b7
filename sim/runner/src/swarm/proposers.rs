//! Makes a small world one in which proposers compete, and linearizable writes have several attempts.
//!
//! Otherwise that takes a silence of a few hundred milliseconds, which is longer than most faults of a small world.

use engine::world::Rng;

use crate::fault::dice::latency;
use crate::scenario::{DataModel, Fault, FaultEntry, Member, MessageVerdict, Scenario, Start};
use crate::world::{Hit, MessageKind};

const SITES: [&str; 4] = [
    "a node does its own part late",
    "a partition is claimed with its last promise",
    "a request goes to another proposer",
    "a write is forwarded twice at once",
];

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    let Some(sites) = &mut plan.buggify_sites else { return };
    sites.extend(SITES.iter().filter(|_| rng.chance(3, 4)).map(ToString::to_string));
    plan.models = [DataModel::Counters].into();
    // A condition that a key is absent then changes back and forth.
    plan.workload.mix.delete = 40;
    let nodes: Vec<Member> = plan.cluster.nodes().map(Member::Node).collect();
    // Forwarded requests, and their replies.
    for (message, from, to) in
        [(MessageKind::ClientMetadata, nodes.clone(), Vec::new()), (MessageKind::ClientReply, Vec::new(), nodes)]
    {
        if rng.chance(3, 4) {
            let verdict = MessageVerdict::Delay(latency(rng, &[5_000, 10_000, 30_000]));
            let action =
                Fault::Messages { verdict, message: Some(message.into()), from, to, hit: Hit::Share { ppm: 400_000 } };
            plan.faults.push(FaultEntry { times: Start::At { micros: 1 }, lasts: None, action, is_on_leader: false });
        }
    }
}
