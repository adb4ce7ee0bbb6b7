//! The ledger of sent and acknowledged writes. Each line is written immediately, so the file is complete up to its last line even if this
//! program or the nodes crash.

use std::collections::BTreeMap;
use std::path::Path;

use super::line_file::LineFile;
use crate::error::Failed;

/// A ledger that is being written.
pub(super) struct Ledger {
    file: LineFile,
}

/// A key that was sent once: its value, and whether that was acknowledged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Sent {
    pub(super) value: String,
    pub(super) acknowledged: bool,
}

impl Ledger {
    pub(super) fn create(path: &Path) -> Result<Self, Failed> {
        Ok(Self { file: LineFile::create(path)? })
    }

    pub(super) fn sent(&self, key: &str, value: &str) -> Result<(), Failed> {
        self.file.append(format!("sent\t{key}\t{value}"))
    }

    pub(super) fn acked(&self, key: &str, value: &str) -> Result<(), Failed> {
        self.file.append(format!("acked\t{key}\t{value}"))
    }
}

/// Reads a ledger. Only the last line may be truncated.
pub(super) fn read(path: &Path) -> Result<BTreeMap<String, Sent>, Failed> {
    let refuse = |line: usize, what: &str| Failed::usage(format!("{}:{line}: {what}", path.display()));
    let text = std::fs::read_to_string(path).map_err(|error| Failed::usage(format!("{}: {error}", path.display())))?;
    let mut keys = BTreeMap::new();
    for (index, line) in text.split_inclusive('\n').enumerate() {
        let number = index + 1;
        // The writer died in the middle of this line, so ignore it.
        let Some(line) = line.strip_suffix('\n') else { break };
        let fields: Vec<&str> = line.split('\t').collect();
        let [what, key, value] = fields.as_slice() else {
            return Err(refuse(number, "expected three fields: sent or acked, key, value"));
        };
        match (*what, keys.get_mut(*key)) {
            ("sent", None) => {
                keys.insert((*key).to_string(), Sent { value: (*value).to_string(), acknowledged: false });
            }
            ("acked", Some(sent)) if sent.value == *value => sent.acknowledged = true,
            ("sent", Some(_)) => return Err(refuse(number, "duplicate sent key")),
            _ => return Err(refuse(number, "acknowledged without having been sent")),
        }
    }
    Ok(keys)
}
