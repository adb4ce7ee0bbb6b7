//! Runs a blocking call of the file system.
//! The disk and its files share these threads.

use std::io;

use tokio::runtime::Handle;

use super::blocking::may_block;

/// Runs `call` on an I/O thread, to completion even if this future is dropped. Where blocking delays no other task, the call
/// runs inline and saves two context switches.
pub(super) async fn on_io_thread<T, F>(threads: &Handle, call: F) -> io::Result<T>
where
    T: Send + 'static,
    F: FnOnce() -> io::Result<T> + Send + 'static,
{
    if may_block() {
        return call();
    }
    match threads.spawn_blocking(call).await {
        Ok(result) => result,
        Err(end) => match end.try_into_panic() {
            Ok(panic) => std::panic::resume_unwind(panic),
            Err(_) => Err(io::Error::other("the process is shutting down")),
        },
    }
}
