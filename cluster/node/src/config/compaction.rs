//! Reads a compaction strategy. `node.yaml`, `--strategy` and the simulator's workload files share this syntax.
//!
//! ```text
//!   leveled        leveled,fanout=5,table_bytes=32MiB        { kind: leveled, fanout: 5 }
//! ```

use engine::compaction::Strategy;
use serde_yaml::Value;

/// Reads a strategy for a node: a name, followed by comma-separated fields.
pub fn parse_compaction(text: &str) -> Result<Strategy, String> {
    if !["leveled", "tiered", "lazy_leveled"].contains(&kind(text).as_str()) {
        return Err(format!("invalid compaction strategy `{text}`: expected leveled, tiered or lazy-leveled"));
    }
    parse_strategy(text)
}

/// Like [`parse_compaction`], but also takes `fifo`, which drops data and so suits only an embedded engine.
pub fn parse_strategy(text: &str) -> Result<Strategy, String> {
    let kind = kind(text);
    if !["leveled", "tiered", "lazy_leveled", "fifo"].contains(&kind.as_str()) {
        return Err(format!("unknown strategy `{kind}`: expected leveled, tiered, lazy-leveled or fifo"));
    }
    let mut fields = serde_json::Map::from_iter([("kind".to_string(), kind.into())]);
    for part in text.split(',').skip(1).map(str::trim) {
        let (name, value) = part.split_once('=').ok_or_else(|| format!("`{part}` is not FIELD=NUMBER"))?;
        if fields.insert(name.trim().to_string(), engine::quantity::bytes(value)?.into()).is_some() {
            return Err(format!("`{}` is set twice", name.trim()));
        }
    }
    let strategy: Strategy = serde_json::from_value(fields.into()).map_err(|error| error.to_string())?;
    strategy.validate().map_err(|error| error.to_string())?;
    Ok(strategy)
}

/// Converts either YAML form to the text that the parsers take.
pub fn strategy_text(value: &Value) -> Result<String, String> {
    let expected = || "expected a strategy, as in `leveled,fanout=5` or `{ kind: leveled, fanout: 5 }`".to_string();
    let scalar = |value: &Value| match value {
        Value::String(text) => Ok(text.clone()),
        Value::Number(number) => Ok(number.to_string()),
        _ => Err(expected()),
    };
    let Value::Mapping(fields) = value else { return scalar(value) };
    let mut text = scalar(fields.get("kind").ok_or_else(expected)?)?;
    for (name, value) in fields.iter().filter(|(name, _)| name.as_str() != Some("kind")) {
        text += &format!(",{}={}", scalar(name)?, scalar(value)?);
    }
    Ok(text)
}

fn kind(text: &str) -> String {
    text.split(',').next().unwrap_or_default().trim().replace('-', "_")
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use engine::compaction::Leveled;

    use super::*;
    use crate::config::NodeConfig;

    fn read(value: &str) -> Result<Strategy, String> {
        let text = format!("node: n1\ndata: d\nlisten: 127.0.0.1:7101\ncompaction: {value}\n");
        NodeConfig::parse(Path::new("n.yaml"), &text).map(|config| config.compaction).map_err(|error| error.to_string())
    }

    #[test]
    fn a_node_takes_the_fields_of_a_strategy_in_both_forms() {
        let expected = Strategy::Leveled(Leveled { fanout: 5, table_bytes: 1 << 20, ..Leveled::default() });
        for value in ["leveled,fanout=5,table_bytes=1MiB", "{ fanout: 5, kind: leveled, table_bytes: 1MiB }"] {
            assert_eq!(read(value), Ok(expected.clone()));
        }
    }

    #[test]
    fn a_wrong_strategy_is_refused_with_its_line_and_cause() {
        for (value, cause) in [
            ("fifo", "expected leveled, tiered or lazy-leveled"),
            ("leveled,fanout=1", "invalid `fanout` 1"),
            ("leveled,fanout=4,fanout=5", "set twice"),
            ("{ kind: tiered, fanout: 5 }", "unknown field `fanout`"),
            ("{ fanout: 5 }", "expected a strategy"),
        ] {
            let error = read(value).unwrap_err();
            assert!(error.starts_with("n.yaml:4: compaction:") && error.contains(cause), "{error}");
        }
    }
}
