//! Runs ordinary tokio services in the Stormglass simulator. No crate is patched.
//!
//! With `const EXECUTOR: Executor = stormglass_tokio::EXECUTOR` in a `System`, each process has a real tokio runtime, so `tokio::spawn`,
//! `tokio::time` and `select!` work. I/O comes from [`net`] and [`fs`], which look like tokio's. Everything else of tokio is
//! re-exported, so one import swaps them:
//!
//! ```
//! use stormglass_tokio as tokio;
//!
//! async fn save(text: &str) -> std::io::Result<()> {
//!     tokio::time::sleep(std::time::Duration::from_secs(1)).await;
//!     tokio::fs::write("notes", text).await
//! }
//! ```
//!
//! `sim/docs/tokio.md` is the tutorial.

#[cfg(not(tokio_unstable))]
compile_error!(
    r#"stormglass-tokio needs a flag. Put this in .cargo/config.toml:
[build]
rustflags = ["--cfg", "tokio_unstable"]
It lets the simulator drive tokio's runtime and seed `select!`."#
);

mod current;
mod driver;
pub mod fs;
#[cfg(any(feature = "axum", feature = "hyper"))]
mod http_stacks;
mod log;
pub mod net;
mod run_queue;
mod scheduler;

/// The harness, for what the prelude lacks.
pub use stormglass_harness as harness;
pub use tokio::*;

pub use self::driver::EXECUTOR;
#[cfg(feature = "hyper")]
pub use self::http_stacks::HttpConnector;
#[cfg(feature = "tonic")]
pub use self::http_stacks::TcpIncoming;

/// What a program that simulates a service needs: the harness's traits and types, and the look-alikes.
///
/// With it, this package is the only dependency. A service that takes `fs` and `net` from the root of its crate needs no `cfg`: one
/// program imports them from tokio, and the other from here.
pub mod prelude {
    pub use std::process::ExitCode;

    pub use stormglass_harness::{
        Call, Custom, CustomWorkload, Draw, Error, Executor, FAULTS, Host, Limits, Model, NodeId, Operation, Reply,
        Request, Setting, Simulation, System, Value, Verdict, Workload, always, invariant, json, log_prefix, probe,
        setting, sometimes, true_time,
    };

    #[cfg(feature = "hyper")]
    pub use crate::HttpConnector;
    #[cfg(feature = "tonic")]
    pub use crate::TcpIncoming;
    pub use crate::{fs, net, task};
}

/// tokio's tasks, without threads.
pub mod task {
    use stormglass_harness::runtime::escapes::{self, Escape};
    pub use tokio::task::*;

    /// Runs `work` as an ordinary task. It takes no virtual time, and must not wait for another task.
    pub fn spawn_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
        escapes::report(Escape::Uncovered("races within `spawn_blocking`, whose work ran as one step"));
        tokio::spawn(async move { work() })
    }

    /// Runs `work` at once.
    pub fn block_in_place<T>(work: impl FnOnce() -> T) -> T {
        work()
    }
}

/// The error of a call that the simulator has no model for.
fn unsupported(what: &str) -> std::io::Error {
    std::io::Error::new(std::io::ErrorKind::Unsupported, format!("{what} is not simulated"))
}
