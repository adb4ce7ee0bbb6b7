//! What a keyspace is, and which requests fit it.
//!
//! To a node, a cell or a document is an ordinary key and value. Only the front end knows which of them the user meant, so it refuses
//! a request that would be stored as something else, or would have no effect.

use std::time::Duration;

use stormglass_node::cells::{Address, Column, Layout, NotACell};
use stormglass_node::metadata::{Conflict, Keyspace, Keyspaces, Kind};
use stormglass_node::outcome::ErrorCode;

use crate::Error;
use crate::render::time_text;

/// A keyspace's settings and data model. The default has the kind and the conflict mode of the default keyspace.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Description {
    /// The replication factor, the conflict mode and the default levels.
    pub settings: Keyspace,
    /// The built-in data model.
    pub kind: Kind,
    /// The name of a registered data model, which replaces `kind`.
    pub model: Option<String>,
}

impl Description {
    /// The keyspace as a node's own catalog has it.
    pub(crate) fn in_catalog(catalog: &Keyspaces, name: &str) -> Option<Self> {
        let model = catalog.model(name).map(str::to_string);
        Some(Self { settings: catalog.get(name)?.clone(), kind: catalog.kind(name), model })
    }

    /// The name of the data model, as `--kind` spells it.
    pub fn kind_name(&self) -> &str {
        self.model.as_deref().unwrap_or(match self.kind {
            Kind::Kv => "kv",
            Kind::Document => "document",
            Kind::Wide(_) => "wide",
        })
    }

    /// Refuses a keyspace that cannot hold documents. A key-value keyspace can, unless it keeps siblings.
    pub fn check_documents(&self) -> Result<(), Error> {
        let reason = match (&self.kind, self.settings.conflict) {
            (Kind::Wide(_), _) => "a wide keyspace holds cells, not documents",
            (_, Conflict::Siblings) => "a keyspace with siblings holds no documents; read and write it by key",
            _ => return Ok(()),
        };
        Err(Error::Refused(ErrorCode::UnsupportedOperation, reason.to_string()))
    }

    /// Refuses a delete without a causal context where it would remove nothing.
    pub fn check_delete_without_context(&self) -> Result<(), Error> {
        if self.settings.conflict != Conflict::Siblings {
            return Ok(());
        }
        let reason = "a delete in a keyspace with siblings removes only the values of its causal context: read the \
                      key, and pass the context that it returns";
        Err(Error::Invalid(reason.to_string()))
    }

    /// The layout of a wide keyspace that has the families of all these columns.
    pub fn check_columns<'a>(&self, columns: impl IntoIterator<Item = &'a Column>) -> Result<&Layout, Error> {
        let Kind::Wide(layout) = &self.kind else {
            let reason =
                format!("cells need a keyspace created with `--kind wide`; this one is `{}`", self.kind_name());
            return Err(Error::Refused(ErrorCode::UnsupportedOperation, reason));
        };
        let Some(unknown) = columns.into_iter().find(|column| !layout.families.contains_key(&column.family)) else {
            return Ok(layout);
        };
        let known = layout.families.keys().map(String::as_str).collect::<Vec<_>>().join(", ");
        Err(Error::Invalid(NotACell::NoFamily(unknown.family.clone(), known).to_string()))
    }

    /// A warning if the cell is older than its family retains, so that no read will return it.
    pub fn expiry_warning(&self, cell: &Address, now_micros: u64) -> Option<String> {
        let Kind::Wide(layout) = &self.kind else { return None };
        let age_micros = layout.families.get(&cell.family)?.age_micros?;
        (cell.timestamp < now_micros.saturating_sub(age_micros)).then(|| {
            let (time, age) =
                (time_text(cell.timestamp), humantime::format_duration(Duration::from_micros(age_micros)));
            format!("the cell of {time} has already expired: family `{}` retains {age}", cell.family)
        })
    }
}
