//! The file of findings that fail no test: one on each line, and comments on lines that start with `#`.
//!
//! ```text
//!   # A view that is counted twice does no harm.
//!   repeated-write UpdateItem shop.py count_view
//! ```

use std::collections::BTreeSet;
use std::str::FromStr;

use stormglass_syscalls::supervise::printable;

use super::cause;

/// The ids of the accepted findings.
#[derive(Debug, Clone, Default)]
pub struct Accepted {
    pub(super) ids: BTreeSet<String>,
    /// Whether new findings are accepted too.
    pub takes_all: bool,
}

pub(super) fn normalized(id: &str) -> String {
    printable(&id.split_whitespace().collect::<Vec<_>>().join(" "))
}

impl FromStr for Accepted {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut ids = BTreeSet::new();
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
        for (number, line) in (1_u64..).zip(text.split(['\n', '\r'])) {
            let id = normalized(line.split(" # ").next().unwrap_or_default());
            if id.is_empty() || id.starts_with('#') {
                continue;
            }
            let words: Vec<_> = id.split(' ').collect();
            if words.len() < 3 || !cause::ALL.iter().any(|cause| cause.name == words[0]) {
                return Err(format!(
                    "line {number}: expected a finding such as `stale-read GetItem shop.py rename`, not `{id:.80}`"
                ));
            }
            ids.insert(id);
        }
        Ok(Self { ids, takes_all: false })
    }
}
