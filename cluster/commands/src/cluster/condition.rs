//! What keeps a reachable member from doing its part, for `cluster status`.
//!
//! Only the member's own faults count. It cannot write while too many others are down, but is well then.

use std::collections::BTreeMap;

/// A member's status entries, by name.
pub(super) type Facts = BTreeMap<String, String>;

/// A state other than `well`.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Condition {
    /// A word or two for the table.
    pub(super) state: &'static str,
    pub(super) reason: String,
}

impl Condition {
    pub(super) const NOT_READY: &str = "not ready";

    /// The fault of the member's disk.
    pub(super) fn of_disk(facts: &Facts) -> Option<Self> {
        let (state, entry) = match facts.get("disk_state")?.as_str() {
            "hung" => ("hung", "engine_state"),
            "read_only" => ("read-only", "engine_state"),
            "full" if facts.contains_key("disk_full") => ("full", "disk_full"),
            "full" => ("full", "cannot_write_reason"),
            _ => return None,
        };
        Some(Self { state, reason: facts.get(entry).cloned().unwrap_or_default() })
    }

    /// The member's own reason not to serve.
    pub(super) fn of_service(facts: &Facts) -> Option<Self> {
        Some(Self { state: Self::NOT_READY, reason: facts.get("out_of_service")?.clone() })
    }

    /// `committed` must be old enough for a healthy member to have applied it.
    pub(super) fn of_log(applied: u64, committed: u64) -> Option<Self> {
        let reason = format!("it has applied the metadata log up to index {applied} of {committed}");
        (applied < committed).then_some(Self { state: "lagging", reason })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(facts: &[(&str, &str)]) -> Option<&'static str> {
        let facts = facts.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
        Condition::of_disk(&facts).or_else(|| Condition::of_service(&facts)).map(|condition| condition.state)
    }

    #[test]
    fn each_fault_of_a_member_has_its_state() {
        assert_eq!(state(&[("disk_state", "hung"), ("engine_state", "reworded")]), Some("hung"));
        assert_eq!(
            state(&[("disk_state", "read_only"), ("engine_state", "sync: input/output error")]),
            Some("read-only")
        );
        assert_eq!(state(&[("disk_state", "full"), ("disk_full", "append: no space")]), Some("full"));
        assert_eq!(state(&[("disk_state", "full"), ("cannot_write_reason", "0 bytes are left")]), Some("full"));
        assert_eq!(state(&[("out_of_service", "the node is not a metadata voter yet")]), Some("not ready"));
        assert_eq!(Condition::of_log(7, 9).map(|condition| condition.state), Some("lagging"));
    }

    #[test]
    fn the_faults_of_other_members_do_not_count() {
        let reason = "8 of 8 partitions have too few replicas: n2 does not respond; n3: the disk is full";
        assert_eq!(state(&[("disk_state", "healthy"), ("cannot_write_reason", reason), ("ready", "no")]), None);
        assert_eq!(Condition::of_log(10, 9), None);
    }
}
