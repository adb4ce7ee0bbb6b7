//! The `--kind`, `--family` and `--split` options of a keyspace.
//! The kind and the split points cannot be changed after creation.

use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use stormglass_node::cells::Family;
use stormglass_server::admin::KindName;
use stormglass_server::parse::family;

/// The keyspace kind, and the options for wide-column keyspaces.
#[derive(Debug, Args)]
pub(crate) struct KindOptions {
    /// The data model [default: kv].
    #[arg(long, value_parser = kinds())]
    pub(super) kind: Option<KindName>,
    /// A column family of a wide keyspace, with optional retention per column: readings, or readings:versions=3,age=7d. Can be repeated.
    #[arg(long = "family", value_name = "NAME[:versions=N,age=TIME]", value_parser = family)]
    pub(super) families: Vec<(String, Family)>,
    /// Partition by row range, with a split at this row key. Can be repeated; cannot be changed after creation. Sequential row keys then
    /// all go to one partition, which `stormglass hot` shows.
    #[arg(long = "split", value_name = "ROW")]
    pub(super) splits: Vec<String>,
}

/// The values of `--kind`.
fn kinds() -> impl TypedValueParser<Value = KindName> {
    let described = |kind: KindName| {
        let value = PossibleValue::new(kind.as_str());
        match kind {
            KindName::Kv => value.help("Arbitrary bytes"),
            KindName::Document => value.help(
                "JSON documents, which can be validated, patched and indexed. Defaults to `--conflict linearizable`",
            ),
            KindName::Wide => value.help("Timestamped cells in rows and column families; see `stormglass cell`"),
            KindName::Registered(_) => value,
        }
    };
    PossibleValuesParser::new(KindName::all().map(described))
        .map(|name| KindName::all().find(|kind| kind.as_str() == name).expect("clap accepts only these names"))
}
