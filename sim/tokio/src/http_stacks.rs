//! Connects the simulated sockets to hyper, axum and tonic.
//!
//! Each type has the name of the one that it replaces.

#[cfg(feature = "hyper")]
pub use self::connector::HttpConnector;
#[cfg(feature = "tonic")]
pub use self::incoming::TcpIncoming;

#[cfg(feature = "axum")]
impl axum::serve::Listener for crate::net::TcpListener {
    type Io = crate::net::TcpStream;
    type Addr = std::net::SocketAddr;

    async fn accept(&mut self) -> (Self::Io, Self::Addr) {
        Self::accept(self).await.expect("a simulated listener does not fail")
    }

    fn local_addr(&self) -> std::io::Result<Self::Addr> {
        Self::local_addr(self)
    }
}

#[cfg(feature = "hyper")]
mod connector {
    use std::io;
    use std::pin::Pin;
    use std::task::{Context, Poll};

    use http::Uri;
    use hyper_util::client::legacy::connect::{Connected, Connection};
    use hyper_util::rt::TokioIo;

    use crate::net::TcpStream;

    /// Like hyper-util's `HttpConnector`: for its `Client`, and for tonic's `Endpoint::connect_with_connector`.
    #[derive(Debug, Clone, Default)]
    #[non_exhaustive]
    pub struct HttpConnector;

    impl HttpConnector {
        /// A connector for `http://` addresses.
        pub fn new() -> Self {
            Self
        }

        /// Has no effect, because Nagle's algorithm is not simulated.
        pub fn set_nodelay(&mut self, _: bool) {}
    }

    impl tower_service::Service<Uri> for HttpConnector {
        type Response = TokioIo<TcpStream>;
        type Error = io::Error;
        type Future = Pin<Box<dyn Future<Output = io::Result<Self::Response>> + Send>>;

        fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }

        fn call(&mut self, uri: Uri) -> Self::Future {
            Box::pin(async move {
                let host = uri.host().ok_or_else(|| io::Error::other(format!("`{uri}` has no host")))?;
                let port = uri.port_u16().unwrap_or(if uri.scheme_str() == Some("https") { 443 } else { 80 });
                Ok(TokioIo::new(TcpStream::connect((host, port)).await?))
            })
        }
    }

    impl Connection for TcpStream {
        fn connected(&self) -> Connected {
            Connected::new()
        }
    }
}

#[cfg(feature = "tonic")]
mod incoming {
    use std::io;
    use std::pin::Pin;
    use std::task::{Context, Poll};

    use tonic::transport::server::{Connected, TcpConnectInfo};

    use crate::net::{TcpListener, TcpStream};

    /// Like tonic's `TcpIncoming`: for `Server::serve_with_incoming`.
    #[derive(Debug)]
    pub struct TcpIncoming(TcpListener);

    impl From<TcpListener> for TcpIncoming {
        fn from(listener: TcpListener) -> Self {
            Self(listener)
        }
    }

    impl futures_core::Stream for TcpIncoming {
        type Item = io::Result<TcpStream>;

        fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
            self.0.poll_accept(context).map(|accepted| Some(accepted.map(|(stream, _)| stream)))
        }
    }

    impl Connected for TcpStream {
        type ConnectInfo = TcpConnectInfo;

        fn connect_info(&self) -> TcpConnectInfo {
            TcpConnectInfo { local_addr: self.local_addr().ok(), remote_addr: self.peer_addr().ok() }
        }
    }
}
