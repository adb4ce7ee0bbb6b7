//! The names and addresses of simulated hosts.
//!
//! tokio's own `ToSocketAddrs` is sealed, and asks the real resolver.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, SocketAddrV6};

use stormglass_harness::NodeId;
use stormglass_harness::world::{ClientId, Peer};

/// The address of a node: 10.0.0.1 for n1.
pub fn address_of(node: NodeId) -> IpAddr {
    ip_of(Peer::Node(node))
}

pub(super) fn ip_of(peer: Peer) -> IpAddr {
    let (network, [high, low]) = match peer {
        Peer::Node(node) => (0, node.0.to_be_bytes()),
        Peer::Client(client) => (1, (client.0 as u16).to_be_bytes()),
    };
    [10, network, high, low].into()
}

/// The host that `own` reaches at `ip`.
pub(super) fn peer_at(ip: IpAddr, own: Peer) -> io::Result<Peer> {
    let ip = ip.to_canonical();
    let octets = if let IpAddr::V4(ip) = ip { ip.octets() } else { [0; 4] };
    match octets {
        _ if ip.is_loopback() || ip.is_unspecified() => Ok(own),
        [10, 0, high, low] => Ok(Peer::Node(NodeId(u16::from_be_bytes([high, low])))),
        [10, 1, high, low] => Ok(Peer::Client(ClientId(u16::from_be_bytes([high, low]).into()))),
        _ => Err(io::Error::new(ErrorKind::HostUnreachable, format!("{ip} is not simulated; n1 is 10.0.0.1"))),
    }
}

/// The first of the addresses that `own` may bind.
pub(super) fn own_address(addresses: &impl ToSocketAddrs, own: Peer) -> io::Result<SocketAddr> {
    let is_own = |address: &SocketAddr| peer_at(address.ip(), own).is_ok_and(|peer| peer == own);
    let foreign = || io::Error::new(ErrorKind::AddrNotAvailable, format!("{own} has only the address {}", ip_of(own)));
    addresses.resolve()?.into_iter().find(is_own).ok_or_else(foreign)
}

/// What can name a socket: `"n1:80"`, `("n1", 80)`, or an address.
pub trait ToSocketAddrs {
    /// The addresses that it stands for.
    fn resolve(&self) -> io::Result<Vec<SocketAddr>>;
}

macro_rules! addresses {
    ($($kind:ty),*) => {$(
        impl ToSocketAddrs for $kind {
            fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
                Ok(vec![SocketAddr::from(*self)])
            }
        }
    )*};
}

addresses!(SocketAddr, SocketAddrV4, SocketAddrV6, (IpAddr, u16), (Ipv4Addr, u16), (Ipv6Addr, u16));

impl ToSocketAddrs for (&str, u16) {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        let (host, port) = *self;
        let literal = host.trim_start_matches('[').trim_end_matches(']').parse().ok();
        let ip = literal.or_else(|| host.parse().ok().map(address_of));
        let ip = ip.or((host == "localhost").then_some(Ipv4Addr::LOCALHOST.into()));
        let unknown = || {
            io::Error::new(ErrorKind::NotFound, format!("the host `{host}` is not simulated; nodes are n1, n2, ..."))
        };
        Ok(vec![SocketAddr::new(ip.ok_or_else(unknown)?, port)])
    }
}

impl ToSocketAddrs for (String, u16) {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        (self.0.as_str(), self.1).resolve()
    }
}

impl ToSocketAddrs for str {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        let parts = self.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse::<u16>().ok()?)));
        parts.ok_or_else(|| io::Error::new(ErrorKind::InvalidInput, format!("`{self}` is not HOST:PORT")))?.resolve()
    }
}

impl ToSocketAddrs for String {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        self.as_str().resolve()
    }
}

impl ToSocketAddrs for [SocketAddr] {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        Ok(self.to_vec())
    }
}

impl<T: ToSocketAddrs + ?Sized> ToSocketAddrs for &T {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        (**self).resolve()
    }
}
