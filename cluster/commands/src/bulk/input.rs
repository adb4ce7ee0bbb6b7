//! The input of `import` and `batch put`.
//! `stormglass_server::formats` reads its rows.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use super::checkpoint::file_failed;
use crate::error::Failed;

/// Opens a file, or standard input for `-`. Also returns the size of a regular file.
pub(super) fn open_input(path: &Path) -> Result<(Box<dyn Read + Send>, Option<u64>), Failed> {
    if path.as_os_str() == "-" {
        return Ok((Box::new(io::stdin()), None));
    }
    let open = || {
        let file = File::open(path)?;
        let metadata = file.metadata()?;
        if metadata.is_dir() { Err(io::ErrorKind::IsADirectory.into()) } else { Ok((file, metadata)) }
    };
    let (file, metadata) = open().map_err(|error| file_failed(path, &error))?;
    Ok((Box::new(file), metadata.is_file().then_some(metadata.len())))
}
