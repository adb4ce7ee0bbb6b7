//! The `--kind`, `--family` and `--split` options of a keyspace.
//! The kind and the split points cannot be changed after creation.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use clap::builder::PossibleValue;
use clap::{Args, ValueEnum};
use stormglass_node::cells::{Family, Layout, check_family_name};
use stormglass_node::config::parse_duration;
use stormglass_node::metadata::Kind;
use stormglass_node::node::registered_models;
use stormglass_node::outcome::ErrorCode;

use crate::error::Failed;

/// The keyspace kind, and the options for wide-column keyspaces.
#[derive(Debug, Args)]
pub(crate) struct KindOptions {
    /// The data model [default: kv].
    #[arg(long, value_enum)]
    kind: Option<KindName>,
    /// A column family of a wide keyspace, with optional retention per column: readings, or readings:versions=3,age=7d. Can be repeated.
    #[arg(long = "family", value_name = "NAME[:versions=N,age=TIME]", value_parser = family)]
    families: Vec<(String, Family)>,
    /// Partition by row range, with a split at this row key. Can be repeated; cannot be changed after creation. Sequential row keys then
    /// all go to one partition, which `stormglass hot` shows.
    #[arg(long = "split", value_name = "ROW")]
    splits: Vec<String>,
}

/// The values of `--kind`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum KindName {
    Kv,
    Document,
    Wide,
    Registered(&'static str),
}

impl ValueEnum for KindName {
    fn value_variants<'a>() -> &'a [Self] {
        static ALL: LazyLock<Vec<KindName>> = LazyLock::new(|| {
            [KindName::Kv, KindName::Document, KindName::Wide]
                .into_iter()
                .chain(registered_models().map(KindName::Registered))
                .collect()
        });
        &ALL
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        Some(match *self {
            Self::Kv => PossibleValue::new("kv").help("Arbitrary bytes"),
            Self::Document => PossibleValue::new("document").help(
                "JSON documents, which can be validated, patched and indexed. Defaults to `--conflict linearizable`",
            ),
            Self::Wide => {
                PossibleValue::new("wide").help("Timestamped cells in rows and column families; see `stormglass cell`")
            }
            Self::Registered(name) => PossibleValue::new(name),
        })
    }
}

impl KindOptions {
    /// The registered data model that `--kind` names, if any.
    pub(crate) fn model(&self) -> Option<&'static str> {
        match self.kind {
            Some(KindName::Registered(name)) => Some(name),
            _ => None,
        }
    }

    /// The kind of a new keyspace; `None` for plain key-value.
    pub(crate) fn kind(&self) -> Result<Option<Kind>, Failed> {
        let Self { kind, splits, .. } = self;
        if *kind == Some(KindName::Wide) {
            let mut splits = splits.clone();
            splits.sort();
            return Ok(Some(Kind::Wide(Layout { families: self.families(), splits })));
        }
        if !self.families.is_empty() || !splits.is_empty() {
            return Err(Failed::usage("only a wide keyspace has families and split points: add --kind wide"));
        }
        Ok((*kind == Some(KindName::Document)).then_some(Kind::Document))
    }

    /// Refuses a kind or split points that differ from those of an existing keyspace.
    pub(crate) fn require_same(&self, existing: &Kind, model: Option<&str>) -> Result<(), Failed> {
        let (kind, splits) = match existing {
            Kind::Wide(layout) => (KindName::Wide, &layout.splits[..]),
            Kind::Document => (KindName::Document, &[][..]),
            _ => (KindName::Kv, &[][..]),
        };
        let mut given = self.splits.clone();
        given.sort();
        let is_same = |given| if model.is_some() { self.model() == model } else { given == kind };
        if !self.kind.is_none_or(is_same) || !(given.is_empty() || given == splits) {
            return Err(Failed::new(
                ErrorCode::UnsupportedOperation,
                "the kind and split points of a keyspace cannot be changed; create a new keyspace",
            ));
        }
        Ok(())
    }

    /// The column families and their retention rules.
    pub(crate) fn families(&self) -> BTreeMap<String, Family> {
        self.families.iter().cloned().collect()
    }
}

fn family(text: &str) -> Result<(String, Family), String> {
    let (name, keeps) = text.split_once(':').unwrap_or((text, ""));
    check_family_name(name).map_err(|error| error.to_string())?;
    let mut family = Family::default();
    for rule in keeps.split(',').filter(|rule| !rule.is_empty()) {
        match rule.split_once('=') {
            Some(("versions", count)) => {
                family.versions = Some(count.parse().map_err(|_| format!("invalid number of versions `{count}`"))?);
            }
            Some(("age", age)) => {
                family.age_micros = Some(u64::try_from(parse_duration(age)?.as_micros()).unwrap_or(u64::MAX));
            }
            _ => {
                return Err(format!(
                    "invalid retention rule `{rule}`: expected versions=N or age=TIME, such as age=7d"
                ));
            }
        }
    }
    Ok((name.to_string(), family))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_family_has_optional_retention_rules() {
        let kept = |text: &str| family(text).unwrap().1;
        assert_eq!(kept("f"), Family::default());
        assert_eq!(kept("f:versions=3,age=2s"), Family { versions: Some(3), age_micros: Some(2_000_000) });
        for wrong in ["", "a b", "f:versions", "f:versions=x", "f:age=soon", "f:size=3"] {
            assert!(family(wrong).is_err(), "{wrong}");
        }
    }
}
