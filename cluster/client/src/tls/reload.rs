//! Certificates that follow their files.
//!
//! ```text
//!   every second: read the files ─▶ changed and valid? ─▶ new connections use them; open ones are verified again
//! ```
//!
//! Invalid files are logged and the last valid ones stay in use, so that files can be replaced one at a time.

use std::io::{self, Read as _};
use std::path::Path;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, SystemTime};

use arc_swap::ArcSwap;
use rustls::pki_types::ServerName;
use stormglass_protocol::network::{Duplex, Ending};
use stormglass_world::NodeId;
use tokio::sync::Notify;
use tokio_rustls::{TlsAcceptor, TlsConnector, client, server};

use super::trust::{Chain, Contents, Role, Trust, explain, first_expiry};
use crate::TlsFiles;

const POLL: Duration = Duration::from_secs(1);

/// An open connection is verified at least this often, in case the clock has jumped.
const RECHECK: Duration = Duration::from_secs(600);

/// Debian's bundle of all public authorities is a fifth of this.
const FILE_BYTES_MAX: u64 = 1 << 20;

/// A process's certificates.
pub struct Tls {
    trust: ArcSwap<Trust>,
    changed: Notify,
    has_invalid_files: AtomicBool,
}

impl Tls {
    /// Loads the files once.
    ///
    /// # Errors
    ///
    /// What is wrong, and in which file.
    pub fn load(files: &TlsFiles, role: Role) -> Result<Arc<Self>, String> {
        let trust = ArcSwap::from_pointee(Trust::new(files, &read(files, role)?, role)?);
        Ok(Arc::new(Self { trust, changed: Notify::new(), has_invalid_files: false.into() }))
    }

    /// Starts a thread that reloads the files whenever they change.
    ///
    /// # Errors
    ///
    /// The thread cannot be started.
    pub fn follow(self: &Arc<Self>, files: TlsFiles, role: Role) -> io::Result<()> {
        let (tls, loaded) = (Arc::downgrade(self), read(&files, role));
        std::thread::Builder::new()
            .name("certificates".into())
            .spawn(move || follow(&tls, &files, role, loaded))
            .map(drop)
    }

    /// The files that are in use now.
    pub fn trust(&self) -> Arc<Trust> {
        self.trust.load_full()
    }

    /// When the first of the trusted CAs expires.
    pub fn ca_expires(&self) -> Option<std::time::SystemTime> {
        self.trust().ca_expires
    }

    /// Whether the files have changed into something unusable.
    pub fn has_invalid_files(&self) -> bool {
        self.has_invalid_files.load(Ordering::Relaxed)
    }

    /// The server's side of the handshake. Returns the client's chain, which may be empty.
    pub async fn accept<S: Duplex>(&self, stream: S) -> Result<(server::TlsStream<S>, Chain), Ending> {
        let config = self.trust().as_server.clone().expect("only a node accepts connections");
        let stream = TlsAcceptor::from(config).accept(stream).await.map_err(Self::ending)?;
        let chain = stream.get_ref().1.peer_certificates().unwrap_or_default().to_vec();
        Ok((stream, chain))
    }

    /// The client's side. The caller must check that the chain belongs to the node that it expects.
    pub async fn connect<S: Duplex>(&self, stream: S) -> io::Result<(client::TlsStream<S>, Chain)> {
        let name = ServerName::try_from("stormglass").expect("a valid DNS name");
        let stream = TlsConnector::from(self.trust().as_client.clone()).connect(name, stream).await?;
        let chain = stream.get_ref().1.peer_certificates().unwrap_or_default().to_vec();
        Ok((stream, chain))
    }

    /// Tells a failure of TLS from one of the network.
    pub fn ending(error: io::Error) -> Ending {
        match error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) {
            Some(error) => Ending::unauthenticated(format!("TLS failed: {}", explain(error.clone()))),
            None => error.into(),
        }
    }

    /// Completes, with the reason, once the chain has expired or its authority was removed. `node` is the node that it must name.
    pub async fn distrusted(self: Arc<Self>, chain: Chain, node: Option<NodeId>) -> Ending {
        let expires = first_expiry(&chain).ok().flatten();
        loop {
            let mut changed = pin!(self.changed.notified());
            changed.as_mut().enable();
            let trust = self.trust();
            if let Err(reason) = node
                .map_or_else(|| trust.check_client(&chain).map(drop), |node| trust.check_node(&chain, node).map(drop))
            {
                return Ending::unauthenticated(reason);
            }
            drop(trust);
            let left = expires.map_or(RECHECK, |expires| expires.duration_since(SystemTime::now()).unwrap_or_default());
            // Whichever comes first, the chain is verified again.
            let _ = tokio::time::timeout(left.min(RECHECK) + POLL, changed).await;
        }
    }
}

fn follow(tls: &Weak<Tls>, files: &TlsFiles, role: Role, mut seen: Result<Contents, String>) {
    // The files may have changed since they were loaded.
    let mut is_first = true;
    while let Some(tls) = tls.upgrade() {
        let contents = read(files, role);
        let has_changed = contents != seen;
        if has_changed || std::mem::take(&mut is_first) {
            let trust = contents.as_ref().map_err(String::clone).and_then(|contents| Trust::new(files, contents, role));
            tls.has_invalid_files.store(trust.is_err(), Ordering::Relaxed);
            match trust {
                Ok(trust) => {
                    tls.trust.store(Arc::new(trust));
                    tls.changed.notify_waiters();
                    if has_changed {
                        tracing::info!("reloaded the certificates");
                    }
                }
                Err(reason) => {
                    tracing::warn!("keeping the certificates in use, because the new ones are invalid: {reason}")
                }
            }
            seen = contents;
        } else if tls.has_invalid_files()
            && let Ok(Ok(trust)) = seen.as_ref().map(|contents| Trust::new(files, contents, role))
        {
            // A certificate that was not valid yet has become so.
            tls.trust.store(Arc::new(trust));
            tls.has_invalid_files.store(false, Ordering::Relaxed);
            tls.changed.notify_waiters();
        }
        drop(tls);
        std::thread::sleep(POLL);
    }
}

fn read(files: &TlsFiles, role: Role) -> Result<Contents, String> {
    let has_own = role != Role::Client || files.certificate.exists() || files.key.exists();
    let own = || Ok::<_, String>((read_file(&files.certificate)?, read_file(&files.key)?));
    Ok(Contents { ca: read_file(&files.ca)?, own: has_own.then(own).transpose()? })
}

fn read_file(path: &Path) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    match std::fs::File::open(path).and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes)) {
        Ok(length) if length as u64 > FILE_BYTES_MAX => {
            Err(format!("{}: larger than {FILE_BYTES_MAX} bytes", path.display()))
        }
        Ok(_) => Ok(bytes),
        Err(error) => Err(format!("{}: {error}", path.display())),
    }
}
