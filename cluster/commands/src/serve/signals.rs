//! Signal handling for a node.
//!
//! ```text
//!   SIGTERM, SIGINT    graceful shutdown; a second signal exits at once
//!   SIGHUP             ignored, so that a node outlives its terminal
//!   end of input       graceful shutdown with --end-with-input: the parent process is gone
//! ```

use std::io;

use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::oneshot;

/// Installed handlers, which replace the signals' default action of ending the process.
pub(crate) struct Signals {
    interrupt: Signal,
    terminate: Signal,
    hangup: Signal,
    /// Closed at the end of standard input; `None` if input is not being watched.
    input: Option<oneshot::Receiver<()>>,
}

impl Signals {
    pub(crate) fn listen() -> io::Result<Self> {
        Ok(Self {
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
            hangup: signal(SignalKind::hangup())?,
            input: None,
        })
    }

    /// Also treats the end of standard input as a stop signal. The input itself is discarded.
    pub(crate) fn listen_to_input(&mut self) -> io::Result<()> {
        let (open, closed) = oneshot::channel();
        let read = move || {
            let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
            drop(open);
        };
        std::thread::Builder::new().name("input".to_string()).spawn(read)?;
        self.input = Some(closed);
        Ok(())
    }

    /// Waits for a stop signal and returns its name.
    pub(crate) async fn stop(&mut self) -> &'static str {
        let told = loop {
            tokio::select! {
                biased;
                _ = self.terminate.recv() => break "SIGTERM",
                _ = self.interrupt.recv() => break "SIGINT",
                _ = self.hangup.recv() => {
                    tracing::info!("ignoring SIGHUP: the configuration is read only at startup");
                }
                () = ended(&mut self.input) => break "end of standard input",
            }
        };
        // A parent may close the pipe right after signalling. That must not count as a second signal.
        self.input = None;
        told
    }
}

async fn ended(input: &mut Option<oneshot::Receiver<()>>) {
    match input {
        Some(open) => drop(open.await),
        None => std::future::pending().await,
    }
}
