//! Fault-injecting TCP proxies in front of the nodes of a local cluster. Links can be delayed, throttled and cut.
//!
//! ```text
//!   n1 ─▶ proxy of n2 ─▶ the handshake identifies n1 ─▶ link n1 -> n2: cut? delay, bytes per second ─▶ n2
//!                                                                                 ◀─ link n2 -> n1 ─
//! ```
//!
//! The cluster is bootstrapped with the proxy addresses as member addresses. A cut link holds bytes instead of dropping them: as with
//! an unplugged cable, they arrive once it is healed, if the connection is still open. Not for production use.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use stormglass_world::{NodeId, Peer};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::handshake::{GREETING_BYTES, Greeting};

/// The handshake timeout.
const GREETING_WITHIN: Duration = Duration::from_secs(5);

/// The read size, and the maximum number of chunks buffered per direction.
const PIECE_BYTES: usize = 64 << 10;
const PIECES_MAX: usize = 64;

/// The faults of one direction of a link.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Link {
    /// Whether the link is cut. No bytes pass until it is healed.
    pub is_cut: bool,
    /// Added latency.
    pub delay: Duration,
    /// The bandwidth limit; `None` for unlimited.
    pub bytes_per_second: Option<u64>,
}

/// The links that have faults.
type Links = BTreeMap<(Peer, Peer), Link>;

/// The proxies of all nodes.
#[derive(Debug, Default)]
pub struct Proxy {
    links: watch::Sender<Links>,
    addresses: Mutex<BTreeMap<NodeId, SocketAddr>>,
    tasks: Mutex<JoinSet<()>>,
}

impl Proxy {
    /// Starts a proxy on a free local port that forwards to the node at `target`.
    ///
    /// # Errors
    ///
    /// No port can be bound.
    pub async fn open(&self, node: NodeId, target: String) -> io::Result<SocketAddr> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        self.addresses.lock().insert(node, address);
        let accepting = accept(listener, node, target.into(), self.links.subscribe());
        self.tasks.lock().spawn(accepting);
        Ok(address)
    }

    /// The address of a node's proxy.
    pub fn door(&self, node: NodeId) -> Option<SocketAddr> {
        self.addresses.lock().get(&node).copied()
    }

    /// Sets the faults of one direction of a link. They apply at once, including to open connections.
    pub fn set(&self, from: Peer, to: Peer, link: Link) {
        self.links.send_modify(|links| {
            if link == Link::default() {
                links.remove(&(from, to));
            } else {
                links.insert((from, to), link);
            }
        });
    }

    /// The faults of one direction of a link.
    pub fn link(&self, from: Peer, to: Peer) -> Link {
        self.links.borrow().get(&(from, to)).copied().unwrap_or_default()
    }

    /// Removes all faults.
    pub fn heal(&self) {
        self.links.send_modify(Links::clear);
    }
}

async fn accept(listener: TcpListener, node: NodeId, target: Arc<str>, links: watch::Receiver<Links>) {
    let mut connections = JoinSet::new();
    loop {
        let accepted = tokio::select! {
            biased;
            Some(_) = connections.join_next() => continue,
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((stream, _)) => {
                let (target, links) = (target.clone(), links.clone());
                connections.spawn(async move { drop(pass(stream, node, &target, links).await) });
            }
            // Usually too many open files.
            Err(_) => sleep(Duration::from_millis(100)).await,
        }
    }
}

/// Forwards both directions of a connection until one ends.
async fn pass(mut near: TcpStream, node: NodeId, target: &str, links: watch::Receiver<Links>) -> io::Result<()> {
    let mut greeting = [0; GREETING_BYTES];
    timeout(GREETING_WITHIN, near.read_exact(&mut greeting)).await??;
    let said = Greeting::decode(&greeting).map_err(|ending| io::Error::other(ending.to_string()))?;
    let (there, back) = ((said.identity, Peer::Node(node)), (Peer::Node(node), said.identity));
    let far = TcpStream::connect(target).await?;
    near.set_nodelay(true)?;
    far.set_nodelay(true)?;
    let ((from_near, to_near), (from_far, to_far)) = (near.into_split(), far.into_split());
    tokio::select! {
        biased;
        passed = pump(greeting.to_vec(), from_near, to_far, there, links.clone()) => passed,
        passed = pump(Vec::new(), from_far, to_near, back, links) => passed,
    }
}

/// Forwards one direction.
async fn pump(
    first: Vec<u8>,
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    way: (Peer, Peer),
    mut links: watch::Receiver<Links>,
) -> io::Result<()> {
    let (sender, mut pieces) = mpsc::channel(PIECES_MAX);
    let read = async {
        let mut piece = first;
        loop {
            if sender.send((Instant::now(), piece)).await.is_err() {
                break;
            }
            piece = vec![0; PIECE_BYTES];
            match from.read(&mut piece).await {
                Ok(count @ 1..) => piece.truncate(count),
                Ok(0) | Err(_) => break,
            }
        }
        drop(sender);
        // Let the writer deliver what was already read.
        std::future::pending::<()>().await;
    };
    let write = async {
        while let Some((came, piece)) = pieces.recv().await {
            let link = loop {
                let link = links.borrow_and_update().get(&way).copied().unwrap_or_default();
                if !link.is_cut && came + link.delay <= Instant::now() {
                    break link;
                }
                tokio::select! {
                    biased;
                    () = sleep_until(came + link.delay), if !link.is_cut => {}
                    changed = links.changed() => changed.map_err(io::Error::other)?,
                }
            };
            to.write_all(&piece).await?;
            if let Some(bytes_per_second) = link.bytes_per_second {
                sleep(Duration::from_secs_f64(piece.len() as f64 / bytes_per_second.max(1) as f64)).await;
            }
        }
        to.shutdown().await
    };
    tokio::select! {
        biased;
        () = read => unreachable!("the read loop ends only with an error"),
        written = write => written,
    }
}

#[cfg(test)]
mod tests {
    use super::super::handshake::PROTOCOL_VERSION;
    use super::*;

    #[tokio::test]
    async fn a_cut_link_keeps_what_was_said_until_it_is_whole() {
        let node = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (proxy, n1, n2) = (Proxy::default(), Peer::Node(NodeId(1)), Peer::Node(NodeId(2)));
        let door = proxy.open(NodeId(2), node.local_addr().unwrap().to_string()).await.unwrap();
        let mut dialled = TcpStream::connect(door).await.unwrap();
        let greeting = Greeting { identity: n1, cluster: 0 }.encode(PROTOCOL_VERSION);
        dialled.write_all(&greeting).await.unwrap();
        let (mut taken, _) = node.accept().await.unwrap();
        let mut read = [0; GREETING_BYTES];
        taken.read_exact(&mut read).await.unwrap();
        assert_eq!(read, greeting);

        proxy.set(n1, n2, Link { is_cut: true, ..Link::default() });
        dialled.write_all(b"hello").await.unwrap();
        taken.write_all(b"world").await.unwrap();
        dialled.read_exact(&mut read[..5]).await.unwrap();
        assert_eq!(read[..5], *b"world", "the other direction is unaffected");
        assert!(taken.try_read(&mut read).is_err(), "nothing passes");
        proxy.heal();
        taken.read_exact(&mut read[..5]).await.unwrap();
        assert_eq!(read[..5], *b"hello");
    }

    #[tokio::test]
    async fn who_does_not_say_who_it_is_is_sent_away() {
        let proxy = Proxy::default();
        let door = proxy.open(NodeId(2), "127.0.0.1:9".to_string()).await.unwrap();
        let mut stranger = TcpStream::connect(door).await.unwrap();
        stranger.write_all(&[b'x'; GREETING_BYTES]).await.unwrap();
        assert_eq!(stranger.read(&mut [0; 8]).await.unwrap_or(0), 0);
    }
}
