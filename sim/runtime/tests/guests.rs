//! What the runtime offers to systems that were not written for it: streams, blocking files and the current process.

use std::collections::BTreeSet;
use std::io::ErrorKind;

use bytes::Bytes;
use stormglass_runtime::{LinkSettings, NodeSettings, NodeWorld, SimulatedNode, Simulator, Survival, run_sealed};
use stormglass_world::{ClusterWorld, Network, NodeId, Peer, TaskHandle};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);

fn machines(simulator: &Simulator) -> [SimulatedNode; 2] {
    [N1, N2].map(|node| simulator.node(node, NodeSettings::default()))
}

#[test]
fn a_stream_delivers_a_megabyte_in_order_through_loss_and_a_partition() {
    let run = || {
        run_sealed(1, async |simulator: Simulator| {
            let ([one, two], network) = (machines(&simulator), simulator.network());
            network.set_default_link(LinkSettings { loss_ppm: 300_000, ..LinkSettings::default() });
            let sent: Vec<u8> = (0..1_000_000).map(|place| (place % 251) as u8).collect();
            let reader = two.start(async |world: NodeWorld| {
                let (mut stream, mut read) = (world.listen(7).unwrap().accept().await, Vec::new());
                stream.read_to_end(&mut read).await.map(|_| (stream.peer(), read))
            });
            let bytes = sent.clone();
            one.start(async move |world: NodeWorld| world.connect(N2, 7).await?.write_all(&bytes).await);
            let partition = network.split(&[vec![Peer::Node(N1)], vec![Peer::Node(N2)]]);
            simulator.sleep_micros(3_000_000).await;
            assert!(network.unblock(partition) > 0);
            assert!(reader.join().await.unwrap().unwrap() == (Peer::Node(N1), sent));
        })
    };
    assert_eq!(run().trace, run().trace);
}

#[test]
fn a_closed_port_refuses_and_a_kill_with_unread_bytes_resets() {
    run_sealed(1, async |simulator: Simulator| {
        let [one, two] = machines(&simulator);
        two.start(async |world: NodeWorld| {
            let _held = world.listen(7).unwrap().accept().await;
            std::future::pending::<()>().await;
        });
        let client = one.start(async |world: NodeWorld| {
            let refused = world.connect(N2, 8).await.unwrap_err().kind();
            let mut stream = world.connect(N2, 7).await.unwrap();
            stream.write_u8(1).await.unwrap();
            (refused, stream.read_u8().await.unwrap_err().kind())
        });
        simulator.sleep_micros(1_000_000).await;
        two.kill();
        assert_eq!(client.join().await.unwrap(), (ErrorKind::ConnectionRefused, ErrorKind::ConnectionReset));
    });
}

#[test]
fn a_crash_falls_between_blocking_calls_and_no_frame_overtakes_them() {
    let outcome = |crash_micros| {
        let run = run_sealed(1, async move |simulator: Simulator| {
            let [one, two] = machines(&simulator);
            two.start(async |_| ());
            one.start(async |world: NodeWorld| {
                let file = world.blocking_file("f");
                (0..3).try_for_each(|place| file.write_all_at(b"x", place).and_then(|()| file.sync())).unwrap();
                world.network().send(Peer::Node(N2), Bytes::from_static(b"done"));
            });
            simulator.sleep_micros(crash_micros).await;
            one.power_loss(Survival::Nothing);
            let length = one.start(async |world: NodeWorld| world.blocking_file("f").length().unwrap());
            simulator.sleep_micros(1_000_000).await;
            (length.join().await.unwrap(), two.counters().messages_delivered)
        });
        run.value
    };
    let times = (1..400).map(|step| step * step / 10 + 1);
    assert_eq!(times.map(outcome).collect::<BTreeSet<_>>(), [(0, 0), (1, 0), (2, 0), (3, 0), (3, 1)].into());
}

#[test]
#[should_panic(expected = "the run does not end")]
fn a_run_that_passes_its_time_limit_panics() {
    run_sealed(1, async |simulator: Simulator| {
        simulator.limit_time(10);
        simulator.sleep_micros(11).await;
    });
}

#[test]
fn a_task_finds_its_own_process() {
    run_sealed(1, async |simulator: Simulator| {
        let found = || NodeWorld::current().map(|world| world.network().identity());
        for (machine, node) in machines(&simulator).iter().zip([N1, N2]) {
            assert_eq!(machine.start(async move |_| found()).join().await.unwrap(), Some(Peer::Node(node)));
            assert_eq!(found(), None);
        }
    });
}
