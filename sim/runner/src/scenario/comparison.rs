//! The bounds that checks compare with, and the operations that they select. Comparisons use integer arithmetic only.
//!
//! ```text
//!   lost_writes: 0                     exactly that many
//!   stale_reads: ">= 1"                a required anomaly: the library shows what weak settings cost
//!   availability: ">= 60%"             successful share of all requests, compared as 100 x ok >= 60 x all
//!   latency: [{ kind: read, percentile: p99, is: "<= 30ms" }]
//! ```

use std::fmt;

use cluster::world::NodeId;

use super::workload::Window;
use crate::history::OperationKind;
use crate::yaml::{Flaw, WHOLE_PPM, units};

/// How a measured number is compared with the bound.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operator {
    /// `0` or `= 0`.
    Equal,
    /// `>= 1`.
    AtLeast,
    /// `<= 3`.
    AtMost,
    /// `> 0`.
    MoreThan,
    /// `< 5`.
    LessThan,
}

/// What the number counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unit {
    /// A count, such as lost writes or stale reads.
    Count,
    /// Parts per million of a whole, written as a percentage.
    Share,
    /// Microseconds, written as a time.
    Time,
    /// Bytes.
    Size,
}

/// A condition on one number, such as `>= 60%`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Comparison {
    /// How to compare.
    pub operator: Operator,
    /// The bound, in `unit`s.
    pub bound: u64,
    /// The unit of the bound.
    pub unit: Unit,
}

impl Comparison {
    /// Parses `0`, `= 0`, `>= 1`, `<= 3`, `> 0` or `< 5`, with the number in the unit's syntax.
    pub fn parse(text: &str, unit: Unit) -> Result<Self, Flaw> {
        let operators = [
            (">=", Operator::AtLeast),
            ("<=", Operator::AtMost),
            ("==", Operator::Equal),
            (">", Operator::MoreThan),
            ("<", Operator::LessThan),
            ("=", Operator::Equal),
        ];
        let found = operators.iter().find_map(|(sign, operator)| Some((text.strip_prefix(sign)?, *operator)));
        let (number, operator) = found.unwrap_or((text, Operator::Equal));
        let number = number.trim();
        let expected = match unit {
            Unit::Count => "a count comparison, e.g. 0 or \">= 1\" (in quotes)",
            Unit::Share => "a percentage comparison, e.g. \">= 60%\" (in quotes)",
            Unit::Time => "a duration comparison, e.g. \"<= 30ms\" (in quotes)",
            Unit::Size => "a size comparison, e.g. \"<= 64MiB\" (in quotes)",
        };
        let bound = match unit {
            Unit::Count => units::whole_number(number, 0, u64::from(u32::MAX)),
            Unit::Share => units::share(number).map(u64::from),
            Unit::Time => units::time(number),
            Unit::Size => units::bytes(number, 0, units::BYTES_MAX),
        };
        let bound = bound.map_err(|flaw| match flaw {
            Flaw::NotUnderstood { .. } => Flaw::NotUnderstood { text: text.to_string(), expected },
            other => other,
        })?;
        Ok(Self { operator, bound, unit })
    }

    /// Whether `value`, in the comparison's unit, satisfies it.
    pub fn holds(self, value: u64) -> bool {
        self.compare(u128::from(value), u128::from(self.bound))
    }

    /// Whether `part / whole` satisfies the comparison. The arithmetic is exact, so one success in ten million is more than 0%.
    /// Always false if `whole` is 0.
    pub fn holds_for_share(self, part: u64, whole: u64) -> bool {
        assert!(part <= whole, "a part cannot exceed the total");
        whole > 0 && self.compare(u128::from(part) * u128::from(WHOLE_PPM), u128::from(whole) * u128::from(self.bound))
    }

    fn compare(self, value: u128, bound: u128) -> bool {
        match self.operator {
            Operator::Equal => value == bound,
            Operator::AtLeast => value >= bound,
            Operator::AtMost => value <= bound,
            Operator::MoreThan => value > bound,
            Operator::LessThan => value < bound,
        }
    }

    /// `Some(true)` if every value satisfies the comparison, `Some(false)` if none does.
    pub(super) fn trivial(self) -> Option<bool> {
        let most = if self.unit == Unit::Share { u64::from(WHOLE_PPM) } else { u64::MAX };
        match self.operator {
            Operator::AtLeast if self.bound == 0 => Some(true),
            Operator::AtMost if self.bound >= most => Some(true),
            Operator::LessThan if self.bound == 0 => Some(false),
            Operator::MoreThan if self.bound >= most => Some(false),
            _ => None,
        }
    }

    /// Whether the comparison requires a value above 0.
    pub(super) fn demands_some(self) -> bool {
        !self.holds(0)
    }
}

impl fmt::Display for Comparison {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self.operator {
            Operator::Equal => "",
            Operator::AtLeast => ">= ",
            Operator::AtMost => "<= ",
            Operator::MoreThan => "> ",
            Operator::LessThan => "< ",
        })?;
        match self.unit {
            Unit::Count => write!(formatter, "{}", self.bound),
            Unit::Share => formatter.write_str(&units::share_text(self.bound as u32)),
            Unit::Time => formatter.write_str(&units::time_text(self.bound)),
            Unit::Size => formatter.write_str(&units::bytes_text(self.bound)),
        }
    }
}

/// Selects the operations that an expectation covers. All given conditions must match.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Selection {
    /// Only operations of this kind; `None` for all.
    pub kind: Option<OperationKind>,
    /// Only operations invoked in this window of the workload; `None` for all of it.
    pub during: Option<Window>,
    /// Only operations that one of these nodes coordinated; empty for any.
    pub through: Vec<NodeId>,
}

impl fmt::Display for Selection {
    /// Formats as ` of reads through n1 during 6s..14s`, with a space before each condition. Empty if all operations are selected.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(kind) = self.kind {
            write!(formatter, " of {kind}s")?;
        }
        for (position, node) in self.through.iter().enumerate() {
            write!(formatter, "{} {node}", if position == 0 { " through" } else { " or" })?;
        }
        match self.during {
            Some(window) => write!(formatter, " during {window}"),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn count(text: &str) -> Comparison {
        Comparison::parse(text, Unit::Count).expect("a comparison")
    }

    #[test]
    fn each_operator_holds_on_its_side_of_the_bound_and_on_no_other() {
        for (text, below, equal, above) in [
            ("3", false, true, false),
            ("= 3", false, true, false),
            (">= 3", false, true, true),
            ("<= 3", true, true, false),
            ("> 3", false, false, true),
            ("<3", true, false, false),
        ] {
            let comparison = count(text);
            assert_eq!(
                (comparison.holds(2), comparison.holds(3), comparison.holds(4)),
                (below, equal, above),
                "{text}"
            );
        }
    }

    #[test]
    fn shares_are_compared_exactly_and_a_share_of_nothing_never_holds() {
        let none = Comparison::parse("<= 0%", Unit::Share).expect("a comparison");
        assert!(none.holds_for_share(0, 10) && !none.holds_for_share(1, 100_000_000) && !none.holds_for_share(0, 0));
        let third = Comparison::parse(">= 33.3333%", Unit::Share).expect("a comparison");
        assert!(third.holds_for_share(1, 3));
        let more = Comparison::parse(">= 33.3334%", Unit::Share).expect("a comparison");
        assert!(!more.holds_for_share(1, 3));
    }

    #[test]
    fn comparisons_are_written_as_they_are_read() {
        for (text, unit) in [
            ("0", Unit::Count),
            (">= 1", Unit::Count),
            (">= 60%", Unit::Share),
            ("<= 30ms", Unit::Time),
            ("< 1.5s", Unit::Time),
            ("<= 64MiB", Unit::Size),
            ("< 1000", Unit::Size),
        ] {
            assert_eq!(Comparison::parse(text, unit).map(|comparison| comparison.to_string()), Ok(text.to_string()));
        }
        assert!(Comparison::parse("60", Unit::Share).is_err());
        assert!(Comparison::parse("at least 1", Unit::Count).is_err());
        assert!(Comparison::parse(">= -1", Unit::Count).is_err());
    }

    #[test]
    fn comparisons_that_always_or_never_hold_are_known() {
        assert_eq!(count(">= 0").trivial(), Some(true));
        assert_eq!(count("< 0").trivial(), Some(false));
        assert_eq!(count(">= 1").trivial(), None);
        assert_eq!(Comparison::parse("<= 100%", Unit::Share).map(Comparison::trivial), Ok(Some(true)));
        assert_eq!(Comparison::parse("> 100%", Unit::Share).map(Comparison::trivial), Ok(Some(false)));
    }
}
