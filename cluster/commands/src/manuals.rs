//! `stormglass completions` and `stormglass manuals`: files for packages, generated from the command line's own declaration.
//! They cannot get out of date.

use std::path::Path;
use std::process::ExitCode;

use clap_complete::Shell;
use serde_json::json;

use crate::error::Failed;
use crate::output::print;

pub(crate) fn completions(mut program: clap::Command, shell: Shell, json: bool) -> ExitCode {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut program, "stormglass", &mut script);
    let script = String::from_utf8_lossy(&script);
    print(&if json { json!({ "script": script }).to_string() } else { script.trim().to_string() });
    ExitCode::SUCCESS
}

pub(crate) fn manuals(program: clap::Command, directory: &Path, json: bool) -> Result<ExitCode, Failed> {
    let written = std::fs::create_dir_all(directory).and_then(|()| clap_mangen::generate_to(program, directory));
    written.map_err(|error| Failed::environment(format!("cannot write to {}: {error}", directory.display())))?;
    let text = format!("wrote the manual pages to {}", directory.display());
    print(&if json { json!({ "directory": directory.to_string_lossy() }).to_string() } else { text });
    Ok(ExitCode::SUCCESS)
}
