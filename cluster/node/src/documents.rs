//! The documents of [`stormglass_model::documents`], and JSON Schema validation, with which a keyspace rejects or warns about documents.
//!
//! This module decodes the text and limits its size. `stormglass_schema` compiles and applies the schema, within its own budgets.

use std::fmt::{Formatter, Result as FmtResult};

pub use stormglass_model::documents::*;

/// The most arrays and objects in a validated document. Each takes up to 650 bytes once parsed.
const CONTAINERS_MAX: usize = 250_000;

/// A compiled JSON Schema. `$schema` selects a draft from 4 to 2020-12; the default is 2020-12.
pub struct Schema(stormglass_schema::Schema);

impl std::fmt::Debug for Schema {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> FmtResult {
        self.0.fmt(formatter)
    }
}

impl Schema {
    /// Compiles a schema. Rejects invalid schemas, external references, and schemas that are too costly to apply.
    pub fn new(text: &str) -> Result<Self, DocumentError> {
        if text.len() > MAX_SCHEMA_BYTES {
            let why = format!("the schema is {} bytes, above the limit of {MAX_SCHEMA_BYTES}", text.len());
            return Err(DocumentError::TooLarge(why));
        }
        let compiled = stormglass_schema::Schema::new(json_text(text.as_bytes())?);
        compiled.map(Self).map_err(|why| DocumentError::Malformed(format!("invalid JSON Schema: {why}")))
    }

    /// The document's first few violations, each with its path. Empty if it is valid. A document that cannot be validated within the
    /// limits counts as invalid.
    pub fn faults(&self, document: &[u8]) -> Vec<String> {
        match json_text(document) {
            Err(error) => vec![error.to_string()],
            Ok(text) if Nesting::of(text).containers > CONTAINERS_MAX => {
                vec![format!("the document: too large to validate, with over {CONTAINERS_MAX} arrays and objects")]
            }
            Ok(text) => self.0.faults(text),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn an_oversized_schema_or_document_is_refused_before_it_is_parsed() {
        assert_matches!(Schema::new(&" ".repeat(MAX_SCHEMA_BYTES + 1)), Err(DocumentError::TooLarge(_)));
        let crowded = format!("[{}[]]", "[],".repeat(CONTAINERS_MAX));
        assert!(Schema::new("true").unwrap().faults(crowded.as_bytes())[0].contains("too large to validate"));
    }

    #[test]
    fn a_byte_order_mark_is_ignored_and_an_invalid_schema_is_malformed() {
        assert_eq!(Schema::new("\u{feff}{}").unwrap().faults("\u{feff}1".as_bytes()), [""; 0]);
        assert!(
            matches!(Schema::new("[]"), Err(DocumentError::Malformed(why)) if why.starts_with("invalid JSON Schema: "))
        );
    }
}
