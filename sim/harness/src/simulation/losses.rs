//! Says what a power loss did to a node's files, from their contents before and after it.
//!
//! Each phrase continues "the power loss …".

use std::collections::BTreeMap;

use stormglass_runtime::FileContents;

type Files = BTreeMap<String, FileContents>;

pub(super) fn describe(before: &Files, after: &Files) -> Vec<String> {
    let has = |files: &Files, path: &str, file: &FileContents| files.get(path).is_some_and(|it| it.inode == file.inode);
    let mut returned: Vec<_> = after.iter().filter(|(path, file)| !has(before, path, file)).collect();
    let mut phrases = Vec::new();
    for (path, file) in before {
        let former = returned.iter().position(|(_, other)| other.inode == file.inode);
        if has(after, path, file) {
            phrases.extend(lost_writes(path, &file.bytes, &after[path].bytes));
        } else if let Some(former) = former {
            phrases.push(format!("undid the rename of `{}` to `{path}`", returned.remove(former).0));
        } else if after.contains_key(path) {
            phrases.push(format!("undid the replacement of `{path}`"));
        } else {
            phrases.push(format!("undid the creation of `{path}`"));
        }
    }
    let removed = returned.into_iter().filter(|(path, _)| !before.contains_key(*path));
    phrases.extend(removed.map(|(path, _)| format!("undid the removal of `{path}`")));
    phrases
}

fn lost_writes(path: &str, before: &[u8], after: &[u8]) -> Option<String> {
    let offset = before.iter().zip(after).take_while(|(one, other)| one == other).count();
    let mut phrase = format!("lost unsynced changes of `{path}`, the first at offset {offset}");
    if before.len() != after.len() {
        phrase += &format!("; it had {} bytes, and has {}", before.len(), after.len());
    }
    (before != after).then_some(phrase)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files(entries: &[(&str, u64, &str)]) -> Files {
        let entry = |(path, inode, text): &(&str, u64, &str)| {
            (path.to_string(), FileContents { inode: Some(*inode), bytes: text.as_bytes().to_vec() })
        };
        entries.iter().map(entry).collect()
    }

    #[test]
    fn each_kind_of_loss_is_named() {
        let before = files(&[("a", 1, "same"), ("b", 2, "abcd"), ("c", 3, ""), ("d", 4, "new"), ("e", 5, "new")]);
        let after = files(&[
            ("a", 1, "same"),
            ("b", 2, "ab"),
            ("d", 6, "old"),
            ("d.tmp", 4, "new"),
            ("e", 7, ""),
            ("f", 8, ""),
        ]);
        let expected = [
            "lost unsynced changes of `b`, the first at offset 2; it had 4 bytes, and has 2",
            "undid the creation of `c`",
            "undid the rename of `d.tmp` to `d`",
            "undid the replacement of `e`",
            "undid the removal of `f`",
        ];
        assert_eq!(describe(&before, &after), expected);
    }
}
