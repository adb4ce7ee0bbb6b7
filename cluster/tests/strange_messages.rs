//! Well-framed but invalid messages sent to a real node: each is rejected or ignored, and the node keeps serving.
//! Corrupt frames are tested next to `world::real`.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::coordinator::{FailureKind, Level};
use cluster::wire::{self, Version};
use cluster::world::real::{RealClusterWorld, TcpNetwork, TcpSettings};
use cluster::world::{ClientId, ClusterWorld, Network, NodeId, Peer};
use engine::world::World;
use engine::world::real::RealWorld;
use stormglass_protocol::api::{Put, Request};
use stormglass_protocol::message::{Header, Message, ReplicaReply, ReplicaRequest, Return};

use crate::support::{ClusterFiles, stormglass};

const TIMEOUT: Duration = Duration::from_secs(5);

fn put(token: Option<Version>, level: u32, timeout_micros: u64) -> Message {
    let (key, value) = (Bytes::from_static(b"k"), Bytes::from_static(b"v"));
    let message = wire::ClientPut { key, value, level, timeout_micros, token, ..Default::default() };
    Message::Request(Request::from(Put::new(message, Default::default())).encode(timeout_micros))
}

async fn dial(address: &str) -> (RealClusterWorld, NodeId) {
    let world = RealWorld::new();
    let network = TcpNetwork::client(ClientId(7), BTreeMap::new(), TcpSettings::new(0, world.rng("jitter")));
    let node = network.dial(address).await.unwrap();
    (RealClusterWorld::new(world, network), node)
}

#[tokio::test]
async fn messages_with_odd_fields_are_refused_for_certain_and_the_node_goes_on_serving() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "");
    let mut server = cluster.serve(1);
    let (world, node) = dial(&cluster.address(1)).await;
    let send = |frame: Bytes| world.network().send(Peer::Node(node), frame);

    // These do not decode, so they get no reply.
    send(Bytes::new());
    send(Bytes::from_static(b"\xff\xff not a message"));

    let (from, until) = (Bytes::new(), Bytes::new());
    let far_future = |time| Some(Version { time, node: 1 });
    let odd = [
        put(far_future(u64::MAX), 0, 0),
        put(far_future(u64::MAX - 1), 0, 0),
        put(Some(Version { time: 1, node: 70_000 }), 0, 0),
        put(None, 300, 0),
        put(None, 2, u64::MAX),
        Message::Request(Request::from(wire::ClientGet::default()).encode(0)),
        Message::Request(Request::from(wire::ClientScan { from, until, ..Default::default() }).encode(0)),
        Message::Replica(ReplicaRequest::Put(wire::ReplicaPut { key: "k".into(), row: Bytes::new(), origin: 7 })),
        Message::ReplicaReply(ReplicaReply::default()),
        Message::Reply(Return::default()),
    ];
    let receive = async || tokio::time::timeout(TIMEOUT, world.network().recv()).await.unwrap().1;
    for (request, message) in (10..).zip(odd) {
        send(message.clone().encode(Header::new(request, (0, 0))));
        let (header, reply) = Message::decode(receive().await).unwrap();
        let Message::Reply(reply) = reply else { panic!("{message:?} was answered by {reply:?}") };
        let error = reply.into_result().expect_err(&format!("{message:?} was accepted"));
        assert!(!error.is_unknown() && header.request == request, "{message:?}: {error:?}");
    }

    // A get of 0.1.4.
    send(Bytes::from_static(b"\x08\x06\x11\x63\0\0\0\0\0\0\0\x52\x03\x0a\x01k"));
    assert!(String::from_utf8_lossy(&receive().await).contains("rebuild it with 0.1.5 or later"));

    // None of this has moved the node's clock or taken its slots.
    let mut client = Requester::new(world, node);
    let refused = client.read(Bytes::from_static(b"k"), Some(Level::Number(9)), TIMEOUT).await.result.unwrap_err();
    assert_eq!(refused.kind, FailureKind::BadRequest);
    let written = stormglass(&["put", "k", "v", "--node", &cluster.address(1)]);
    assert_eq!(written.code, 0, "{written:?}");
    let read = stormglass(&["get", "k", "--node", &cluster.address(1)]);
    assert_eq!((read.code, read.out.trim()), (0, "v"), "{read:?}");
    assert!(server.is_running());
}

#[tokio::test]
async fn a_backup_never_replaces_an_existing_one() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "");
    let _server = cluster.serve(1);
    let (world, node) = dial(&cluster.address(1)).await;
    let mut client = Requester::new(world, node);
    // This waits for the first placement, which would otherwise invalidate the backup.
    client.read("key".into(), None, TIMEOUT).await.result.unwrap();
    let begun = client.backup(3, TIMEOUT).await.unwrap();
    assert_eq!((begun.last, begun.making), (0, 3), "{begun:?}");
    // The first backup creates the folder; concurrent status requests are still answered.
    let made = loop {
        let state = client.backup(0, TIMEOUT).await.unwrap();
        if state.making == 0 {
            break state;
        }
    };
    assert_eq!((made.last, made.failure.as_str()), (3, ""), "{made:?}");
    for number in [1, 3] {
        let refused = client.backup(number, TIMEOUT).await.unwrap_err();
        assert!(refused.to_string().contains("it must be greater than 3"), "{refused}");
    }
    assert_eq!(client.backup(0, TIMEOUT).await.unwrap(), made);
}
