//! The scenario library of a source tree.
//! It may differ from the one that is built into this program.

use std::path::Path;

use crate::{Failed, failed_at};

/// The sorted paths of a source tree's scenario files, relative to its root. The files are not read.
pub(crate) fn files(root: &Path) -> Result<Vec<String>, Failed> {
    let folder = root.join("scenarios");
    let entries = std::fs::read_dir(&folder).map_err(failed_at(&folder))?;
    let names = entries.flatten().filter_map(|entry| entry.file_name().into_string().ok());
    let mut scenarios: Vec<String> =
        names.filter(|name| name.ends_with(".yaml")).map(|name| format!("scenarios/{name}")).collect();
    scenarios.sort();
    Ok(scenarios)
}
