//! The declaration of a fault type: plain data and functions that define everything about it.
//!
//! ```text
//!   key, about, form, example     scenario authors      ▶ scenarios/FAULTS.md, errors, tests
//!   read, write                   scenario, shrinker    ▶ YAML parsing and serialization
//!   label                         run, reports          ▶ the timeline
//!   draw                          swarm                 ▶ randomly generated scenarios
//!   effects                       other faults          ▶ conflicts, and triggers that wait for its end
//!                                 the fault budget      ▶ which guarantees still apply
//!                                 run                   ▶ who injects it
//! ```
//!
//! All fields are required. Effects can be written as overrides of [`HARMLESS`].

use std::pin::Pin;

use super::action::{Fault, ResolvedFault};
use super::dice::Dice;
use super::given::Given;
use super::site::Site;

/// A fault type.
pub struct Declaration {
    /// The key that names it in an entry under `faults`.
    pub key: &'static str,
    /// Description for scenario authors.
    pub about: &'static str,
    /// The structure of the key's value.
    pub form: Form,
    /// An example YAML value for a five-node cluster. Tests use it as parser input and inject it in a run.
    pub example: &'static str,
    /// Parses the fault. Returns `None` if a field that has no placeholder is missing or invalid.
    pub(super) read: fn(&mut Given<'_>) -> Option<Fault>,
    /// Serializes the action to a YAML value; the inverse of `read`.
    pub(super) write: fn(&Fault) -> String,
    /// Describes an injection for timelines and reports.
    pub(super) label: fn(&ResolvedFault) -> Label,
    /// How the scenario generator produces it.
    pub draw: Draw,
    /// Its effects on other faults and on the fault budget.
    pub(super) effects: Effects,
}

/// How a fault interacts with other faults and with the guarantees checked in a run.
pub(super) struct Effects {
    /// How long it lasts.
    pub(super) lasts: Lasts,
    /// The event emitted when it ends.
    pub(super) ends: Ends,
    /// The disk setting that it overrides and later restores. Only one fault at a time can own a setting.
    pub(super) owns: Option<&'static str>,
    /// The damage it does to acknowledged writes on the affected nodes, if any.
    pub(super) damage: fn(&Fault, Circumstances) -> Option<Damage>,
    /// Whether it causes a power loss.
    pub(super) takes_power: fn(&Fault) -> bool,
    /// Whether it skews clocks, during the fault or afterwards.
    pub(super) moves_clocks: bool,
    pub(super) injected: Injected,
}

/// Injects a fault, heals it at the end, and returns its hit count.
pub(crate) type Inject = for<'s> fn(&'s ResolvedFault, Site<'s>) -> Pin<Box<dyn Future<Output = u64> + Send + 's>>;

/// Who injects a fault.
#[derive(Clone, Copy)]
pub(crate) enum Injected {
    /// The module `inject`, because the fault shares state or code with others.
    ByHarness,
    /// This function, in the fault's own file.
    By(Inject),
    /// The database's runner, because the fault needs to know the database. Other systems cannot have it.
    ByDatabase,
}

/// Default effects: the entry sets the duration, and there are no side effects.
pub(super) const HARMLESS: Effects = Effects {
    lasts: Lasts::AsSaid,
    ends: Ends::Unnoticed,
    owns: None,
    damage: |_, _| None,
    takes_power: |_| false,
    moves_clocks: false,
    injected: Injected::ByHarness,
};

/// The structure of a fault's YAML value.
pub enum Form {
    /// A map with these fields.
    Fields(&'static [Field]),
    /// A fault-specific value, with its description.
    Value(&'static str),
}

/// One field of a fault.
pub struct Field {
    /// The field name.
    pub key: &'static str,
    /// Description, with an example that shows the unit.
    pub purpose: &'static str,
    /// Behavior when the field is omitted.
    pub missing: Missing,
}

/// Behavior when a field is omitted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Missing {
    /// The field is required, so the scenario is rejected.
    Refused,
    /// This default value applies.
    Is(&'static str),
    /// A default that no value can express, described in prose.
    Means(&'static str),
    /// The field belongs to a related fault and must be omitted, for the given reason.
    Must(&'static str),
}

impl Field {
    pub(super) const fn required(key: &'static str, purpose: &'static str) -> Self {
        Self { key, purpose, missing: Missing::Refused }
    }

    /// A field with a default value.
    pub(super) const fn or(key: &'static str, default: &'static str, purpose: &'static str) -> Self {
        Self { key, purpose, missing: Missing::Is(default) }
    }

    /// An optional field; `means` describes the behavior without it.
    pub(super) const fn optional(key: &'static str, means: &'static str, purpose: &'static str) -> Self {
        Self { key, purpose, missing: Missing::Means(means) }
    }

    /// A field of a related fault that users may try here by mistake.
    pub(super) const fn elsewhere(key: &'static str, reason: &'static str) -> Self {
        Self { key, purpose: "", missing: Missing::Must(reason) }
    }
}

pub(super) const NODE: Field = Field::required("node", "the target node, e.g. n1, or any");
pub(super) const FILE: Field = Field::optional("file", "all files", "the file type: wal, table, manifest or current");
pub(super) const DOWN: Field = Field::or("down", "1s..3s", "the downtime, e.g. 500ms or 1s..3s");
pub(super) const SHARE: Field = Field::optional("share", "all", "affect this percentage of matches, e.g. 5%");
pub(super) const NTH: Field = Field::optional("nth", "all", "affect only the nth match, e.g. 3");
pub(super) const COUNT: Field = Field::optional("count", "all", "affect only the first n matches, e.g. 2");

/// How long a fault lasts.
pub(super) enum Lasts {
    /// For the entry's duration (`for: 10s`), or until the workload ends.
    AsSaid,
    /// Its own fields set the duration. The string explains why `for` is rejected.
    OfItself(&'static str),
    /// It is instantaneous and never reverted. The string explains why `for` is rejected.
    AtOnce(&'static str),
}

/// The event emitted when a fault ends. Triggers of other faults can wait for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ends {
    /// The network heals.
    Healed,
    /// Nodes restart.
    Restarted,
    /// No event.
    Unnoticed,
}

/// The damage to a replica.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Damage {
    /// It returns errors.
    Refuses,
    /// It lost its disk, and is rebuilt from other replicas before it serves requests.
    Gone,
    /// It may return data older than what it acknowledged.
    Forgets,
}

/// Scenario properties that determine whether a fault does damage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Circumstances {
    /// Whether writes are acknowledged before they are synced.
    pub is_volatile: bool,
    /// Whether any fault causes a power loss.
    pub loses_power: bool,
}

/// A human-readable description of a fault.
pub(super) struct Label {
    /// The fault's name on a timeline.
    pub(super) name: String,
    /// The affected nodes or links.
    pub(super) targets: String,
    /// A fuller phrase that includes both; `None` to print the name followed by the targets.
    pub(super) phrase: Option<String>,
}

impl Label {
    pub(super) fn of(name: impl Into<String>, targets: impl Into<String>) -> Self {
        Self { name: name.into(), targets: targets.into(), phrase: None }
    }

    /// Describes a fault that targets one node.
    pub(super) fn of_node(name: impl Into<String>, injection: &ResolvedFault) -> Self {
        Self::of(name, injection.node().map_or(String::new(), |node| node.to_string()))
    }

    pub(super) fn or(self, phrase: String) -> Self {
        Self { phrase: Some(phrase), ..self }
    }
}

/// Generates a random fault of one type.
pub type Drawn = fn(&mut Dice<'_>) -> Fault;

/// How the scenario generator produces a fault type.
#[derive(Clone, Copy)]
pub enum Draw {
    /// The named random stream decides whether a scenario includes this type; `kind` generates the fault.
    ///
    /// The base types share one stream, in table order. Any additional type uses its key as the stream name, so seeds that do not
    /// select it keep their scenarios.
    By { stream: &'static str, kind: Drawn },
    /// Another module generates it.
    Elsewhere,
}

/// The random stream shared by the base fault types.
pub const FIRST: &str = "";

/// Generates a base fault type from the shared stream.
pub(super) const fn in_turn(kind: Drawn) -> Draw {
    Draw::By { stream: FIRST, kind }
}

impl Declaration {
    pub fn is_of_the_network(&self) -> bool {
        self.effects.ends == Ends::Healed
    }

    pub fn is_instant(&self) -> bool {
        matches!(self.effects.lasts, Lasts::AtOnce(_))
    }

    /// Whether an entry for this fault accepts `for`.
    pub fn lasts_as_said(&self) -> bool {
        matches!(self.effects.lasts, Lasts::AsSaid)
    }

    pub fn moves_clocks(&self) -> bool {
        self.effects.moves_clocks
    }

    pub(crate) fn injected(&self) -> Injected {
        self.effects.injected
    }

    pub(super) fn label(&self, injection: &ResolvedFault) -> Label {
        (self.label)(injection)
    }

    /// Its fields, in the order used by error messages.
    pub fn fields(&self) -> &'static [Field] {
        match self.form {
            Form::Fields(fields) => fields,
            Form::Value(_) => &[],
        }
    }
}

impl Fault {
    /// The damage it does to acknowledged writes on the affected nodes, if any.
    pub fn damage(&self, circumstances: Circumstances) -> Option<Damage> {
        (self.declaration().effects.damage)(self, circumstances)
    }

    /// Whether it causes a power loss.
    pub fn takes_power(&self) -> bool {
        (self.declaration().effects.takes_power)(self)
    }
}

/// Builds a closure that destructures the one action or injection variant that a declaration handles.
macro_rules! own {
    ($variant:pat => $then:expr) => {
        |fault| match fault {
            $variant => $then,
            _ => unreachable!("every fault variant has a declaration"),
        }
    };
}
pub(super) use own;

/// Formats a list as `n1 n2`.
pub(super) fn together<T: std::fmt::Display>(items: &[T]) -> String {
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}
