//! The positional files of a disk by name, as a process would read them.
//!
//! A report compares them before and after a power loss.

use std::collections::BTreeMap;

use super::file_system::{FileSystem, Inode, ROOT};
use super::positional::{PositionalFiles, inode_of, name_of};

/// One file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileContents {
    /// Stays the same when the file is renamed. A blocking file has none.
    pub inode: Option<u64>,
    /// What a read returns.
    pub bytes: Vec<u8>,
}

pub(super) fn by_path(names: &FileSystem, positional: &PositionalFiles) -> BTreeMap<String, FileContents> {
    let blocking = positional.files.iter().filter(|(name, _)| inode_of(name).is_none());
    let mut files: BTreeMap<String, FileContents> =
        blocking.map(|(name, file)| (name.clone(), FileContents { inode: None, bytes: file.cached.clone() })).collect();
    let mut unvisited: Vec<(String, Inode)> = vec![(String::new(), ROOT)];
    while let Some((path, inode)) = unvisited.pop() {
        if let Ok(entries) = names.names(inode) {
            unvisited.extend(entries.iter().map(|(name, inode)| (format!("{path}/{name}"), *inode)));
        } else {
            let bytes = positional.files.get(&name_of(inode)).map(|file| file.cached.clone()).unwrap_or_default();
            files.insert(path[1..].to_string(), FileContents { inode: Some(inode.0), bytes });
        }
    }
    files
}
