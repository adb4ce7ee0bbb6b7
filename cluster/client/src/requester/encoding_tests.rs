//! A requester, alone and in a pool, against a fake node that is rolled back to protocol version 6 and upgraded again.
//! The node records how each put arrives.

#![allow(clippy::disallowed_methods, reason = "the fake node runs on the real network")]

use std::collections::BTreeMap;
use std::sync::Mutex;

use stormglass_network::{RealClusterWorld, TcpNetwork, TcpSettings};
use stormglass_protocol::message::{EncodedRequest, Header, Message};
use stormglass_protocol::rpc::Duplicates;
use stormglass_protocol::wire::Body;
use stormglass_real_world::RealWorld;
use stormglass_world::{ClientId, Network, Peer};

use super::*;

/// The envelope's field for the protocol version. Its last occurrence counts.
const VERSION_6: &[u8] = &[1 << 3, 6];

#[derive(Default)]
struct FakeNode {
    is_older: bool,
    duplicates: Duplicates,
    puts: Vec<&'static str>,
}

impl FakeNode {
    /// It answers only puts.
    fn answer(&mut self, client: ClientId, frame: Bytes) -> Option<Bytes> {
        let has_released = matches!(wire::decode(frame.clone()).ok()?.body, Body::ClientPut(_));
        let (header, Message::Request(request)) = Message::decode(frame).ok()? else { return None };
        let has_typed = matches!(request, EncodedRequest::Typed(_));
        let (api::Request::Put(_), _) = api::Request::decode(request).ok()? else { return None };
        if !self.duplicates.is_first(client, header.request) {
            return None;
        }
        let written =
            Ok(api::Reply::Put(WriteReply { version: Stamp { time: 1, node: NodeId(1) }, warnings: Vec::new() }));
        let unknown_tag = Err(Error::not_applied(ErrorCode::UpgradeRequired, "unknown tag"));
        let (arrival, result, encoding) = match (has_typed, has_released) {
            (true, true) if self.is_older => ("both", written, Encoding::Released),
            (true, true) => ("both", written, Encoding::Typed),
            (true, false) if self.is_older => ("refused", unknown_tag, Encoding::Typed),
            (true, false) => ("typed", written, Encoding::Typed),
            (false, _) => ("released", written, Encoding::Released),
        };
        self.puts.push(arrival);
        let reply = Message::Reply(api::Reply::encode(Reported::new(result, None), encoding));
        let frame = reply.encode(Header::new(header.request, (0, 0)));
        Some(if self.is_older { [&frame, VERSION_6].concat().into() } else { frame })
    }
}

/// How puts arrive, if the node is older for those that are true.
async fn arrivals(is_pooled: bool, is_older: &[bool]) -> Vec<&'static str> {
    let settings = TcpSettings::new(0, RealWorld::new().rng("reconnect"));
    let network = TcpNetwork::listen(NodeId(1), ([127, 0, 0, 1], 0).into(), BTreeMap::new(), settings).await.unwrap();
    let (world, id) = RealClusterWorld::connect(&network.listening().unwrap().to_string()).await.unwrap();
    let world = AnyClusterWorld::new(world);
    let mut requester =
        if is_pooled { Pool::new(world, id, &[], Routing::ByKey).requester() } else { Requester::new(world, id) };
    let node = Mutex::new(FakeNode::default());
    let serving = async {
        while let (Peer::Client(client), frame) = network.recv().await {
            if let Some(reply) = node.lock().unwrap().answer(client, frame) {
                network.send(Peer::Client(client), reply);
            }
        }
    };
    let putting = async {
        for is_older in is_older {
            node.lock().unwrap().is_older = *is_older;
            let put = requester.put_knowing("k".into(), "v".into(), Bytes::new(), None, Duration::from_secs(30));
            put.await.result.unwrap();
        }
    };
    tokio::select! {
        biased;
        () = serving => {}
        () = putting => {}
    }
    node.lock().unwrap().puts.clone()
}

#[tokio::test]
async fn an_older_node_refuses_nothing() {
    for is_pooled in [false, true] {
        assert_eq!(arrivals(is_pooled, &[true, true]).await, ["both", "released"]);
    }
}

#[tokio::test]
async fn every_put_is_applied_once_across_a_rollback_and_an_upgrade() {
    for is_pooled in [false, true] {
        assert_eq!(
            arrivals(is_pooled, &[false, false, true, true, false, false, false]).await,
            ["both", "typed", "refused", "released", "released", "released", "both", "typed"]
        );
    }
}
