//! `stormglass serve`: runs a production node, from loading its configuration to shutdown.
//!
//! ```text
//!   configuration ─▶ signals ─▶ port ─▶ data ─▶ serve ── SIGTERM ─▶ finish requests ─▶ close data ─▶ 0
//!                                                                └─ second signal: exit at once; the next start recovers ─▶ 4
//! ```
//!
//! After a disk failure, `reopen.rs` repeats this from the port on. All messages go to the log, including startup errors.

pub(crate) mod arguments;
mod backups;
mod cgroup;
mod check;
mod descriptors;
mod exposure;
mod former_cluster;
pub(crate) mod local;
pub(crate) mod log;
mod monitor;
mod network;
mod reopen;
mod settings;
mod signals;

use std::backtrace::{Backtrace, BacktraceStatus};
use std::panic::PanicHookInfo;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use engine::Recovery;
use stormglass_node::node::{Node, usual_backups_folder};
use stormglass_node::world::ClusterWorld;
use stormglass_node::world::real::RealClusterWorld;
use stormglass_server::http;
use stormglass_server::security::{AuditLog, NodeSecurity};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use self::arguments::Serve;
use self::monitor::Watch;
use self::reopen::{Ended, Opening};
use self::settings::Settings;
use self::signals::Signals;
use crate::BUILD;
use crate::error::Failed;
use crate::files::{Owners, keep_private};
use crate::output::{print, say, wrapped};

/// Polling interval and timeout for sending the last responses at shutdown.
const LOOK: Duration = Duration::from_millis(1);

const LAST_ANSWERS: Duration = Duration::from_millis(500);

pub(crate) async fn serve(serve: &Serve, json: bool) -> Result<ExitCode, Failed> {
    let settings = Settings::load(serve);
    if serve.check {
        return check(&settings?, json).await;
    }
    let logs_json = json || settings.as_ref().is_ok_and(|settings| settings.config.json);
    let level = settings.as_ref().map_or(tracing::Level::INFO, |settings| settings.log_level);
    log::start(level, logs_json).map_err(|error| Failed::environment(format!("cannot start the log: {error}")))?;
    std::panic::set_hook(Box::new(log_panic));
    let ended = async { run(&settings?).await }.await.or_else(|failed| {
        failed.message().lines().for_each(|line| tracing::error!("{line}"));
        if json { Err(failed) } else { Ok(failed.exit_code()) }
    });
    log::flush();
    ended
}

async fn check(settings: &Settings, json: bool) -> Result<ExitCode, Failed> {
    check::refuse_shared_address(&settings.config).map_err(Failed::usage)?;
    let mut warnings = [settings.warnings(), check::obstacles(&settings.config)].concat();
    warnings.extend(backups::unusable_store(&settings.backups, settings.config.node.node).await);
    let node = settings.config.node.node.to_string();
    let warning = (!warnings.is_empty()).then(|| warnings.join("; "));
    if json {
        print(&serde_json::json!({ "valid": true, "node": node, "warning": warning }).to_string());
    } else {
        warning.iter().flat_map(|warning| wrapped(&format!("warning: {warning}"))).for_each(|line| say(&line));
        print(&format!("the configuration of {node} is valid"));
    }
    Ok(ExitCode::SUCCESS)
}

async fn run(settings: &Settings) -> Result<ExitCode, Failed> {
    let unheard = |error| Failed::environment(format!("cannot install signal handlers: {error}"));
    let mut signals = Signals::listen().map_err(unheard)?;
    if settings.config.end_with_input {
        signals.listen_to_input().map_err(unheard)?;
    }
    settings.warnings().into_iter().for_each(|warning| tracing::warn!("{warning}"));
    check::unusable_backups(&settings.config).into_iter().for_each(|warning| tracing::warn!("{warning}"));
    let connections_max = descriptors::connections_per_port();
    let config = &settings.config;
    keep_private(&config.node.data);
    let backups = config.backups.clone().unwrap_or_else(|| usual_backups_folder(&config.node.data));
    let _owners = Owners::of([config.node.data.as_path(), &backups]);
    check::foreign_file(&config.node.data).map_or(Ok(()), |problem| Err(Failed::environment(problem)))?;
    let (security, audit) = settings.start_security()?.unzip();
    let open = async |signals: &mut Signals, opening| {
        open((settings, connections_max), security.clone(), signals, opening).await
    };
    let ended = reopen::keep_open(&mut signals, open).await;
    audit.iter().for_each(AuditLog::flush);
    ended
}

/// Opens the node and serves, until a signal arrives or the node must be reopened.
async fn open(
    (settings, connections_max): (&Settings, usize),
    security: Option<Arc<NodeSecurity>>,
    signals: &mut Signals,
    opening: Opening,
) -> Result<Ended, Failed> {
    let file = &settings.config;
    let config = file.node.clone();
    let listen = &file.listen;
    has_a_place(&config.data)?;
    let name = config.node;
    let address = config.nodes[&config.node].clone();
    let data = config.data.clone();
    let fixed = config.nodes.clone();
    // Bind the port first: a node that cannot listen should not touch its data.
    let stopping = |signal| {
        tracing::info!("{signal}: {name} is stopping during startup");
        Ok(Ended::Exit(ExitCode::SUCCESS))
    };
    let socket = tokio::select! {
    biased;
    signal = signals.stop() => return stopping(signal),
    socket = network::own_address(listen) => socket?,
    };
    exposure::check_bound(file, listen, socket.ip()).map_err(Failed::usage)?;
    check::stranded(file, socket.ip()).into_iter().for_each(|warning| tracing::warn!("{warning}"));
    let world = network::listen(file, (socket, connections_max), security.clone()).await?;
    let mut listeners = [None, None];
    for (listener, address) in listeners.iter_mut().zip([&file.http, &file.dynamodb]) {
        let Some(address) = address else { continue };
        let bound = http::listen(address, &settings.origins, security.clone()).await?;
        let port = bound.local_addr().map_err(|error| Failed::environment(format!("cannot find the port: {error}")))?;
        exposure::check_bound(file, address, port.ip()).map_err(Failed::usage)?;
        let bound = if exposure::is_declared_insecure(file) { bound.with_any_host() } else { bound };
        // The two ports share the descriptors that are meant for HTTP.
        let ports = 1 + usize::from(file.http.is_some() && file.dynamodb.is_some());
        *listener = Some(bound.with_connections_max(connections_max / ports));
    }
    let node = tokio::select! {
        biased;
        signal = signals.stop() => return stopping(signal),
        node = Node::start_as_configured(world.clone(), config, file.cluster) => node?,
    };
    let _attached = security.as_ref().map(|security| security.attach(&node));
    file.backups.iter().for_each(|folder| node.keep_backups_in(folder));
    file.hints.into_iter().for_each(|bytes| node.keep_hints_within(bytes));
    node.keep_requests_within(file.request_memory_bytes());
    if let Some(limit) = file.memory_limit {
        let [limit, engine, requests] =
            [limit, file.node.memory_bytes, file.request_memory_bytes()].map(|bytes| bytes >> 20);
        tracing::info!(
            "the memory limit is {limit} MiB: the engine gets {engine} MiB, and the values of requests {requests} MiB"
        );
        if let Err(reason) = file.check_memory_limit() {
            tracing::warn!("the container's memory limit may be exceeded under load: {reason}");
        }
    }
    node.set_initial_members(file.initial_members.keys().copied().collect());
    former_cluster::warn_if_unpinned(&node, file);
    node.set_reopenings(opening.reopenings);
    node.set_build(BUILD);
    if file.is_advertised {
        node.advertise();
        tracing::info!("{name} advertises {address}");
    }
    tracing::info!(
        "{name} serves on {listen}, data in {}; {}; version {BUILD}",
        data.display(),
        recovered(node.recovery())
    );
    let mut monitor = Watch::default();
    let search = former_cluster::search(&node, name, &file.initial_members);
    let serving = async { tokio::join!(node.serve(), monitor.run(&node), search).0 };
    tokio::pin!(serving);
    let stop = watch::Sender::new(());
    let backups = backups::spawn(&node, &settings.backups, stop.subscribe());
    let announce = |protocol: &str, listener: &http::Listener| {
        let address = listener.local_addr().map_or_else(|_| "?".into(), |at| at.to_string());
        tracing::info!("{name} serves {protocol}{} on {address}", if security.is_some() { "S" } else { "" });
    };
    let [api, mut dynamodb] = listeners;
    if let Some(api) = &api {
        dynamodb = dynamodb.map(|listener| listener.with_metrics_of(api));
    }
    let api = api.map(|listener| {
        announce("HTTP", &listener);
        http::tasks::spawn_api(listener.with_backups(backups), node.clone(), fixed, stop.subscribe())
    });
    let dynamodb = dynamodb.map(|listener| {
        announce("DynamoDB over HTTP", &listener);
        http::tasks::spawn_dynamodb(listener, node.clone(), settings.access_keys.clone(), stop.subscribe())
    });
    let servers = Vec::from_iter(api.into_iter().chain(dynamodb));
    let signal = tokio::select! {
        biased;
        signal = signals.stop() => signal,
        () = &mut serving => "the node stopped serving",
        () = opening.until_reopening(&node) => {
            tracing::info!("the disk accepts writes again: {name} is reopening its data");
            // A failed engine closes with an error.
            let closing = async { (end(&node, &world, serving, (stop, servers)).await, node.release().await) };
            return tokio::select! {
                biased;
                _ = signals.stop() => Ok(Ended::Exit(ExitCode::from(4))),
                _ = closing => Ok(Ended::Reopen),
            };
        }
    };
    tracing::info!("{signal}: {name} is shutting down after in-flight requests finish");
    tokio::select! {
        biased;
        signal = signals.stop() => {
            tracing::warn!("{signal} again: {name} is exiting immediately and will recover at the next start");
            Ok(Ended::Exit(ExitCode::from(4)))
        }
        ended = end(&node, &world, serving, (stop, servers)) => {
            ended?;
            tracing::info!("{name} shut down cleanly");
            Ok(Ended::Exit(ExitCode::SUCCESS))
        }
    }
}

/// Finishes in-flight requests and closes the data. `serving` is polled meanwhile.
async fn end(
    node: &Node,
    world: &RealClusterWorld,
    serving: impl Future<Output = ()>,
    (stop, servers): (watch::Sender<()>, Vec<JoinHandle<()>>),
) -> Result<(), Failed> {
    drop(stop);
    let left = tokio::select! {
        biased;
        left = node.finish_requests() => left,
        () = serving => 0,
    };
    if left > 0 {
        tracing::warn!("{left} requests were not answered within request_timeout: their outcome is unknown");
    }
    let unsent = || world.network().statistics().client_queues.frames_queued;
    let sent = async {
        while unsent() > 0 {
            tokio::time::sleep(LOOK).await;
        }
    };
    // A client that does not read would block shutdown without this timeout.
    let _ = tokio::time::timeout(LAST_ANSWERS, sent).await;
    for server in servers {
        let _ = tokio::time::timeout(LAST_ANSWERS, server).await;
    }
    Ok(node.close().await?)
}

/// Logs a panic as a bug. The node continues without the task that panicked.
fn log_panic(panic: &PanicHookInfo<'_>) {
    tracing::error!("internal error, please report it: {panic}");
    let backtrace = Backtrace::capture();
    if backtrace.status() == BacktraceStatus::Captured {
        tracing::error!("{backtrace}");
    }
    log::flush();
}

/// Requires the data directory's parent to exist: a missing parent may be an unmounted disk.
fn has_a_place(data: &Path) -> Result<(), Failed> {
    match data.parent() {
        Some(parent) if !parent.as_os_str().is_empty() && !parent.is_dir() => Err(Failed::environment(format!(
            "cannot create {}: its parent {} does not exist; create it, or mount its disk",
            data.display(),
            parent.display()
        ))),
        _ => Ok(()),
    }
}

fn recovered(recovery: &Recovery) -> String {
    let found = match (&recovery.torn_tail, recovery.closed_cleanly) {
        (Some(torn), _) => {
            let kept = torn.kept_in.as_ref().map_or("nothing".to_string(), |file| file.display().to_string());
            format!(
                "a torn tail of {} bytes was truncated from {} at offset {} (kept in {kept}); writes from sequence \
                 {} on may be missing, none of them acknowledged as durable",
                torn.length,
                torn.file.display(),
                torn.offset,
                torn.missing_from
            )
        }
        (None, true) => "the last shutdown was clean".to_string(),
        (None, false) => "the WAL was intact".to_string(),
    };
    if recovery.segments == 0 {
        return "new data directory".to_string();
    }
    format!("recovered up to sequence {}: {found}", recovery.sequence)
}
