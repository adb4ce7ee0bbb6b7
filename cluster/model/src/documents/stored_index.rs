//! The definition of an index as it is stored and shown.
//! Its one path holds all pointers of a compound index. The separator is invalid in a pointer, so older builds reject such an index.

use serde::{Deserialize, Serialize};

use crate::documents::{DocumentError, IndexDefinition};

const SEPARATOR: &str = " ~ ";

/// The definition of an index.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexOn {
    /// The indexed path: `address.city`, or `/address/city` if a name contains dots. For several, see [`IndexOn::compound`].
    #[serde(rename = "on")]
    pub path: String,
    /// Whether the index supports range queries and returns results in value order.
    #[serde(default)]
    pub range: bool,
    /// Whether every element of arrays along the path is indexed.
    #[serde(default)]
    pub each: bool,
}

impl IndexOn {
    /// An index on several paths. See [`IndexDefinition::new`].
    pub fn compound(paths: &[impl AsRef<str>], range: bool) -> Result<Self, DocumentError> {
        let on = Self { path: IndexDefinition::as_pointers(paths)?.join(SEPARATOR), range, each: false };
        on.check().map(|()| on)
    }

    /// Validates the path.
    pub fn check(&self) -> Result<(), DocumentError> {
        self.definition().check()
    }

    /// The same index, with its paths as a list.
    pub fn definition(&self) -> IndexDefinition {
        self.clone().into()
    }
}

impl From<IndexOn> for IndexDefinition {
    fn from(IndexOn { path, range, each }: IndexOn) -> Self {
        let paths = if path.starts_with('/') { path.split(SEPARATOR).map(String::from).collect() } else { vec![path] };
        Self { paths, range, each }
    }
}

impl From<IndexDefinition> for IndexOn {
    fn from(IndexDefinition { paths, range, each }: IndexDefinition) -> Self {
        Self { path: paths.join(SEPARATOR), range, each }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_definition_is_stored_with_one_path() {
        for (paths, golden) in [
            (&["a ~ b"][..], r#"{"on":"a ~ b","range":true,"each":false}"#),
            (&["a ~ b", "c.d/e"], r#"{"on":"/a ~0 b ~ /c/d~1e","range":true,"each":false}"#),
        ] {
            let definition = IndexDefinition::new(paths, true, false).unwrap();
            assert_eq!(definition.paths.len(), paths.len());
            assert_eq!(serde_json::to_string(&definition).unwrap(), golden);
            assert_eq!(serde_json::from_str::<IndexDefinition>(golden).unwrap(), definition);
        }
    }
}
