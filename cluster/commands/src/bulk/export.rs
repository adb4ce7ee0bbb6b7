//! `stormglass export`: streams a keyspace to a file, one page at a time. It is a scan, not a snapshot.
//!
//! ```text
//!   FILE.partial              grows, and is renamed to FILE when it is complete
//!   FILE.export-checkpoint    the next key, and the length of FILE.partial that was synced before it
//! ```
//!
//! A resumed export cuts the partial file back to that length, so no row appears twice.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use flate2::Compression;
use flate2::write::GzEncoder;
use serde::{Deserialize, Serialize};
use serde_json::json;
use stormglass_node::outcome::ErrorCode;
use stormglass_server::formats::{Encoder, Format, extensions};

use super::checkpoint::{Checkpoint, file_failed, with_suffix};
use super::keyspace::{KeyspaceArguments, KeyspaceIdentity};
use super::nodes::{Connection, NodeArguments, Nodes};
use super::pages::Pages;
use super::progress::{Progress, interruptible, notice};
use crate::error::Failed;
use crate::files::PRIVATE;
use crate::output::{counted, print, say};

/// Extensions that state a compression or a format which an export does not write.
const OTHER_COMPRESSIONS: [&str; 8] = ["zst", "xz", "bz2", "lz4", "zip", "7z", "tgz", "tar"];
const OTHER_FORMATS: [&str; 11] =
    ["xlsx", "xls", "ods", "parquet", "avro", "arrow", "bson", "xml", "yaml", "yml", "sql"];

/// A checkpoint costs two syncs.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass export users.jsonl --keyspace users\n  \
    stormglass export users.csv --keyspace users --bom     # for Excel\n  \
    stormglass export users.jsonl --keyspace users --resume\n  \
    stormglass export users.csv.gz --keyspace users        # compressed\n\n\
    `import` restores the keys and values exactly, including binary ones. An export\n\
    is not a snapshot: it may or may not include concurrent writes.")]
pub(crate) struct Export {
    /// The file to create; `-` is standard output.
    #[arg(default_value = "-")]
    file: PathBuf,
    #[command(flatten)]
    target: KeyspaceArguments,
    /// The file's format [default: by its extension, or jsonl].
    #[arg(long, value_name = "FORMAT")]
    format: Option<Format>,
    /// Start CSV with a byte order mark, which Excel needs to recognize UTF-8.
    #[arg(long)]
    bom: bool,
    /// Replace FILE if it exists.
    #[arg(long)]
    overwrite: bool,
    /// Continue an export that was interrupted.
    #[arg(long)]
    resume: bool,
    #[command(flatten)]
    nodes: NodeArguments,
}

/// The content of the checkpoint.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct State {
    keyspace: KeyspaceIdentity,
    format: (Format, bool),
    rows: u64,
    bytes: u64,
    /// Where the next page begins.
    next: Vec<u8>,
}

pub(crate) async fn export(export: &Export, json: bool) -> Result<ExitCode, Failed> {
    let format = export.format.or(Format::of_extension(&export.file)).unwrap_or(Format::Jsonl);
    let is_stream = export.file.as_os_str() == "-";
    check_options(export, format, is_stream)?;
    let keyspace = export.target.look_up().await?;
    let nodes = Nodes::find(&export.target, &export.nodes, &keyspace).await?;
    let mut pages = Pages::new(Connection::open(nodes, 0).await?, keyspace.model);
    let encoder = (Encoder::new(format, keyspace.model), extensions(&export.file).1);
    let mut state =
        State { keyspace: keyspace.identity, format: (format, export.bom), rows: 0, bytes: 0, next: Vec::new() };
    let mut progress = Progress::new(None, json);
    if is_stream {
        let write =
            |bytes: &[u8], _: Option<&State>| match io::stdout().write_all(bytes).and_then(|()| io::stdout().flush()) {
                Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
                written => written.map(|()| true).map_err(|error| file_failed(Path::new("standard output"), &error)),
            };
        if !copy(&mut pages, encoder, &mut state, &mut progress, write).await? {
            return Ok(ExitCode::SUCCESS);
        }
    } else {
        let mut file = PartialFile::open(export, &mut state, json)?;
        let write = |bytes: &[u8], state: Option<&State>| file.write(bytes, state).map(|()| true);
        if let Err(failed) = interruptible(copy(&mut pages, encoder, &mut state, &mut progress, write)).await {
            drop(progress);
            notice("the export is incomplete; to continue, add --resume", json);
            return Err(failed);
        }
        file.complete(&export.file)?;
    }
    let State { rows, bytes, .. } = state;
    let seconds = progress.seconds();
    drop(progress);
    let summary = match json {
        true => json!({ "exported": rows, "bytes": bytes, "seconds": seconds }).to_string(),
        false => format!("exported {} in {seconds:.1} s", counted(rows, "row", "rows")),
    };
    if is_stream {
        say(&summary)
    } else {
        print(&summary)
    }
    Ok(ExitCode::SUCCESS)
}

fn check_options(export: &Export, format: Format, is_stream: bool) -> Result<(), Failed> {
    let extension = extensions(&export.file).0;
    if OTHER_COMPRESSIONS.contains(&&*extension) || (OTHER_FORMATS.contains(&&*extension) && export.format.is_none()) {
        return Err(Failed::usage(format!(
            "an export cannot write .{extension}; use .jsonl, .json, .csv or .tsv, with or without .gz"
        )));
    }
    if export.bom && !format.is_table() {
        return Err(Failed::usage("--bom applies only to CSV"));
    }
    let name = export.file.display();
    match fs::symlink_metadata(&export.file) {
        _ if is_stream && (export.resume || export.overwrite) => {
            Err(Failed::usage("--resume and --overwrite need a FILE, not standard output"))
        }
        _ if is_stream => Ok(()),
        Ok(found) if !found.is_file() => {
            Err(Failed::usage(format!("{name} is not a regular file; to write to it, export to `-` and redirect that")))
        }
        Ok(_) if !export.overwrite => {
            Err(Failed::new(ErrorCode::AlreadyExists, format!("{name} exists; to replace it, add --overwrite")))
        }
        _ => Ok(()),
    }
}

/// `write` also gets the state after its bytes, if an export can resume there. Both return false if the reader has gone.
async fn copy(
    pages: &mut Pages,
    (encoder, is_compressed): (Encoder, bool),
    state: &mut State,
    progress: &mut Progress,
    mut write: impl FnMut(&[u8], Option<&State>) -> Result<bool, Failed>,
) -> Result<bool, Failed> {
    loop {
        let page = pages.read(&state.next).await?;
        let mut bytes = Vec::new();
        if state.next.is_empty() {
            bytes.extend(if state.format.1 { "\u{feff}" } else { "" }.bytes().chain(encoder.start().bytes()));
        }
        bytes.extend(encoder.rows(&page.rows, state.rows == 0)?);
        if page.next.is_none() {
            bytes.extend(encoder.end().bytes());
        }
        let bytes = if is_compressed { gzip(&bytes) } else { bytes };
        state.rows += page.rows.len() as u64;
        state.bytes += bytes.len() as u64;
        let Some(next) = page.next else { return write(&bytes, None) };
        state.next = next.to_vec();
        if !write(&bytes, Some(state))? {
            return Ok(false);
        }
        progress.advance(state.rows, state.bytes);
    }
}

/// One member of a gzip file. Members can be concatenated, so an export can resume after any.
fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(bytes).and_then(|()| encoder.finish()).expect("writing to memory succeeds")
}

/// The output while it is incomplete.
struct PartialFile {
    file: File,
    path: PathBuf,
    checkpoint: Checkpoint,
    saved_at: Option<Instant>,
}

impl PartialFile {
    /// Replaces `state` with the saved one if the export resumes.
    fn open(export: &Export, state: &mut State, json: bool) -> Result<Self, Failed> {
        let path = with_suffix(&export.file, ".partial");
        let checkpoint = Checkpoint { path: with_suffix(&export.file, ".export-checkpoint") };
        let failed = |error: io::Error| file_failed(&path, &error);
        let file = OpenOptions::new().create(true).append(true).mode(PRIVATE).open(&path).map_err(failed)?;
        if matches!(file.try_lock(), Err(fs::TryLockError::WouldBlock)) {
            return Err(Failed::new(ErrorCode::Conflict, format!("another export is writing {}", path.display())));
        }
        match if export.resume { checkpoint.load::<State>()? } else { None } {
            Some(saved) if saved.keyspace != state.keyspace => {
                return Err(checkpoint.mismatch("the keyspace is another, or was truncated"));
            }
            Some(saved) if saved.format != state.format => return Err(checkpoint.mismatch("the format differs")),
            Some(saved) if saved.bytes > file.metadata().map_err(failed)?.len() => {
                return Err(checkpoint.mismatch("the partial file is missing or too short"));
            }
            Some(saved) => *state = saved,
            None if export.resume => notice("there is no checkpoint; starting from the first row", json),
            None => checkpoint.remove()?,
        }
        file.set_len(state.bytes).map_err(failed)?;
        Ok(Self { file, path, checkpoint, saved_at: None })
    }

    fn write(&mut self, bytes: &[u8], state: Option<&State>) -> Result<(), Failed> {
        let failed = |error: io::Error| file_failed(&self.path, &error);
        self.file.write_all(bytes).map_err(failed)?;
        if let Some(state) = state.filter(|_| self.saved_at.is_none_or(|at| at.elapsed() >= CHECKPOINT_INTERVAL)) {
            self.file.sync_data().map_err(failed)?;
            self.checkpoint.save(state)?;
            self.saved_at = Some(Instant::now());
        }
        Ok(())
    }

    fn complete(self, path: &Path) -> Result<(), Failed> {
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let rename = || {
            self.file.sync_data()?;
            fs::rename(&self.path, path)?;
            File::open(folder)?.sync_all()
        };
        rename().map_err(|error| file_failed(path, &error))?;
        self.checkpoint.remove()
    }
}
