//! Turns the options of a keyspace into metadata commands.
//!
//! An alteration takes several commands, so all that can be checked is checked before the first one.

use std::collections::BTreeMap;

use stormglass_node::cells::{Family, Layout};
use stormglass_node::coordinator::Level;
use stormglass_node::metadata::{Command, Conflict, Keyspace, Kind, WriteOrder};
use stormglass_node::node::registered_models;
use stormglass_node::outcome::ErrorCode;

use super::Description;
use crate::Error;

/// A data model that a keyspace can be created with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KindName {
    /// Arbitrary bytes.
    Kv,
    /// JSON documents.
    Document,
    /// Cells in rows and column families.
    Wide,
    /// A data model that is registered in this build.
    Registered(&'static str),
}

impl KindName {
    /// Every data model of this build.
    pub fn all() -> impl Iterator<Item = Self> {
        [Self::Kv, Self::Document, Self::Wide].into_iter().chain(registered_models().map(Self::Registered))
    }

    /// The name that the user writes.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Kv => "kv",
            Self::Document => "document",
            Self::Wide => "wide",
            Self::Registered(name) => name,
        }
    }
}

/// The options of a new or altered keyspace. An omitted option has its default, or keeps its value.
#[derive(Debug, Clone, Default)]
pub struct KeyspaceOptions {
    /// The data model.
    pub kind: Option<KindName>,
    /// The replication factor.
    pub replication: Option<usize>,
    /// How concurrent writes are resolved.
    pub conflict: Option<Conflict>,
    /// What orders the writes that wait for a majority.
    pub order: Option<WriteOrder>,
    /// The default consistency level of writes.
    pub write: Option<String>,
    /// The default consistency level of reads.
    pub read: Option<String>,
    /// Column families to add or change.
    pub families: Vec<(String, Family)>,
    /// The split points of a wide keyspace, in any order.
    pub splits: Vec<String>,
}

/// One step of an alteration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AlterStep {
    /// Commit this command.
    Commit(Box<Command>),
    /// Change the replication factor, and wait until the data is copied.
    Replicate(usize),
}

impl KeyspaceOptions {
    /// The command that creates the keyspace in a cluster with this replication factor.
    pub(super) fn create(&self, name: &str, replication: usize) -> Result<Command, Error> {
        if self.kind != Some(KindName::Wide) && !(self.families.is_empty() && self.splits.is_empty()) {
            return Err(Error::Invalid("only a wide keyspace has families and split points: add --kind wide".into()));
        }
        let conflict = if self.kind == Some(KindName::Document) { Conflict::Linearizable } else { Conflict::Lww };
        let name = name.to_string();
        let keyspace = self.over(Keyspace { replication, conflict, ..Keyspace::default() });
        Ok(match self.kind.unwrap_or(KindName::Kv) {
            KindName::Kv => Command::CreateKeyspace { name, keyspace },
            KindName::Document => Command::CreateKeyspaceOfKind { name, keyspace, kind: Kind::Document },
            KindName::Wide => {
                let kind = Kind::Wide(Layout { families: self.families()?, splits: self.sorted_splits() });
                Command::CreateKeyspaceOfKind { name, keyspace, kind }
            }
            KindName::Registered(model) => Command::CreateKeyspaceOfModel { name, keyspace, model: model.to_string() },
        })
    }

    /// The steps that alter an existing keyspace, in order.
    pub(super) fn alter(&self, name: &str, before: &Description) -> Result<Vec<AlterStep>, Error> {
        let wanted = self.over(before.settings.clone());
        let families = self.families()?;
        self.check_fixed(before)?;
        check_levels(&wanted)?;
        if !families.is_empty() {
            let mut layout = before.check_columns([])?.clone();
            layout.families.extend(families.clone());
            layout.check(u32::MAX).map_err(|error| Error::Invalid(error.to_string()))?;
        }
        let now = before.settings.replication;
        let target = wanted.replication;
        // Levels must fit the factor at all times: lower ones are set before it shrinks, higher ones after it has grown.
        let keyspace = Keyspace { replication: now.max(target), ..wanted };
        let mut commands = vec![Command::AlterKeyspace { name: name.to_string(), keyspace }];
        if !families.is_empty() {
            commands.push(Command::AlterFamilies { keyspace: name.to_string(), families, at_micros: None });
        }
        let mut steps: Vec<_> = commands.into_iter().map(|command| AlterStep::Commit(Box::new(command))).collect();
        // Setting the present factor cancels a change that is in progress.
        if self.replication.is_some() {
            steps.insert(if target > now { 0 } else { steps.len() }, AlterStep::Replicate(target));
        }
        Ok(steps)
    }

    fn check_fixed(&self, before: &Description) -> Result<(), Error> {
        let splits = if let Kind::Wide(layout) = &before.kind { &layout.splits[..] } else { &[] };
        let fixed = if self.kind.is_some_and(|kind| kind.as_str() != before.kind_name())
            || !(self.splits.is_empty() || self.sorted_splits() == splits)
        {
            "kind and split points"
        } else if self.conflict.is_some_and(|conflict| conflict != before.settings.conflict) {
            "conflict mode"
        } else {
            return Ok(());
        };
        let reason = format!("the {fixed} of a keyspace cannot be changed; create a new keyspace");
        Err(Error::Refused(ErrorCode::UnsupportedOperation, reason))
    }

    /// These options, with the omitted ones taken from `base`.
    fn over(&self, base: Keyspace) -> Keyspace {
        Keyspace {
            id: base.id,
            replication: self.replication.unwrap_or(base.replication),
            conflict: self.conflict.unwrap_or(base.conflict),
            write: self.write.clone().unwrap_or(base.write),
            read: self.read.clone().unwrap_or(base.read),
            order: self.order.unwrap_or(base.order),
            follows_nodes: self.replication.is_none(),
        }
    }

    fn families(&self) -> Result<BTreeMap<String, Family>, Error> {
        let mut families = BTreeMap::new();
        for (name, family) in &self.families {
            if families.insert(name.clone(), *family).is_some_and(|other| other != *family) {
                return Err(Error::Invalid(format!("column family `{name}` is given twice, with different retention")));
            }
        }
        Ok(families)
    }

    fn sorted_splits(&self) -> Vec<String> {
        let mut splits = self.splits.clone();
        splits.sort();
        splits
    }
}

fn check_levels(keyspace: &Keyspace) -> Result<(), Error> {
    if keyspace.replication == 0 {
        return Err(Error::Invalid("invalid replication factor 0: the minimum is 1".to_string()));
    }
    for level in [&keyspace.write, &keyspace.read] {
        let required = level.parse::<Level>().and_then(|level| level.required(keyspace.replication));
        required.map_err(|error| Error::Refused(ErrorCode::InvalidConsistencyLevel, error.to_string()))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn the_factor_grows_before_the_levels_change_and_shrinks_after() {
        let steps = |replication, write: &str| {
            let write = Some(write.to_string());
            let options = KeyspaceOptions { replication: Some(replication), write, ..KeyspaceOptions::default() };
            options.alter("users", &Description::default())
        };
        assert_matches!(steps(5, "4").unwrap()[..], [AlterStep::Replicate(5), AlterStep::Commit(_)]);
        assert_matches!(steps(1, "one").unwrap()[..], [AlterStep::Commit(_), AlterStep::Replicate(1)]);
        assert_eq!(steps(5, "6").unwrap_err().code(), ErrorCode::InvalidConsistencyLevel);
        assert_eq!(steps(0, "all").unwrap_err().code(), ErrorCode::InvalidRequest);
    }
}
