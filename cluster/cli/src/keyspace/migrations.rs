//! `stormglass keyspace migration`: changes the structure of documents while clients read and write them.
//!
//! ```text
//!   begin ─▶ status ... done ─▶ close          undo ─▶ status ... done ─▶ close          pause, resume
//! ```

use std::process::ExitCode;

use clap::{Args, Subcommand};
use serde_json::json;
use stormglass_node::documents::Reshape;
use stormglass_node::metadata::{Command, MigrationStep};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::wire::MigrationState;

use super::arguments::Named;
use crate::arguments::Asked;
use crate::connection::{change, nodes, require_keyspace};
use crate::error::{Failed, not_read};
use crate::output::{print, say};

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
    The changes are move, wrap and unwrap (between \"x\" and [\"x\"]), split and join. Each is reversible. The paths in \
    one migration must not overlap, except that a wrap may follow a move to the same path. Documents that clients still \
    write in the old structure are converted. Drop any index on a changed field first, and recreate it after the \
    migration is closed.")]
pub(crate) struct Begin {
    /// A keyspace created with `--kind document`.
    keyspace: String,
    /// A list of changes, as JSON.
    changes: String,
    #[command(flatten)]
    asked: Asked,
}

pub(crate) async fn migrations(command: &Migrations, json: bool) -> Result<ExitCode, Failed> {
    let (named, step) = match command {
        Migrations::Begin(Begin { keyspace, changes, asked }) => {
            let changes = Reshape::read(changes).map_err(|error| Failed::usage(error.to_string()))?;
            let step = MigrationStep::Begin { changes };
            return change(Command::Migrate { keyspace: keyspace.clone(), step }, asked, json).await;
        }
        Migrations::Status(named) => return show(named, json).await,
        Migrations::Pause(named) => (named, MigrationStep::Pause),
        Migrations::Resume(named) => (named, MigrationStep::Resume),
        Migrations::Undo(named) => (named, MigrationStep::Undo),
        Migrations::Close(named) => {
            let Some(open) = state(named).await? else {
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
            (named, MigrationStep::Close)
        }
    };
    change(Command::Migrate { keyspace: named.name.clone(), step }, &named.asked, json).await
}

/// The state reported by the node that runs the backfill, or else by any node; `None` if no migration is open.
async fn state(Named { name, asked }: &Named) -> Result<Option<MigrationState>, Failed> {
    let (mut nodes, mut found) = (nodes(asked).await?.0, None);
    for client in nodes.values_mut() {
        match client.migration(name, asked.timeout).await.map_err(not_read)? {
            Some(state)
                if state.is_rewriting && !found.as_ref().is_some_and(|found: &MigrationState| found.is_done) =>
            {
                found = Some(state)
            }
            state => found = found.or(state),
        }
    }
    if found.is_none() {
        require_keyspace(name, asked).await?;
    }
    Ok(found)
}

async fn show(named: &Named, json: bool) -> Result<ExitCode, Failed> {
    let Some(state) = state(named).await? else {
        say(&format!("keyspace `{}` has no open migration", named.name));
        return Ok(ExitCode::SUCCESS);
    };
    let MigrationState { number, is_undone, is_paused, seen, rewritten, is_done, .. } = state;
    if json {
        let fields = json!({
            "step": number, "is_undone": is_undone, "is_paused": is_paused, "documents_seen": seen,
            "documents_rewritten": rewritten, "is_done": is_done,
        });
        print(&fields.to_string());
        return Ok(ExitCode::SUCCESS);
    }
    let way = if is_undone { "rolling back" } else { "applying" };
    let stage = match (is_done, is_paused) {
        (true, _) => "done: close it, or undo it".to_string(),
        (_, true) => "paused".to_string(),
        _ => format!("{seen} documents scanned in this pass"),
    };
    print(&format!("migration {number}, {way}: {stage}; {rewritten} documents rewritten"));
    Ok(ExitCode::SUCCESS)
}
