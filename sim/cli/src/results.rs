//! Checks output paths before work begins, so that a long search does not end in an unwritable path.
//! Existing files are left unchanged.

use std::fs::{OpenOptions, create_dir_all};
use std::path::Path;

use crate::{Failed, failed_at};

/// Creates an output directory and checks that it is writable.
pub fn folder(folder: &Path) -> Result<(), Failed> {
    if folder.is_file() {
        return Err(Failed::usage(format!("{} is a file: expected a directory for the results", folder.display())));
    }
    let writable = create_dir_all(folder).and_then(|()| tempfile::tempfile_in(folder));
    writable.map(drop).map_err(failed_at(folder))
}

/// Checks that a file is writable without changing it.
pub(crate) fn file(file: &Path) -> Result<(), Failed> {
    if file.is_dir() {
        let name = file.display();
        return Err(Failed::usage(format!(
            "{name} is a directory: expected a file, such as {}",
            file.join("result").display()
        )));
    }
    let parent = file.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let writable = match file.exists() {
        true => OpenOptions::new().append(true).open(file),
        false => tempfile::tempfile_in(parent),
    };
    writable.map(drop).map_err(failed_at(file))
}
