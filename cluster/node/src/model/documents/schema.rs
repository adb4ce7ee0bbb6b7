//! JSON Schema validation, with which a keyspace rejects or warns about documents.
//!
//! ```text
//!   {"properties": {"age": {"type": "integer"}}}      {"age": "x"} ─▶ /age: "x" is not of type "integer"
//! ```
//!
//! `$schema` selects a draft from 4 to 2020-12; the default is 2020-12. External references are rejected, so no node fetches a schema
//! from the network. The validator compares integers exactly up to 64 bits, and other numbers as floats.

use std::fmt::{Formatter, Result as FmtResult};

use jsonschema::Validator;
use serde_json::Value;

use super::{DocumentError, json};

/// The maximum size of a schema, in bytes.
pub const MAX_SCHEMA_BYTES: usize = 64 << 10;

/// Maximum number of violations reported per document.
const FAULTS_MAX: usize = 5;

/// Maximum length of a violation message, in characters. Messages quote the document.
const FAULT_CHARS_MAX: usize = 200;

/// A compiled JSON Schema.
pub struct Schema(Validator);

impl std::fmt::Debug for Schema {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> FmtResult {
        write!(formatter, "Schema({:?})", self.0.draft())
    }
}

impl Schema {
    /// Compiles a schema. Rejects invalid schemas and external references.
    pub fn new(text: &str) -> Result<Self, DocumentError> {
        if text.len() > MAX_SCHEMA_BYTES {
            let why = format!("the schema is {} bytes, above the limit of {MAX_SCHEMA_BYTES}", text.len());
            return Err(DocumentError::TooLarge(why));
        }
        let wrong = |error: String| DocumentError::Malformed(format!("invalid JSON Schema: {error}"));
        let schema: Value = serde_json::from_str(text).map_err(|error| wrong(error.to_string()))?;
        let built = jsonschema::options().offline().build(&schema);
        built.map(Self).map_err(|error| wrong(format!("{}: {error}", error.instance_path())))
    }

    /// The document's first few violations, each with its path. Empty if it is valid.
    pub fn faults(&self, document: &[u8]) -> Vec<String> {
        let read = json::text(document).map_err(|error| error.to_string());
        let read = read.and_then(|text| serde_json::from_str::<Value>(text).map_err(|error| error.to_string()));
        let document = match read {
            Ok(document) => document,
            Err(error) => return vec![error],
        };
        // Most documents are valid, and checking is faster than collecting errors.
        if self.0.is_valid(&document) {
            return Vec::new();
        }
        let told = self.0.iter_errors(&document).take(FAULTS_MAX).map(|fault| {
            let (place, fault) = (fault.instance_path().to_string(), fault.to_string());
            let cut: String = fault.chars().take(FAULT_CHARS_MAX).collect();
            let more = if cut.len() < fault.len() { "..." } else { "" };
            format!("{}: {cut}{more}", if place.is_empty() { "the document" } else { &place })
        });
        told.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_schema_says_what_is_wrong_and_where() {
        let schema = r#"{"type": "object", "required": ["name"], "properties": {"age": {"type": "integer"}}}"#;
        let schema = Schema::new(schema).unwrap();
        assert_eq!(schema.faults(br#"{"name": "Ada", "age": 36}"#), [""; 0]);
        let faults = schema.faults(br#"{"age": "old"}"#);
        let expected = ["the document: \"name\" is a required property", "/age: \"old\" is not of type \"integer\""];
        assert_eq!(faults, expected);
        let long = format!("{{\"name\": 1, \"age\": \"{}\"}}", "x".repeat(10_000));
        assert!(schema.faults(long.as_bytes()).iter().all(|fault| fault.len() < 2 * FAULT_CHARS_MAX));
    }

    #[test]
    fn what_is_no_schema_or_asks_the_network_is_refused() {
        for wrong in
            ["", "[]", r#"{"type": "strange"}"#, r#"{"$ref": "http://127.0.0.1:9/schema.json"}"#, r#"{"pattern": "("}"#]
        {
            assert!(Schema::new(wrong).is_err(), "{wrong}");
        }
        assert!(matches!(Schema::new(&" ".repeat(MAX_SCHEMA_BYTES + 1)), Err(DocumentError::TooLarge(_))));
    }
}
