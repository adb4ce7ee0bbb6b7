//! Bounds the number, the lifetime and the input of connections that have not authenticated yet.
//!
//! ```text
//!   accept ─▶ a slot; if none is free, the oldest connection loses its own ─▶ authenticated: the slot is free, the bounds are lifted
//! ```
//!
//! Evicting the oldest keeps idle connections from locking out clients. It waits for a grace period, so that a burst of clients that
//! connect at once queues in the kernel instead.

use std::collections::VecDeque;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout_at};

use super::queue::locked;

const CONNECTIONS_MAX: usize = 128;
const GRACE: Duration = Duration::from_millis(500);
const UNLIMITED: usize = usize::MAX;

/// The unauthenticated connections of one listener.
#[derive(Debug)]
pub struct Unauthenticated {
    permits: Arc<Semaphore>,
    /// The oldest first.
    slots: VecDeque<Weak<AuthenticationSlot>>,
    lifetime: Duration,
    bytes_max: usize,
}

/// One connection's place among the unauthenticated.
#[derive(Debug)]
pub struct AuthenticationSlot {
    permit: Mutex<Option<OwnedSemaphorePermit>>,
    entered: Instant,
    lifetime: Duration,
    evicted: Notify,
    bytes_left: AtomicUsize,
}

impl Unauthenticated {
    /// Each connection may live and send this much until it has authenticated.
    pub fn new(lifetime: Duration, bytes_max: usize) -> Self {
        Self { permits: Arc::new(Semaphore::new(CONNECTIONS_MAX)), slots: VecDeque::new(), lifetime, bytes_max }
    }

    /// Waits for a slot, which takes at most the grace period.
    pub async fn enter(&mut self, stream: TcpStream) -> (MeteredStream, Arc<AuthenticationSlot>) {
        self.slots.retain(|slot| slot.upgrade().is_some_and(|slot| !slot.is_authenticated()));
        let permit = loop {
            let oldest = self.slots.front().and_then(Weak::upgrade).map(|slot| slot.entered);
            let until = oldest.unwrap_or_else(Instant::now) + GRACE;
            if let Ok(permit) = timeout_at(until, self.permits.clone().acquire_owned()).await {
                break permit.expect("the semaphore is never closed");
            }
            if let Some(oldest) = self.slots.pop_front().and_then(|slot| slot.upgrade()) {
                oldest.evicted.notify_one();
                locked(&oldest.permit).take();
            }
        };
        let slot = Arc::new(AuthenticationSlot {
            permit: Mutex::new(Some(permit)),
            entered: Instant::now(),
            lifetime: self.lifetime,
            evicted: Notify::new(),
            bytes_left: AtomicUsize::new(self.bytes_max),
        });
        self.slots.push_back(Arc::downgrade(&slot));
        (MeteredStream { stream, slot: slot.clone() }, slot)
    }
}

impl AuthenticationSlot {
    /// Lifts the bounds.
    pub fn authenticate(&self) {
        if self.bytes_left.swap(UNLIMITED, Ordering::Relaxed) != UNLIMITED {
            locked(&self.permit).take();
        }
    }

    /// Lets it send this much more, for a credential that covers the body of a request. The other bounds stay.
    pub fn allow(&self, bytes: usize) {
        let raise = |left: usize| left.checked_add(bytes).filter(|raised| *raised != UNLIMITED);
        // An error means that nothing is counted any more.
        let _ = self.bytes_left.try_update(Ordering::Relaxed, Ordering::Relaxed, raise);
    }

    fn is_authenticated(&self) -> bool {
        self.bytes_left.load(Ordering::Relaxed) == UNLIMITED
    }

    /// Completes when the connection must be closed, which is never once it has authenticated.
    pub async fn expired(&self) {
        let _ = timeout_at(self.entered + self.lifetime, self.evicted.notified()).await;
        if self.is_authenticated() {
            std::future::pending::<()>().await;
        }
    }
}

/// A connection whose reads fail once it has sent too much without authenticating.
#[derive(Debug)]
pub struct MeteredStream {
    stream: TcpStream,
    slot: Arc<AuthenticationSlot>,
}

impl MeteredStream {
    /// The underlying connection.
    pub fn socket(&self) -> &TcpStream {
        &self.stream
    }
}

impl AsyncRead for MeteredStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.slot.bytes_left.load(Ordering::Relaxed) == 0 {
            return Poll::Ready(Err(io::Error::other("too much input before authentication")));
        }
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(context, buffer))?;
        let spend = |left: usize| (left != UNLIMITED).then(|| left.saturating_sub(buffer.filled().len() - before));
        // An error means that nothing is counted any more.
        let _ = self.slot.bytes_left.try_update(Ordering::Relaxed, Ordering::Relaxed, spend);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for MeteredStream {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
