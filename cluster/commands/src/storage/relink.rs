//! `stormglass relink`: rewrites a lost or corrupt `CURRENT`, in a data directory and in a node's metadata database.
//! It changes no other file.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use engine::world::real::RealWorld;
use serde_json::json;

use super::backup::METADATA_FOLDER;
use crate::error::{Failed, checked};
use crate::output::print;

#[derive(Debug, Args)]
#[command(after_help = "CURRENT names the active manifest. This command points it at the newest manifest\n\
    whose tables and write-ahead log are all there. An intact CURRENT is left alone.\n\n\
    Exit code 1: no manifest fits; restore a backup, or rebuild the node.\n\n\
    Example:\n  \
    stormglass relink ./data && stormglass verify ./data")]
pub(crate) struct Relink {
    /// The data directory, which must not be in use.
    pub(crate) directory: PathBuf,
}

pub(crate) async fn relink(Relink { directory }: &Relink, json: bool) -> Result<ExitCode, Failed> {
    let world = RealWorld::new();
    let rows = engine::db::relink(&world, directory).await.map_err(checked)?;
    let metadata = match engine::db::relink(&world, &directory.join(METADATA_FOLDER)).await {
        // Embedded databases and checkpoints have none.
        Err(engine::Error::Missing { .. }) => None,
        relinked => relinked.map_err(checked)?,
    };
    let manifests: Vec<String> = rows.into_iter().chain(metadata).map(|path| path.display().to_string()).collect();
    if json {
        print(&json!({ "relinked": manifests }).to_string());
    } else if manifests.is_empty() {
        print("CURRENT is intact; nothing was changed");
    } else {
        manifests.iter().for_each(|manifest| print(&format!("CURRENT now names {manifest}")));
    }
    Ok(ExitCode::SUCCESS)
}
