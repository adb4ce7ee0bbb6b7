//! `stormglass local`: DynamoDB's protocol on one port, for development and tests.
//! It also takes its options as DynamoDB Local spells them.

use std::ffi::OsString;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use stormglass_server::http::{self, Listener, Origin};
use stormglass_server::local::Databases;
use tokio::sync::watch;

use super::signals::Signals;
use super::{LAST_ANSWERS, descriptors, log, log_panic};
use crate::error::Failed;
use crate::output::print;

/// DynamoDB Local's options. Each is a long option here, or the alias of one, unless it is not supported.
const SINGLE_DASH: [&str; 9] = [
    "-port",
    "-inMemory",
    "-sharedDb",
    "-dbPath",
    "-cors",
    "-disableTelemetry",
    "-help",
    "-delayTransientStatuses",
    "-optimizeDbBeforeStartup",
];

#[derive(Debug, Args)]
#[command(
    after_help = "DynamoDB Local's spellings work too: -port, -inMemory, -sharedDb, -dbPath, -cors and -disableTelemetry.\n\n\
    Once it is ready, it prints its URL on standard output. Signatures are not checked. Settings such as encryption and point-in-time \
    recovery are accepted without any effect, and logged on standard error.\n\n\
    Examples:\n  \
    stormglass local --in-memory --port 0\n  \
    stormglass local -sharedDb -dbPath ./data"
)]
pub(crate) struct Local {
    /// The port; 0 takes a free one.
    #[arg(long, default_value_t = 8000)]
    port: u16,
    /// The address to bind [default: 127.0.0.1]. With it, anyone who reaches the port can read and change all tables, under any host name.
    #[arg(long, value_name = "IP")]
    host: Option<IpAddr>,
    /// Write no files, and lose all data at the end.
    #[arg(long, alias = "inMemory", conflicts_with = "db_path")]
    in_memory: bool,
    /// Give all clients one database, instead of one for each access key and region.
    #[arg(long, alias = "sharedDb")]
    shared_db: bool,
    /// An existing directory for the databases [default: the current one].
    #[arg(long, alias = "dbPath", value_name = "DIR")]
    db_path: Option<PathBuf>,
    /// Let browser pages from these origins use it, such as http://localhost:3000, or all with '*'.
    #[arg(long, value_name = "ORIGIN,...", value_delimiter = ',')]
    cors: Vec<String>,
    /// Shut down, as on SIGTERM, when standard input closes.
    #[arg(long)]
    end_with_input: bool,
    /// There is no telemetry in any case.
    #[arg(long = "disableTelemetry", hide = true)]
    _disable_telemetry: bool,
}

/// Gives DynamoDB Local's options their second dash, if the command is `local`.
pub(crate) fn with_long_options(words: impl Iterator<Item = OsString>) -> Vec<OsString> {
    let mut words: Vec<OsString> = words.collect();
    if words.iter().skip(1).find(|word| *word != "--json").is_some_and(|command| command == "local") {
        for word in &mut words {
            if let Some(option) = SINGLE_DASH.into_iter().find(|option| word == option) {
                *word = format!("-{option}").into();
            }
        }
    }
    words
}

pub(crate) async fn local(local: &Local, json: bool) -> Result<ExitCode, Failed> {
    log::start(tracing::Level::INFO, json)
        .map_err(|error| Failed::environment(format!("cannot start the log: {error}")))?;
    std::panic::set_hook(Box::new(log_panic));
    let ended = run(local, json).await;
    log::flush();
    ended.map(|()| ExitCode::SUCCESS)
}

async fn listen(local: &Local) -> Result<Listener, Failed> {
    let named = local.cors.iter().map(|origin| origin.trim()).filter(|origin| *origin != "*");
    let origins = named.map(str::parse).collect::<Result<Vec<Origin>, _>>().map_err(Failed::usage)?;
    let address = SocketAddr::new(local.host.unwrap_or(Ipv4Addr::LOCALHOST.into()), local.port);
    let listener = http::listen(&address.to_string(), &origins, None).await?;
    let listener = if local.host.is_some() { listener.with_any_host() } else { listener };
    let listener = listener.with_connections_max(descriptors::connections_per_port());
    Ok(if origins.len() < local.cors.len() { listener.with_any_origin() } else { listener })
}

async fn run(local: &Local, json: bool) -> Result<(), Failed> {
    let directory = (!local.in_memory).then(|| local.db_path.clone().unwrap_or_else(|| ".".into()));
    if let Some(directory) = directory.as_ref().filter(|directory| !directory.is_dir()) {
        return Err(Failed::usage(format!("--db-path: {} is not a directory; create it", directory.display())));
    }
    crate::files::make_private();
    let unheard = |error| Failed::environment(format!("cannot install signal handlers: {error}"));
    let mut signals = Signals::listen().map_err(unheard)?;
    if local.end_with_input {
        signals.listen_to_input().map_err(unheard)?;
    }
    let listener = listen(local).await?;
    let address =
        listener.local_addr().map_err(|error| Failed::environment(format!("cannot find the port: {error}")))?;
    if !address.ip().to_canonical().is_loopback() {
        tracing::warn!("anyone who reaches {address} can read and erase all tables");
    }
    let place = directory.as_ref().map_or("memory".to_string(), |directory| directory.display().to_string());
    let databases = Arc::new(Databases::new(directory, local.shared_db).await.map_err(Failed::environment)?);
    let stop = watch::Sender::new(());
    let server = http::tasks::spawn_local(listener, databases.clone(), stop.subscribe());
    tracing::info!("the local mode serves on {address}, data in {place}");
    let url = format!("http://{address}");
    print(&if json { serde_json::json!({ "url": url, "port": address.port() }).to_string() } else { url });
    let signal = signals.stop().await;
    tracing::info!("{signal}: shutting down");
    drop(stop);
    // A client that does not read would block shutdown without this timeout.
    let _ = tokio::time::timeout(LAST_ANSWERS, server).await;
    Ok(databases.close().await?)
}
