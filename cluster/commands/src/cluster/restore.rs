//! `cluster restore --into`: loads keyspaces of a backup into a running cluster.
//!
//! This file has the arguments, the scratch folder and the output. `stormglass_node::restore` does the work.

use std::fs::{DirBuilder, File, TryLockError};
use std::io::{self, IsTerminal};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::{Args, ValueEnum};
use engine::world::World;
use serde_json::json;
use stormglass_node::client::requester::Requester;
use stormglass_node::config::parse_duration;
use stormglass_node::outcome::{Error, ErrorCode};
use stormglass_node::restore::{Event, Existing, Options, Progress, RestoreError, Source, describe_keyspace};
use tokio::signal::unix::{SignalKind, signal};

use super::arguments::RestoreCluster;
use super::backup;
use super::download::{Downloaded, download};
use crate::arguments::Asked;
use crate::boxed::boxed;
use crate::bucket::as_url;
use crate::connection::admin;
use crate::connection::dial;
use crate::error::{Failed, checked};
use crate::output::{counted, print, say};
use crate::storage::degraded;

pub(crate) const HELP: &str = "\
With CONFIG files, the command recreates the data directories of stopped nodes. Move the old directories away first: nothing is \
overwritten. With several machines, run it on each with the same `--backup`, then start the nodes.

With --into, it loads keyspaces into a running cluster of any size. `--backups` must contain the folders of all nodes of the backup. \
Missing keyspaces are created with their indexes, schema, families and open migration. A keyspace that has rows is refused without \
`--existing`. After an interruption, repeat the command to resume.

Examples:
  stormglass cluster restore n1.yaml n2.yaml n3.yaml
  stormglass cluster restore n1.yaml --backups /mnt/backups --backup 7
  stormglass cluster restore n1.yaml --backups s3://acme-backups/prod
  stormglass cluster restore --into 10.0.0.1:7101 --backups /mnt/backups
  stormglass cluster restore --into 10.0.0.1:7101 --backups /mnt/backups --keyspace users --as old

Exit code 1: the backup is missing, incomplete or damaged, or rows were rejected; 2: the options do not fit the backup or the cluster; \
3: the restore was interrupted, or the cluster or a disk failed.";

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Policy {
    Keep,
    Overwrite,
}

#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Restoring into a running cluster")]
#[group(conflicts_with = "configs", requires = "into")]
pub(crate) struct Online {
    /// Any node of the running cluster.
    #[arg(long, value_name = "HOST:PORT", requires = "backups")]
    into: Option<String>,
    /// Restore only this keyspace; can be repeated. '' is the default keyspace. Default: all.
    #[arg(long = "keyspace", value_name = "NAME")]
    keyspaces: Vec<String>,
    /// Restore the one selected keyspace under this name.
    #[arg(long = "as", value_name = "NAME")]
    rename: Option<String>,
    /// The replication factor of the keyspaces that are created. Default: as in the backup.
    #[arg(long, value_name = "N")]
    replication: Option<usize>,
    /// Allow a keyspace that has rows, and keep or overwrite its values. Deleted keys return; keys that are not in the backup stay.
    #[arg(long, value_name = "POLICY")]
    existing: Option<Policy>,
    /// A folder with space for a temporary copy of the backup. Default: $TMPDIR or /tmp.
    #[arg(long, value_name = "DIR")]
    scratch: Option<PathBuf>,
    /// Requests in flight, 1 to 256.
    #[arg(long, value_name = "N", default_value_t = 32, value_parser = clap::value_parser!(u16).range(1..=256))]
    concurrency: u16,
    /// The timeout of one request. Failed requests are retried for six times as long.
    #[arg(long, value_name = "TIME", default_value = "5s", value_parser = parse_duration)]
    timeout: Duration,
}

impl Online {
    fn options(&self) -> Options {
        let mut options = Options::default();
        options.keyspaces.clone_from(&self.keyspaces);
        options.rename.clone_from(&self.rename);
        options.replication = self.replication;
        options.timeout = self.timeout;
        options.existing = self.existing.map(|policy| match policy {
            Policy::Keep => Existing::Keep,
            Policy::Overwrite => Existing::Overwrite,
        });
        options
    }
}

pub(crate) async fn restore(arguments: &RestoreCluster, json: bool) -> Result<ExitCode, Failed> {
    let Some(url) = arguments.backups.as_deref().and_then(as_url) else {
        if arguments.cluster.is_some() {
            return Err(Failed::usage("`--cluster` needs the URL of a bucket in `--backups`"));
        }
        return boxed(from_folder(arguments, json)).await;
    };
    until_signal(boxed(from_bucket(url, arguments, json))).await?
}

async fn from_bucket(url: &str, arguments: &RestoreCluster, json: bool) -> Result<ExitCode, Failed> {
    let online = &arguments.online;
    if let Some(address) = &online.into {
        // Fail before the download.
        dial(address).await?;
    }
    let parent = online.scratch.clone().unwrap_or_else(std::env::temp_dir);
    let Downloaded { scratch, configs } = download(url, arguments, &parent).await?;
    if configs.is_empty() && online.into.is_none() {
        return Ok(ExitCode::SUCCESS);
    }
    let arguments = RestoreCluster { configs, backups: Some(scratch.path.clone()), ..arguments.clone() };
    boxed(from_folder(&arguments, json)).await
}

async fn from_folder(arguments: &RestoreCluster, json: bool) -> Result<ExitCode, Failed> {
    let online = &arguments.online;
    let (Some(address), Some(backups)) = (&online.into, &arguments.backups) else {
        return backup::restore(arguments, json).await;
    };
    let (world, node) = dial(address).await?;
    let source =
        Source::find(world.disk(), backups, arguments.backup, arguments.allow_incomplete).await.map_err(failed)?;
    let folders = std::fs::read_dir(backups).into_iter().flatten().flatten().map(|entry| entry.path());
    degraded::check_choice(folders, source.number(), arguments.backup).await?;
    let mut clients = vec![Requester::new(world.clone(), node)];
    for _ in 1..online.concurrency {
        let (world, node) = dial(address).await?;
        clients.push(Requester::new(world, node));
    }
    let parent = online.scratch.clone().unwrap_or_else(std::env::temp_dir);
    let scratch = Scratch::claim(&parent, source.id()).map_err(|error| {
        Failed::environment(format!("cannot use {}: {error}; choose another `--scratch`", parent.display()))
    })?;
    let options = online.options();
    let report = reporter(source.number(), json);
    let asked = Asked { address: address.clone(), timeout: options.timeout };
    let release = async |name: &str| {
        let released = async { Ok::<_, Failed>(admin(&asked).await?.release_name(name).await?) }.await;
        released.map_err(|failed| Error::not_applied(failed.code(), failed.message()))
    };
    let restoring =
        stormglass_node::restore::restore(&world, &source, &scratch.path, clients, &options, release, report);
    let finished = until_signal(restoring).await?.map_err(failed)?;
    match finished.iter().map(|keyspace| keyspace.rejected).sum::<u64>() {
        0 => Ok(ExitCode::SUCCESS),
        count => Err(Failed::check(format!(
            "the restore is INCOMPLETE: {} rejected",
            counted(count, "row was", "rows were")
        ))),
    }
}

/// Returns early on a signal, so that scratch folders are removed.
async fn until_signal<T>(work: impl Future<Output = T>) -> Result<T, Failed> {
    let listen = |kind| signal(kind).map_err(|error| Failed::environment(format!("cannot handle signals: {error}")));
    let mut interrupt = listen(SignalKind::interrupt())?;
    let mut terminate = listen(SignalKind::terminate())?;
    tokio::select! {
        biased;
        _ = interrupt.recv() => Err(stopped(ErrorCode::Unavailable, "interrupted")),
        _ = terminate.recv() => Err(stopped(ErrorCode::Unavailable, "terminated")),
        done = work => Ok(done),
    }
}

fn stopped(code: ErrorCode, reason: &str) -> Failed {
    let when = if code.is_denial() { " with a credential that allows it" } else { "" };
    Failed::new(code, format!("the restore did not finish ({reason}); repeat the command{when} to resume"))
}

fn failed(error: RestoreError) -> Failed {
    match error {
        RestoreError::Refused(reason) => Failed::usage(reason),
        RestoreError::Storage(error) => checked(error),
        RestoreError::Cluster(failure) => stopped(failure.code, &failure.message),
        RestoreError::Incomplete { .. } => Failed::negative(
            ErrorCode::InvalidState,
            format!("{error}; choose another with `--backup`, or accept the loss with `--allow-incomplete`"),
        ),
        other => Failed::check(other.to_string()),
    }
}

/// Prints results to standard output, and notices and progress to standard error.
fn reporter(backup: u32, json: bool) -> impl FnMut(Event<'_>) {
    let interval = Duration::from_secs(if io::stderr().is_terminal() { 2 } else { 10 });
    let mut shown = Instant::now();
    move |event| match event {
        Event::Notice(notice) => say(&format!("stormglass: {notice}")),
        Event::Loading(progress) if shown.elapsed() >= interval => {
            say(&summary(progress));
            shown = Instant::now();
        }
        Event::Finished(progress) if json => {
            let mut fields = json!(progress);
            fields["backup"] = backup.into();
            print(&fields.to_string());
        }
        Event::Finished(progress) => print(&summary(progress)),
        _ => {}
    }
}

fn summary(progress: &Progress) -> String {
    let Progress { keyspace, partitions, partitions_done, written, .. } = progress;
    let written = counted(*written, "row", "rows");
    let mut parts = vec![format!("{partitions_done} of {partitions} partitions"), format!("{written} written")];
    let skipped = match progress.partitions_skipped {
        1 => "partition loaded by an earlier run",
        _ => "partitions loaded by an earlier run",
    };
    let counts = [
        (progress.unchanged, "unchanged"),
        (progress.kept, "kept with another value"),
        (progress.expired, "expired"),
        (progress.rejected, "REJECTED"),
        (u64::from(progress.partitions_skipped), skipped),
    ];
    parts.extend(counts.iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!("{count} {what}")));
    format!("{}: {}", describe_keyspace(keyspace), parts.join(", "))
}

/// A private, locked folder that is removed on drop. It is named after the backup, so a rerun removes what a killed run has left.
pub(super) struct Scratch {
    pub(super) path: PathBuf,
    _lock: File,
}

impl Scratch {
    pub(super) fn claim(parent: &Path, backup: u64) -> io::Result<Self> {
        let path = parent.join(format!("stormglass-restore-{backup:016x}"));
        if path.is_dir() {
            let _abandoned = lock(&path)?;
            std::fs::remove_dir_all(&path)?;
        }
        DirBuilder::new().mode(0o700).create(&path)?;
        Ok(Self { _lock: lock(&path)?, path })
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        if let Err(error) = std::fs::remove_dir_all(&self.path) {
            say(&format!("stormglass: cannot remove {}: {error}", self.path.display()));
        }
    }
}

fn lock(path: &Path) -> io::Result<File> {
    let folder = File::open(path)?;
    match folder.try_lock() {
        Ok(()) => Ok(folder),
        Err(TryLockError::WouldBlock) => Err(io::Error::other("another restore of this backup is running there")),
        Err(TryLockError::Error(error)) => Err(error),
    }
}
