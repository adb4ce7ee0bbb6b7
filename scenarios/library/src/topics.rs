//! The topics by which `storm list` groups the library.
//! A scenario's topic is the first word of its name, so a new scenario needs no entry here.

/// A group of scenarios.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Topic {
    /// The first word of its scenarios' names: `hints`.
    pub name: &'static str,
    /// What they test: `Hinted handoff`.
    pub title: &'static str,
}

/// All topics, in the order of `storm list`.
pub static TOPICS: &[Topic] = &[
    Topic { name: "standard", title: "Baselines" },
    Topic { name: "consistency", title: "Consistency levels and sessions" },
    Topic { name: "network", title: "Partitions and unreliable links" },
    Topic { name: "clock", title: "Clock skew and clock jumps" },
    Topic { name: "durability", title: "Durability settings" },
    Topic { name: "crash", title: "Crashes, pauses and recovery" },
    Topic { name: "disk", title: "Failing, slow and full disks" },
    Topic { name: "corruption", title: "Corruption and self-healing" },
    Topic { name: "compaction", title: "Compaction and write throttling" },
    Topic { name: "overload", title: "Overload and admission control" },
    Topic { name: "hints", title: "Hinted handoff" },
    Topic { name: "repair", title: "Read repair and anti-entropy" },
    Topic { name: "tombstone", title: "Deletes and tombstone GC" },
    Topic { name: "transactions", title: "Transactions, unique indexes and change feeds" },
    Topic { name: "rebuild", title: "Rebuilding a lost disk" },
    Topic { name: "rollback", title: "Disk copies and snapshots" },
    Topic { name: "rebalance", title: "Rebalancing and placement epochs" },
    Topic { name: "metadata", title: "The metadata group (Raft) and membership" },
    Topic { name: "keyspace", title: "Creating, altering and dropping keyspaces" },
    Topic { name: "scan", title: "Scans and pagination" },
    Topic { name: "siblings", title: "Siblings (concurrent versions)" },
    Topic { name: "cas", title: "Linearizable keyspaces (CASPaxos)" },
    Topic { name: "documents", title: "Documents and indexes" },
    Topic { name: "columns", title: "Wide columns" },
    Topic { name: "backup", title: "Backup and restore" },
    Topic { name: "security", title: "Access control" },
];

/// The topic of the scenario with this name; `None` if its first word is not one of [`TOPICS`].
pub fn topic(name: &str) -> Option<&'static Topic> {
    let first_word = name.split('-').next()?;
    TOPICS.iter().find(|topic| topic.name == first_word)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::LIBRARY;

    #[test]
    fn every_scenario_has_a_short_name_that_starts_with_a_topic() {
        let topics: Vec<&str> = TOPICS.iter().map(|topic| topic.name).collect();
        for name in LIBRARY.iter().map(|scenario| scenario.name) {
            assert!(topic(name).is_some(), "{name}.yaml: start the name with one of {}", topics.join(", "));
            assert!(
                name.len() <= 32,
                "{name}.yaml: shorten the name to 32 characters, and state the property in `name:`"
            );
        }
    }

    #[test]
    fn every_topic_has_a_scenario() {
        for expected in TOPICS {
            let is_used = LIBRARY.iter().any(|scenario| topic(scenario.name) == Some(expected));
            assert!(is_used, "the topic `{}` is unused or listed twice", expected.name);
        }
    }

    #[test]
    fn the_topic_is_a_whole_first_word() {
        assert_eq!(topic("standard").map(|topic| topic.name), Some("standard"));
        assert_eq!(topic("cas-backlog").map(|topic| topic.name), Some("cas"));
        assert_eq!(topic("cascade-of-crashes"), None);
        assert_eq!(topic(""), None);
    }
}
