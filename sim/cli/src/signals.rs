//! Termination signals, for the commands that run a user's programs.
//! Those run in process groups of their own, so they would outlive this process if it just died.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::signal::unix::{SignalKind, signal};

/// Sets `cancel` on a termination signal, for as long as the returned runtime lives.
pub(crate) fn cancel_on_signals(cancel: &Arc<AtomicBool>) -> std::io::Result<tokio::runtime::Runtime> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    let _context = runtime.enter();
    for kind in [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()] {
        let (mut signals, cancel) = (signal(kind)?, Arc::clone(cancel));
        runtime.spawn(async move {
            signals.recv().await;
            cancel.store(true, Ordering::Relaxed);
        });
    }
    Ok(runtime)
}
