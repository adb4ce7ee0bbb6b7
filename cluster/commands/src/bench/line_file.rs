//! A file that clients append lines to.
//! Each line is written at once, so the file stays readable if the program is interrupted.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use parking_lot::Mutex;

use crate::error::Failed;

pub(super) struct LineFile {
    path: PathBuf,
    file: Mutex<File>,
}

impl LineFile {
    pub(super) fn create(path: &Path) -> Result<Self, Failed> {
        let file = File::create(path).map_err(|error| failed(path, &error))?;
        Ok(Self { path: path.to_path_buf(), file: Mutex::new(file) })
    }

    /// The caller must stop after an error: missing lines would be blamed on the database.
    pub(super) fn append(&self, mut line: String) -> Result<(), Failed> {
        line.push('\n');
        let mut file = self.file.lock();
        file.write_all(line.as_bytes()).map_err(|error| failed(&self.path, &error))
    }
}

fn failed(path: &Path, error: &io::Error) -> Failed {
    Failed::environment(format!("{}: {error}", path.display()))
}
