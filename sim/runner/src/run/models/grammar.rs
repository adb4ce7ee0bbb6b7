//! What a run's driver may send: a weight for each type of request, and the features that requests combine.
//! Each seed leaves out a random part, because features mask one another.

use engine::world::Rng;
use stormglass_protocol::api::Kind;

use crate::fault::dice::one_of;
use crate::scenario::{DataModel, Scenario, WorkloadKind};

/// An optional part of the grammar.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Rule {
    Bursts,
    Conditions,
    Feeds,
    IdempotencyKeys,
    Indexes,
    InvalidRequests,
    LargeValues,
    Migrations,
    ReplicationChanges,
    RoutedClient,
    Schemas,
    Truncation,
    Ttls,
    UniqueIndexes,
}

/// Each rule, and in how many runs of eight it applies.
const RULES: [(Rule, u64); 14] = [
    (Rule::Bursts, 6),
    (Rule::Conditions, 6),
    (Rule::Feeds, 4),
    (Rule::IdempotencyKeys, 4),
    (Rule::Indexes, 6),
    (Rule::InvalidRequests, 4),
    (Rule::LargeValues, 1),
    (Rule::Migrations, 4),
    (Rule::ReplicationChanges, 3),
    (Rule::RoutedClient, 3),
    (Rule::Schemas, 3),
    (Rule::Truncation, 3),
    (Rule::Ttls, 5),
    (Rule::UniqueIndexes, 4),
];

/// A new request does not compile without a weight here, and a step in `driver.rs`.
pub(super) fn weight(kind: Kind) -> u64 {
    match kind {
        Kind::Cells | Kind::Register => 120,
        Kind::Get | Kind::Put | Kind::ReadPage | Kind::Transact => 80,
        Kind::Change | Kind::GetBatch | Kind::Metadata => 30,
        Kind::Delete | Kind::PutBatch | Kind::ReadFeed | Kind::Scan | Kind::WriteBatch => 20,
        Kind::BuildStatus | Kind::IndexStatus | Kind::MigrationReport => 2,
        Kind::Hot | Kind::Maintenance | Kind::NodeBackup | Kind::NodeStatus | Kind::Repair | Kind::SystemTable => 1,
        Kind::ClusterBackup => 1,
        // Only nodes send these.
        Kind::AwaitTransaction | Kind::BackupHold | Kind::ExchangeMarks => 0,
    }
}

#[derive(Debug, Default)]
pub(super) struct Grammar {
    /// Each as often as its weight.
    kinds: Vec<Kind>,
    rules: Vec<Rule>,
}

impl Grammar {
    pub(super) fn draw(plan: &Scenario, rng: &mut Rng) -> Self {
        let has_transactions = plan.models.contains(&DataModel::Transactions);
        let mut grammar = Self::default();
        for kind in Kind::ALL {
            let factor = match kind {
                Kind::Transact if has_transactions => one_of(rng, &[1, 2, 8]),
                Kind::Transact => 0,
                Kind::ClusterBackup => u64::from(plan.keeps_single_replicas() && rng.chance(1, 2)),
                Kind::Change | Kind::Register if plan.models.contains(&DataModel::Counters) => 4,
                Kind::Cells | Kind::Metadata | Kind::Put | Kind::ReadPage | Kind::Register => one_of(rng, &[1, 2]),
                _ => one_of(rng, &[0, 1, 1, 2]),
            };
            grammar.kinds.extend(std::iter::repeat_n(kind, (factor * weight(*kind)) as usize));
        }
        for (rule, in_eight) in RULES {
            let is_drawn = rng.chance(in_eight, 8);
            let applies = match rule {
                Rule::Bursts | Rule::Indexes | Rule::Schemas if plan.workload.target == WorkloadKind::Documents => true,
                Rule::Truncation if plan.workload.target == WorkloadKind::Defaults => true,
                Rule::Bursts => is_drawn || has_transactions || plan.models.contains(&DataModel::Counters),
                // A clock that jumps ends the ten minutes of a key.
                Rule::IdempotencyKeys => is_drawn && plan.keeps_true_time(),
                Rule::ReplicationChanges => is_drawn && plan.keeps_single_replicas(),
                _ => is_drawn,
            };
            if applies {
                grammar.rules.push(rule);
            }
        }
        grammar
    }

    pub(super) fn has(&self, rule: Rule) -> bool {
        self.rules.contains(&rule)
    }

    pub(super) fn kind(&self, rng: &mut Rng) -> Kind {
        one_of(rng, &self.kinds)
    }
}
