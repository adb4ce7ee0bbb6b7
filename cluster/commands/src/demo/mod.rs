//! `stormglass demo`: a local cluster of real processes, with a web page for injecting and healing faults.
//!
//! ```text
//!   browser ─▶ page.rs ─▶ cluster.rs   processes: pause, kill, restart, add      proxy: cut, slow, heal
//!                     ├─▶ requests.rs  one read or write through one node ─▶ ledger.rs: is the answer stale?
//!                     ├─▶ walkthrough.rs   ONE returns an old value, QUORUM refuses
//!                     └─▶ scenario.rs  the faults, for `storm run`                load.rs: background reads and writes
//! ```
//!
//! Everything listens on loopback and exits with this process. Do not use the demo for data that matters.

mod cluster;
mod ledger;
mod load;
mod page;
mod requests;
mod scenario;
mod walkthrough;

use std::os::unix::fs::DirBuilderExt as _;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant};

use clap::Args;
use parking_lot::Mutex;
use serde_json::{Map, json};
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};

use self::cluster::{Cluster, NODES_MOST};
use self::ledger::Ledger;
use self::load::Strips;
use self::walkthrough::Step;
use crate::error::Failed;
use crate::output::{print, say};

/// Arguments of `stormglass demo`.
#[derive(Debug, Args)]
#[command(
    after_help = "On the page, you can cut and delay links between nodes; pause, kill, restart and add nodes; and read and write \
    through any node at any consistency level. `Show me` runs the classic sequence: an isolated node returns a stale \
    value at ONE, and rejects the read at QUORUM. You can save the faults as a scenario, which `storm run FILE` replays \
    in the simulator.\n\n\
    Examples:\n  \
    stormglass demo                      # then open the address that it prints\n  \
    stormglass demo --nodes 5 --port 0   # five nodes, any free port\n  \
    stormglass demo --data try           # keep data and logs in try/ when it ends\n  \
    stormglass get show-me --node 127.0.0.1:PORT   # the page names the port of each node\n\n\
    The nodes and the page listen on loopback only. Ctrl-C stops them all."
)]
pub(crate) struct Arguments {
    /// Initial number of nodes.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u16).range(3..=i64::from(NODES_MOST)))]
    nodes: u16,
    /// The port of the web page; 0 picks a free one.
    #[arg(long, value_name = "PORT", default_value_t = 8400)]
    port: u16,
    /// Keep configurations, data and logs in this directory, which must be empty or missing [default: a temporary directory, removed on
    /// exit].
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
}

/// What the parts of the demo share.
struct Demo {
    cluster: Cluster,
    ledger: Mutex<Ledger>,
    strips: Mutex<Strips>,
    /// The steps of the sequence that was shown last.
    steps: Mutex<Vec<Step>>,
    /// Serializes changes to nodes and links.
    turn: tokio::sync::Mutex<()>,
}

impl Demo {
    /// Changes, or reads, the steps that the page shows.
    fn tell(&self, change: impl FnOnce(&mut Vec<Step>)) {
        change(&mut self.steps.lock());
    }
}

/// A polling loop with a deadline.
struct Looks {
    until: Instant,
}

impl Looks {
    fn within(time: Duration) -> Self {
        Self { until: Instant::now() + time }
    }

    /// Sleeps briefly, and returns whether there is time to poll again.
    async fn again(&self) -> bool {
        tokio::time::sleep(Duration::from_millis(20)).await;
        Instant::now() < self.until
    }
}

/// Runs the demo until it is interrupted.
pub(crate) async fn run(arguments: &Arguments, json: bool) -> Result<ExitCode, Failed> {
    let stop = interrupted()?;
    tokio::pin!(stop);
    let address = format!("127.0.0.1:{}", arguments.port);
    let taken =
        |error| Failed::environment(format!("cannot listen on {address}: {error}; --port 0 takes any free port"));
    // Bind the port first, so that no node is started if it is taken.
    let listener = TcpListener::bind(&address).await.map_err(taken)?;
    let page = format!("http://{}/", listener.local_addr().map_err(taken)?);
    let folder = Folder::new(arguments.data.clone())?;
    if !json {
        say(&format!("starting {} nodes", arguments.nodes));
    }
    let cluster = tokio::select! {
        biased;
        () = &mut stop => return Ok(ExitCode::SUCCESS),
        started = Cluster::start(arguments.nodes, &folder.path) => started?,
    };
    let demo = Arc::new(Demo {
        cluster,
        ledger: Mutex::default(),
        strips: Mutex::default(),
        steps: Mutex::default(),
        turn: tokio::sync::Mutex::default(),
    });
    let nodes = demo.cluster.nodes();
    for seen in &nodes {
        load::start(&demo, seen.node);
    }
    if json {
        let node =
            |seen: &cluster::NodeView| (seen.node.to_string(), json!({ "address": seen.address, "http": seen.http }));
        print(&json!({ "page": page, "nodes": nodes.iter().map(node).collect::<Map<_, _>>() }).to_string());
    } else {
        print(&page);
        say("open this address in a browser; Ctrl-C ends the demo");
    }
    let served = tokio::select! {
        biased;
        () = &mut stop => Ok(()),
        served = page::serve(listener, demo.clone()) => served,
    };
    if !folder.is_temporary {
        demo.cluster.close().await;
        say(&format!("data and logs are in {}", folder.path.display()));
    }
    // Running tasks also hold the cluster, so stop the processes explicitly before their directory is removed.
    demo.cluster.end();
    served.map_err(|error| Failed::environment(format!("the page server stopped: {error}")))?;
    Ok(ExitCode::SUCCESS)
}

/// Completes on Ctrl-C, SIGTERM or SIGHUP.
fn interrupted() -> Result<impl Future<Output = ()>, Failed> {
    let listen =
        |kind| signal(kind).map_err(|error| Failed::environment(format!("cannot install signal handlers: {error}")));
    let mut interrupt = listen(SignalKind::interrupt())?;
    let mut terminate = listen(SignalKind::terminate())?;
    let mut hangup = listen(SignalKind::hangup())?;
    Ok(async move {
        tokio::select! {
            biased;
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            _ = hangup.recv() => {}
        }
    })
}

/// The nodes' directory. A temporary one is removed on drop.
struct Folder {
    path: PathBuf,
    is_temporary: bool,
}

impl Folder {
    fn new(named: Option<PathBuf>) -> Result<Self, Failed> {
        let is_temporary = named.is_none();
        let path =
            named.unwrap_or_else(|| std::env::temp_dir().join(format!("stormglass-demo-{}", std::process::id())));
        let failed = |error: std::io::Error| Failed::environment(format!("{}: {error}", path.display()));
        // In a world-writable directory, an existing entry may belong to another user.
        std::fs::DirBuilder::new().mode(0o700).recursive(!is_temporary).create(&path).map_err(failed)?;
        if std::fs::read_dir(&path).map_err(failed)?.next().is_some() {
            return Err(Failed::usage(format!("{}: the folder is not empty; choose an empty one", path.display())));
        }
        Ok(Self { path, is_temporary })
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        if self.is_temporary {
            // Errors are ignored: the system cleans up its temporary directory.
            let _ = std::fs::remove_dir_all(&self.path);
        }
    }
}
