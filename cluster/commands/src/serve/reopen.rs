//! Reopens a node whose disk failed, once the disk accepts writes again. The process, its signal handlers and its log stay.
//!
//! ```text
//!   serve ─▶ a write or sync fails ─▶ read-only ─▶ the disk passes its checks ─▶ finish requests ─▶ close
//!     ▲                                                                                              │
//!     └── recovery, as after a crash ◀── a new runtime ◀── the runtime ends, with all tasks and sockets
//! ```
//!
//! The failed sync is never retried: recovery decides what was written. Each opening has a runtime of its own, so that no task of the
//! failed node outlives it.

use std::future::poll_fn;
use std::pin::pin;
use std::process::ExitCode;
use std::time::Duration;

use stormglass_node::node::Node;
use stormglass_node::outcome::ErrorCode;
use tokio::time::{Instant, sleep};

use super::signals::Signals;
use crate::error::Failed;

/// The polling interval for a failure.
const POLL: Duration = Duration::from_millis(250);

/// The pause between checks of a failed disk. It doubles with each reopening, so that a disk that keeps failing mostly serves reads.
const PAUSE: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// An opening that lasts this long resets the pause.
const STABLE: Duration = Duration::from_secs(600);

/// How long the I/O threads of a closed node may take to end.
const THREADS_TIMEOUT: Duration = Duration::from_secs(60);

/// How one opening of the node ended.
pub(super) enum Ended {
    Exit(ExitCode),
    Reopen,
}

/// The state that outlasts an opening.
#[derive(Debug, Clone, Copy)]
pub(super) struct Opening {
    /// The openings before this one.
    pub(super) reopenings: u64,
    pause: Duration,
}

impl Opening {
    /// Completes once the node has failed and its disk works again.
    pub(super) async fn until_reopening(self, node: &Node) {
        while !node.needs_reopening() {
            sleep(POLL).await;
        }
        let mut logged = None;
        loop {
            sleep(self.pause).await;
            let Err(error) = node.check_reopening().await else { return };
            let reason = Some(error.to_string());
            if std::mem::replace(&mut logged, reason.clone()) != reason {
                tracing::warn!("the data cannot be reopened yet: {error}");
            }
        }
    }
}

/// Runs `open` until it ends with an exit code, or fails for a reason that waiting does not cure.
pub(super) async fn keep_open(
    signals: &mut Signals,
    open: impl AsyncFn(&mut Signals, Opening) -> Result<Ended, Failed>,
) -> Result<ExitCode, Failed> {
    let mut opening = Opening { reopenings: 0, pause: PAUSE };
    loop {
        let began = Instant::now();
        match on_own_runtime(open(signals, opening)).await {
            Ok(Ended::Exit(code)) => return Ok(code),
            Ok(Ended::Reopen) => opening.reopenings += 1,
            Err(failed) if opening.reopenings > 0 && failed.code() == ErrorCode::Unavailable => {
                tracing::error!("reopening failed and will be retried; check the disk: {}", failed.message());
                tokio::select! {
                    biased;
                    _ = signals.stop() => return Err(failed),
                    () = sleep(opening.pause) => {}
                }
            }
            Err(failed) => return Err(failed),
        }
        opening.pause = if began.elapsed() < STABLE { (opening.pause * 2).min(PAUSE_MAX) } else { PAUSE };
    }
}

/// Polls `opening` on this thread, but in the context of a new runtime, which gets all its tasks and sockets.
async fn on_own_runtime(opening: impl Future<Output = Result<Ended, Failed>>) -> Result<Ended, Failed> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    let runtime = runtime.map_err(|error| Failed::environment(format!("cannot start the async runtime: {error}")))?;
    let mut opening = pin!(opening);
    let ended = poll_fn(|context| {
        let _entered = runtime.enter();
        opening.as_mut().poll(context)
    })
    .await;
    match ended {
        // A blocked I/O thread must not keep a finished program alive.
        Ok(Ended::Exit(_)) => runtime.shutdown_background(),
        _ => drop(tokio::task::spawn_blocking(move || runtime.shutdown_timeout(THREADS_TIMEOUT)).await),
    }
    ended
}
