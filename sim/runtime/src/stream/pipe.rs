//! One direction of a stream: its buffers, and what each end knows about it.
//!
//! The ends learn of a failure separately, so a connection can be half-open.

use std::io::ErrorKind;
use std::task::Waker;

use bytes::BytesMut;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

pub(super) const BUFFER_BYTES: usize = 256 << 10;

#[derive(Debug, Default)]
pub(super) struct Pipe {
    state: Mutex<PipeState>,
    /// Wakes the writer's kernel.
    pub(super) has_work: Notify,
}

#[derive(Debug, Default)]
pub(super) struct PipeState {
    pub(super) unsent: BytesMut,
    pub(super) readable: BytesMut,
    /// Bytes written and not read yet.
    pub(super) buffered: usize,
    pub(super) keepalive_micros: Option<u64>,
    /// The writer has shut this direction down.
    pub(super) is_shut_down: bool,
    /// The end of the stream has arrived.
    pub(super) has_ended: bool,
    /// The writer's kernel will send nothing more.
    pub(super) is_silent: bool,
    /// The writer knows that the connection has failed.
    pub(super) is_broken: bool,
    /// The reader knows it.
    pub(super) failure: Option<ErrorKind>,
    /// The reader was dropped.
    pub(super) is_closed: bool,
    /// It had not read all that had arrived.
    pub(super) is_closed_early: bool,
    pub(super) reader: Option<Waker>,
    pub(super) writer: Option<Waker>,
}

impl Pipe {
    pub(super) fn lock(&self) -> MutexGuard<'_, PipeState> {
        self.state.lock()
    }

    /// Changes the state, and wakes both ends.
    pub(super) fn change(&self, change: impl FnOnce(&mut PipeState)) {
        let mut state = self.lock();
        change(&mut state);
        let waiters = [state.reader.take(), state.writer.take()];
        drop(state);
        waiters.into_iter().flatten().for_each(Waker::wake);
    }
}

impl PipeState {
    /// The error of a read that finds nothing. A reset does not overtake the bytes that were written before it.
    pub(super) fn read_error(&self) -> Option<ErrorKind> {
        self.failure.filter(|kind| self.is_silent || *kind == ErrorKind::TimedOut)
    }
}
