//! Each end of a connection learns only what the network tells it.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::time::Duration;

use stormglass_harness::runtime::{Simulator, Survival, run_sealed};
use stormglass_harness::world::TaskHandle as _;
use stormglass_tokio::net::{TcpListener, TcpStream};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::time::{sleep, timeout};

use crate::{alone, machine, start};

#[derive(Clone, Copy)]
enum Fault {
    Kill,
    PowerLoss,
    Reboot,
    /// It lasts until the server's write has timed out.
    Partition,
}

/// The client's error after a fault of the server; `None` if it still waits an hour later.
fn error_after<F>(seed: u64, fault: Fault, client: impl FnOnce(TcpStream) -> F + Send + 'static) -> Option<ErrorKind>
where
    F: Future<Output = io::Result<u8>> + Send + 'static,
{
    let run = run_sealed(seed, async move |simulator: Simulator| {
        let [server, other] = [1, 2].map(|number| machine(&simulator, number));
        start(&simulator, &server, async {
            let mut stream = TcpListener::bind("n1:7").await?.accept().await?.0;
            sleep(Duration::from_secs(2)).await;
            stream.write_u8(1).await?;
            stream.read_u8().await
        });
        let client = start(&simulator, &other, async move {
            timeout(Duration::from_secs(3_600), client(TcpStream::connect("n1:7").await.unwrap())).await
        });
        simulator.sleep_micros(1_000_000).await;
        match fault {
            Fault::Kill => _ = server.kill(),
            Fault::PowerLoss => _ = server.power_loss(Survival::Nothing),
            Fault::Reboot => {
                server.power_loss(Survival::Nothing);
                start(&simulator, &server, async {});
            }
            Fault::Partition => {
                let partition = simulator.network().split(&[vec![server.identity()], vec![other.identity()]]);
                simulator.sleep_micros(30_000_000).await;
                simulator.network().unblock(partition);
            }
        }
        client.join().await.unwrap().ok().map(|result| result.unwrap_err().kind())
    });
    run.value
}

async fn read(mut stream: TcpStream) -> io::Result<u8> {
    stream.read_u8().await
}

#[test]
fn a_half_open_connection_fails_only_when_something_is_sent() {
    let write = async |mut stream: TcpStream| {
        sleep(Duration::from_secs(60)).await;
        stream.write_u8(1).await?;
        read(stream).await
    };
    let keep_alive = async |stream: TcpStream| {
        stream.set_keepalive(Some(Duration::from_secs(60)))?;
        read(stream).await
    };
    let reset = ErrorKind::ConnectionReset;
    for (fault, kind) in [(Fault::PowerLoss, ErrorKind::TimedOut), (Fault::Reboot, reset), (Fault::Partition, reset)] {
        assert_eq!(error_after(1, fault, read), None);
        assert_eq!(error_after(1, fault, write), Some(kind));
        assert_eq!(error_after(1, fault, keep_alive), Some(kind));
    }
}

#[test]
fn a_writer_with_a_full_buffer_learns_of_a_power_loss() {
    let flood = async |mut stream: TcpStream| stream.write_all(&vec![0; 1 << 20]).await.map(|()| 0);
    assert_eq!(error_after(1, Fault::PowerLoss, flood), Some(ErrorKind::BrokenPipe));
}

#[test]
fn some_large_writes_are_short_although_the_buffer_has_room() {
    let lengths_written = |length: usize| {
        alone(1, async move {
            let listener = TcpListener::bind("n1:7").await.unwrap();
            let mut client = TcpStream::connect("n1:7").await.unwrap();
            let mut server = listener.accept().await.unwrap().0;
            let mut lengths = BTreeSet::new();
            for _ in 0..200 {
                let written = client.write(&vec![0; length]).await.unwrap();
                server.read_exact(&mut vec![0; written]).await.unwrap();
                lengths.insert(written);
            }
            lengths
        })
    };
    assert_eq!(lengths_written(4_096), [4_096].into());
    let lengths = lengths_written(20_000);
    assert!(lengths.len() > 1 && lengths.contains(&20_000), "{lengths:?}");
}

#[test]
fn a_killed_process_closes_or_resets() {
    let kinds: BTreeSet<_> = (1..=20).map(|seed| error_after(seed, Fault::Kill, read)).collect();
    assert_eq!(kinds, [Some(ErrorKind::UnexpectedEof), Some(ErrorKind::ConnectionReset)].into());
}

/// What a client reads from a server that answers and closes after reading some of its two bytes.
macro_rules! answer_after_reading {
    ($runtime:ident, $count:expr) => {
        async move {
            let listener = $runtime::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            let mut client = $runtime::net::TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
            let (mut server, from) = listener.accept().await.unwrap();
            assert_eq!(from, client.local_addr().unwrap());
            assert_eq!(server.local_addr().unwrap(), client.peer_addr().unwrap());
            client.write_all(b"ab").await.unwrap();
            server.read_exact(&mut vec![0; $count]).await.unwrap();
            server.write_u8(7).await.unwrap();
            drop(server);
            (client.read_u8().await.unwrap(), client.read_u8().await.unwrap_err().kind())
        }
    };
}

#[test]
fn addresses_and_closes_are_those_of_real_sockets() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build().unwrap();
    for count in [1, 2] {
        let real = runtime.block_on(answer_after_reading!(tokio, count));
        assert_eq!(alone(1, answer_after_reading!(stormglass_tokio, count)), real);
    }
}
