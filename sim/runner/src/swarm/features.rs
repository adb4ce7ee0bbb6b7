//! Names what a scenario contains, so that `--with` can select seeds.
//! The names are those of the scenario format: models, components, keyspace kinds, faults and activities.

use std::collections::BTreeSet;

use crate::fault;
use crate::scenario::{Component, DataModel, KeyspaceKind, Scenario};

type IsPresent = fn(&Scenario) -> bool;

const ACTIVITIES: [(&str, IsPresent); 6] = [
    ("access", |plan| plan.operator.access),
    ("backups", |plan| plan.operator.backups == Some(true)),
    ("buggify", |plan| plan.cluster.buggify),
    ("disasters", |plan| plan.operator.disasters),
    ("machines", |plan| !plan.load.machines.is_empty()),
    ("upgrades", |plan| plan.version.iter().any(|version| !version.upgrades.is_empty())),
];

/// Every name that [`Scenario::features`] can return.
pub fn feature_names() -> Vec<&'static str> {
    let mut names = BTreeSet::from([DataModel::TABLES.0]);
    names.extend(DataModel::ALL.map(|(name, _)| name));
    names.extend(Component::ALL.map(|(name, _)| name));
    names.extend(KeyspaceKind::ALL.map(|(name, _)| name));
    names.extend(ACTIVITIES.map(|(name, _)| name));
    names.extend(fault::all().map(|declared| declared.key));
    names.into_iter().collect()
}

impl Scenario {
    /// The names of what it contains.
    pub fn features(&self) -> BTreeSet<&'static str> {
        let mut names: BTreeSet<_> = self.models.iter().map(|model| model.name()).collect();
        names.extend(self.components.iter().map(|component| component.name()));
        names.extend(self.workload.target.kind().map(KeyspaceKind::name));
        names.extend(ACTIVITIES.iter().filter(|(_, is_present)| is_present(self)).map(|(name, _)| *name));
        names.extend(self.faults.iter().map(|fault| fault.action.declaration().key));
        names
    }
}
