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

#[cfg(not(all(madsim, tokio_unstable)))]
compile_error!(
    r#"stormglass-tokio needs two flags. Put this in .cargo/config.toml:
[build]
rustflags = ["--cfg", "madsim", "--cfg", "tokio_unstable"]
The first lets the simulator supply libc's clock and entropy. The second lets it drive tokio's runtime and seed `select!`."#
);

mod current;
mod driver;
pub mod fs;
#[cfg(any(feature = "axum", feature = "hyper"))]
mod http_stacks;
pub mod net;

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
        Error, Executor, Host, Model, NodeId, Operation, Reply, Request, Setting, Simulation, System, Value, Workload,
        always, invariant, json, probe, setting, sometimes,
    };

    #[cfg(feature = "hyper")]
    pub use crate::HttpConnector;
    #[cfg(feature = "tonic")]
    pub use crate::TcpIncoming;
    pub use crate::{fs, net, task};
}

/// tokio's tasks, without threads.
pub mod task {
    pub use tokio::task::*;

    /// Runs `work` as an ordinary task. It takes no virtual time, and must not wait for another task.
    pub fn spawn_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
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
