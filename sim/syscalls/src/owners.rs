//! The owners of files, for commands that switch to another user.
//!
//! Ownership is not subject to crashes: in every state a file has the owner that it had when the recording ended. Only root can give
//! files away, so for anyone else there is nothing to keep.

use std::fs::{self, Metadata, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;

use rustix::process::{getegid, geteuid};

use crate::error::Error;

/// A user id and a group id.
pub(crate) type Owner = (u32, u32);

/// The owner of a file, if it is not this process and this process can restore it.
pub(crate) fn foreign(metadata: &Metadata) -> Option<Owner> {
    let owner = (metadata.uid(), metadata.gid());
    (geteuid().is_root() && owner != (0, getegid().as_raw())).then_some(owner)
}

/// Lets the users that root can become reach into a directory, without listing it.
pub(crate) fn open_passage(directory: &Path) -> Result<(), Error> {
    let mode = if geteuid().is_root() { 0o711 } else { 0o700 };
    fs::set_permissions(directory, Permissions::from_mode(mode)).map_err(Error::io(directory))
}
