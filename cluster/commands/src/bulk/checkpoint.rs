//! The file in which an import or an export records how far it has come.
//! It is replaced atomically, so a crash leaves either the old state or the new one.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_node::outcome::ErrorCode;

use crate::error::Failed;
use crate::files::PRIVATE;

pub(super) struct Checkpoint {
    pub(super) path: PathBuf,
}

impl Checkpoint {
    /// Returns `None` if there is no checkpoint.
    pub(super) fn load<T: DeserializeOwned>(&self) -> Result<Option<T>, Failed> {
        match File::open(&self.path) {
            Ok(file) => serde_json::from_reader(io::BufReader::new(file)).map(Some).map_err(|error| {
                Failed::usage(format!("{} is not a checkpoint of this command: {error}", self.path.display()))
            }),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(file_failed(&self.path, &error)),
        }
    }

    pub(super) fn save(&self, state: &impl Serialize) -> Result<(), Failed> {
        let next = with_suffix(&self.path, ".next");
        let write = || {
            let mut file = File::options().write(true).create(true).truncate(true).mode(PRIVATE).open(&next)?;
            file.write_all(&serde_json::to_vec(state)?)?;
            file.sync_data()?;
            fs::rename(&next, &self.path)
        };
        write().map_err(|error| file_failed(&self.path, &error))
    }

    pub(super) fn remove(&self) -> Result<(), Failed> {
        match fs::remove_file(&self.path) {
            Err(error) if self.path.exists() => Err(file_failed(&self.path, &error)),
            _ => Ok(()),
        }
    }

    /// The failure of a command that differs from the one that saved this checkpoint.
    pub(super) fn mismatch(&self, what: &str) -> Failed {
        let reason = format!("cannot resume from {}: {what}; run without --resume to start over", self.path.display());
        Failed::new(ErrorCode::InvalidState, reason)
    }
}

pub(super) fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(suffix);
    name.into()
}

pub(super) fn file_failed(path: &Path, error: &io::Error) -> Failed {
    let code = match error.kind() {
        io::ErrorKind::NotFound => ErrorCode::NotFound,
        io::ErrorKind::IsADirectory | io::ErrorKind::NotADirectory => ErrorCode::InvalidRequest,
        _ => ErrorCode::Unavailable,
    };
    Failed::new(code, format!("{}: {error}", path.display()))
}
