//! The extension point for encryption and authentication. This crate has no TLS code; the program supplies a [`Guard`].
//!
//! ```text
//!   TCP connection ─▶ Guard: TLS, Handshake::exchange, credentials ─▶ Channel ─▶ frames, until it ends or its peer is distrusted
//! ```

use std::pin::Pin;
use std::time::Duration;

use stormglass_world::Peer;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::close_reason::Ending;
use super::connection;
use super::handshake::{Greeting, demand_tls, greet};
use super::unauthenticated::MeteredStream;

/// A boxed future.
pub type Pending<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// A byte stream in both directions.
pub trait Duplex: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Duplex for T {}

/// Secures the connections of a [`TcpNetwork`](super::TcpNetwork).
pub trait Guard: Send + Sync + 'static {
    /// Authenticates an inbound connection.
    fn accept(&self, stream: MeteredStream, handshake: Handshake) -> Pending<'_, Result<Channel, Ending>>;
    /// Connects to `address`, and authenticates the node there.
    fn connect<'a>(&'a self, address: &'a str, handshake: Handshake) -> Pending<'a, Result<Channel, Ending>>;
}

/// This side's part of the protocol handshake.
#[derive(Debug, Clone, Copy)]
pub struct Handshake {
    pub(super) greeting: Greeting,
    pub(super) timeout: Duration,
}

impl Handshake {
    /// Opens a TCP connection.
    ///
    /// # Errors
    ///
    /// The connection failed or timed out.
    pub async fn open(self, address: &str) -> Result<TcpStream, Ending> {
        let stream =
            timeout(self.timeout, TcpStream::connect(address)).await.map_err(|_| Ending::HandshakeTimeout)??;
        connection::prepare(&stream);
        Ok(stream)
    }

    /// Exchanges identities, and returns the one that the peer claims.
    ///
    /// # Errors
    ///
    /// The peer uses another protocol, version or cluster, or does not respond.
    pub async fn exchange(self, stream: &mut impl Duplex) -> Result<Peer, Ending> {
        greet(stream, self.greeting, self.timeout).await
    }

    /// Tells a plaintext peer that TLS is required.
    pub async fn demand_tls(self, stream: &mut impl Duplex) {
        // The connection is closed either way.
        let _ = timeout(self.timeout, demand_tls(stream, self.greeting)).await;
    }
}

/// A connection whose handshake is complete.
pub struct Channel {
    pub(super) peer: Peer,
    pub(super) stream: Stream,
}

pub(super) enum Stream {
    /// Splits without a lock.
    Plain(TcpStream),
    Guarded(Box<dyn Duplex>, Pending<'static, Ending>),
}

impl Channel {
    /// A connection whose frames are attributed to `peer`. It is closed when `distrusted` completes.
    pub fn new(
        stream: impl Duplex + 'static,
        peer: Peer,
        distrusted: impl Future<Output = Ending> + Send + 'static,
    ) -> Self {
        Self { peer, stream: Stream::Guarded(Box::new(stream), Box::pin(distrusted)) }
    }

    /// Performs the handshake on a plaintext connection, and believes the peer.
    ///
    /// # Errors
    ///
    /// See [`Handshake::exchange`].
    pub async fn plain(mut stream: TcpStream, handshake: Handshake) -> Result<Self, Ending> {
        Ok(Self { peer: handshake.exchange(&mut stream).await?, stream: Stream::Plain(stream) })
    }
}
