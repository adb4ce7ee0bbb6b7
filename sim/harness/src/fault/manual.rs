//! Generates `scenarios/FAULTS.md`, the fault reference for scenario authors, from the declarations.
//!
//! `UPDATE_TESTDATA=1 cargo test -p stormglass-harness` regenerates it. Without the variable, the test checks that it is current.

use std::fmt::Write;

use super::all;
use super::declaration::{Declaration, Field, Form, Missing};

const HEAD: &str = "\
# Faults

Generated from the declarations in `sim/harness/src/fault/`. To regenerate: `UPDATE_TESTDATA=1 cargo test -p stormglass-harness`.

Each entry under `faults` has a start time or trigger, an optional duration, and exactly one fault:

```yaml
faults:
  - { at: 5s, for: 10s, isolate: { node: n1 } }                                # once
  - { every: 4s..8s, from: 0s, until: 25s, crash: { node: any, down: 1s..3s } }    # recurring
  - { when: { node: n2, operation: sync, file: wal, count: 3 }, from: 5s, crash: { node: n2 } }
```

- `for` is a duration or a range; without it a fault lasts until the workload ends. Faults marked † are instantaneous or
  set their duration in their own fields, and do not accept `for`.
- `when` waits for a disk operation (`node`, `operation`, `file`), for a message (`message`, `from`, `to`), or for an `event`
  (`heal`, `restart` of a `node`), or for a `probe` on a `node`; `delay` postpones the fault. `count: 3` fires on the third match; `after: heal` or `after: restart` counts
  matches from that event.
- A field in brackets is optional; its default follows the `=`.

| fault | fields | what it does |
|---|---|---|
";

/// The text of `scenarios/FAULTS.md`.
pub fn manual() -> String {
    let mut text = HEAD.to_string();
    for declared in all() {
        let Declaration { key, about, form, example, .. } = declared;
        let mark = if declared.lasts_as_said() { "" } else { " †" };
        let fields = match form {
            Form::Value(value) => format!("{value}, e.g. `{example}`"),
            Form::Fields([]) => "none: `{}`".to_string(),
            Form::Fields(fields) => fields.iter().filter_map(told).collect::<Vec<_>>().join("<br>"),
        };
        let _ = writeln!(text, "| `{key}`{mark} | {fields} | {about} |");
    }
    text
}

/// Formats a field's default and description. Returns `None` for a field that belongs to a related fault.
fn told(Field { key, purpose, missing }: &Field) -> Option<String> {
    match missing {
        Missing::Refused => Some(format!("`{key}`: {purpose}")),
        Missing::Is(value) => Some(format!("[`{key}`] = `{value}`: {purpose}")),
        Missing::Means(words) => Some(format!("[`{key}`] = {words}: {purpose}")),
        Missing::Must(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn the_manual_of_faults_is_that_of_the_declarations() {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../scenarios/FAULTS.md");
        if std::env::var_os("UPDATE_TESTDATA").is_some() {
            std::fs::write(&path, manual()).expect("scenarios/FAULTS.md is writable");
        }
        let found = std::fs::read_to_string(&path).unwrap_or_default();
        assert!(
            found == manual(),
            "scenarios/FAULTS.md does not match the declarations in sim/harness/src/fault/; regenerate it with \
             `UPDATE_TESTDATA=1 cargo test -p stormglass-harness`"
        );
    }
}
