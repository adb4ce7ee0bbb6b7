//! `stormglass keyspace migration`: changes the structure of documents while clients read and write them.
//!
//! ```text
//!   begin ─▶ status ... done ─▶ close          undo ─▶ status ... done ─▶ close          pause, resume
//! ```

use std::process::ExitCode;

use clap::{Args, Subcommand};
use stormglass_node::client::MigrationReport;
use stormglass_node::documents::Reshape;
use stormglass_node::metadata::{Command, KeyspaceSchema, MigrationStep};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::wire::MigrationState;
use stormglass_server::render::migration_json;

use super::arguments::Named;
use super::dry_run::{dry_run, unconverted_text};
use crate::arguments::Asked;
use crate::connection::{admin, change, connect, document};
use crate::error::{Failed, query_failed};
use crate::output::{counted, print, say};

#[derive(Debug, Subcommand)]
pub(crate) enum Migrations {
    /// Start a migration. Reads return the new structure at once, and documents are rewritten in the background.
    Begin(Begin),
    /// Show the progress of the open migration.
    #[command(after_help = "Example:\n  stormglass keyspace migration status people")]
    Status(Named),
    /// Pause the backfill. Reads still return the new structure.
    #[command(after_help = "Example:\n  stormglass keyspace migration pause people")]
    Pause(Named),
    /// Resume the backfill.
    #[command(after_help = "Example:\n  stormglass keyspace migration resume people")]
    Resume(Named),
    /// Roll back to the old structure. Run it again to reapply the migration.
    #[command(after_help = "Example:\n  stormglass keyspace migration undo people")]
    Undo(Named),
    /// Close a finished migration. Documents are then served as stored.
    #[command(after_help = "Example:\n  stormglass keyspace migration close people")]
    Close(Named),
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass keyspace migration begin people '[{\"move\": {\"from\": \"town\", \"to\": \"address.city\"}}]'\n  \
    stormglass keyspace migration begin people '[{\"move\": {\"from\": \"phone\", \"to\": \"phones\"}}, {\"wrap\": \
    {\"at\": \"phones\"}}]'\n  \
    stormglass keyspace migration begin people '[{\"split\": {\"at\": \"name\", \"by\": \" \", \"into\": [\"first\", \
    \"last\"]}}]'\n\n\
    The changes are move, wrap and unwrap (between \"x\" and [\"x\"]), split and join, applied in order and once to each \
    document. A path such as items[].price leads into every element of an array. A document that could not be converted back \
    stays as it is and is reported. Writes in the old structure are converted. Drop any index on a changed field first, and \
    recreate it after the migration is closed.\n\n\
    With --dry-run, the exit code is 1 if some document cannot be converted.")]
pub(crate) struct Begin {
    /// A keyspace created with `--kind document`.
    keyspace: String,
    /// A list of changes, as JSON.
    changes: String,
    /// Only show what would happen to the documents.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    asked: Asked,
}

pub(crate) async fn migrations(command: &Migrations, json: bool) -> Result<ExitCode, Failed> {
    let (named, step) = match command {
        Migrations::Begin(Begin { keyspace, changes, dry_run: is_dry_run, asked }) => {
            let changes = Reshape::read(changes).map_err(|error| Failed::usage(error.to_string()))?;
            return match is_dry_run {
                true => dry_run(keyspace, &changes, asked, json).await,
                false => begin(keyspace, changes, asked, json).await,
            };
        }
        Migrations::Status(named) => return show(named, json).await,
        Migrations::Pause(named) => (named, MigrationStep::Pause),
        Migrations::Resume(named) => (named, MigrationStep::Resume),
        Migrations::Undo(named) => (named, MigrationStep::Undo),
        Migrations::Close(named) => {
            let Some((open, report)) = state(named).await? else {
                let reason = format!("keyspace `{}` has no open migration", named.name);
                return Err(Failed::new(ErrorCode::InvalidState, reason));
            };
            if !open.is_done {
                return Err(Failed::negative(
                    ErrorCode::InvalidState,
                    format!(
                        "the backfill has not finished; check its progress with `stormglass keyspace migration status {}`",
                        named.name
                    ),
                ));
            }
            if let Some(report) = report.filter(|report| report.unconverted > 0) {
                say(&format!(
                    "warning: {} not converted",
                    counted(report.unconverted, "document was", "documents were")
                ));
            }
            (named, MigrationStep::Close)
        }
    };
    change(Command::Migrate { keyspace: named.name.clone(), step }, &named.asked, json).await
}

async fn begin(keyspace: &str, changes: Vec<Reshape>, asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    let schema: Option<KeyspaceSchema> = document(&format!("schema/{keyspace}"), asked).await?;
    let step = MigrationStep::Begin { changes };
    let code = change(Command::Migrate { keyspace: keyspace.to_string(), step }, asked, json).await?;
    if schema.is_some() {
        say("the schema now accepts either structure; update it before you close the migration");
    }
    Ok(code)
}

async fn state(Named { name, asked }: &Named) -> Result<Option<(MigrationState, Option<MigrationReport>)>, Failed> {
    admin(asked).await?.migration(name).await.map_err(query_failed)
}

async fn show(named: &Named, json: bool) -> Result<ExitCode, Failed> {
    let Some((state, report)) = state(named).await? else {
        let report = connect(&named.asked.address)
            .await?
            .admin()
            .timeout(named.asked.timeout)
            .migration_report(&named.name)
            .await;
        let version = report.map(|report| format!("; its schema version is {}", report.schema_version));
        say(&format!("keyspace `{}` has no open migration{}", named.name, version.unwrap_or_default()));
        return Ok(ExitCode::SUCCESS);
    };
    let MigrationState { number, is_undone, is_paused, seen, rewritten, is_done, .. } = state;
    let examples = report.iter().flat_map(|report| &report.examples);
    if json {
        print(&migration_json(&state, report.as_ref()).to_string());
        return Ok(ExitCode::SUCCESS);
    }
    let way = if is_undone { "rolling back" } else { "applying" };
    let stage = match (is_done, is_paused) {
        (true, _) => "done: close it, or undo it".to_string(),
        (_, true) => "paused".to_string(),
        _ => format!("{seen} documents scanned in this pass"),
    };
    print(&format!("migration {number}, {way}: {stage}; {rewritten} documents rewritten"));
    if let Some(MigrationReport { schema_version, other_schema_version: Some(other), unconverted, .. }) = &report {
        print(&format!("reads return schema version {schema_version}; writers may also use version {other}"));
        if *unconverted > 0 {
            print(&format!("{} not be converted", counted(*unconverted, "document could", "documents could")));
        }
    }
    examples.for_each(|example| print(&format!("  {}", unconverted_text(&example.key, &example.reason))));
    Ok(ExitCode::SUCCESS)
}
