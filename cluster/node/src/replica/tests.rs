//! A lone replica on real files, for races that simulated runs seldom reach.
//! The tests that use it are beside the code that they test.
#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "a failed step is a failed test")]

use std::collections::BTreeMap;
use std::path::Path;

use engine::world::real::RealWorld;

use super::*;
use crate::versioning::{Agreed, Row};
use crate::world::ClientId;
use crate::world::real::{RealClusterWorld, TcpNetwork, TcpSettings};

pub(super) async fn replica(folder: &Path) -> Replica {
    let real = RealWorld::new();
    let settings = TcpSettings::new(0, real.rng("reconnect"));
    let network = TcpNetwork::client_guarded(ClientId(1), BTreeMap::new(), settings, None);
    let world = AnyClusterWorld::new(RealClusterWorld::new(real, network));
    let offset = Duration::from_secs(1);
    let (db, _) = Db::open(world.clone(), folder, engine::Options::default()).await.unwrap();
    let placement = Arc::new(Placement::new(1, &[NodeId(1)], 1, 1).unwrap());
    let time = NodeTime::load(&world, &db, offset).await;
    let stamps = StoredBound::load(&db).await;
    let state = Recovered { epochs: Epochs::new(1, 1), watermarks: GcWatermarks::default(), time, stamps };
    Replica::new(world, db, (NodeId(1), 0), placement, state, (offset, true), Arc::default())
}

pub(super) fn stamp(time: u64) -> Stamp {
    Stamp { time, node: NodeId(1) }
}

/// An encoded row that was proposed at this time, in the replica's epoch.
pub(super) fn proposal(time: u64) -> Bytes {
    let row = Row { stamp: stamp(time), value: Some(Bytes::from("value")) };
    ReadRow::of_agreed(row, Agreed::after(None, 1, stamp(time)), None).stored
}
