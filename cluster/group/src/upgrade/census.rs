//! Decides when a cluster below version 5 is upgraded: once every member that answers runs this build.
//!
//! A member that stays silent is not waited for. If it returns with an older build, replicas refuse its old epoch, and it applies
//! no metadata from the entry of the upgrade on. The census also decides when a node on copied files may vote.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_metadata::{LogPosition, OLDEST_SERVED_VERSION};
use stormglass_protocol::wire::SPEAK_VERSION;
use stormglass_world::{Instant, NodeId};

/// A member that has not answered for this long is taken to be down.
const SILENCE: Duration = Duration::from_secs(3);

/// Which builds the other members run, by their answers to probes.
#[derive(Debug)]
pub(crate) struct Census {
    began: Instant,
    /// When each member last answered, and its protocol version.
    answers: BTreeMap<NodeId, (Instant, u32)>,
    /// Where the log of each member ended at its last answer.
    logs: BTreeMap<NodeId, LogPosition>,
}

/// What the upgrade needs next.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Step {
    /// These members run an older build.
    StopOlderBuilds(Vec<NodeId>),
    /// Some member may yet answer.
    AwaitAnswers,
    /// The leader may log the upgrade.
    Commit,
}

impl Census {
    pub(crate) fn new(now: Instant) -> Self {
        Self { began: now, answers: BTreeMap::new(), logs: BTreeMap::new() }
    }

    pub(crate) fn hear(&mut self, member: NodeId, speaks: u32, now: Instant) {
        self.answers.insert(member, (now, speaks));
    }

    pub(crate) fn hear_log(&mut self, member: NodeId, log: LogPosition) {
        self.logs.insert(member, log);
    }

    /// Whether a node on an old copy of its files may help to elect a candidate with this log. It may have forgotten entries that it
    /// has helped to commit, even the upgrade. Some other voter has those, so the candidate must lack nothing that any of them has.
    pub(crate) fn lacks_nothing(&self, candidate: LogPosition, mut other_voters: impl Iterator<Item = NodeId>) -> bool {
        other_voters.all(|voter| self.logs.get(&voter).is_some_and(|log| *log <= candidate))
    }

    /// `is_active` says whether a member has recently taken part in Raft.
    pub(crate) fn decide(
        &self,
        other_members: impl Iterator<Item = NodeId>,
        is_active: impl Fn(NodeId) -> bool,
        now: Instant,
    ) -> Step {
        let mut older = Vec::new();
        let mut may_yet_answer = false;
        for member in other_members {
            match self.answers.get(&member).filter(|(at, _)| now.saturating_since(*at) < SILENCE) {
                Some((_, speaks)) if *speaks < SPEAK_VERSION => older.push(member),
                Some(_) => {}
                None => may_yet_answer |= is_active(member) || now.saturating_since(self.began) < SILENCE,
            }
        }
        if !older.is_empty() {
            Step::StopOlderBuilds(older)
        } else if may_yet_answer {
            Step::AwaitAnswers
        } else {
            Step::Commit
        }
    }
}

impl Step {
    /// Why a node of a cluster at this version does not serve.
    pub(crate) fn reason(&self, cluster_version: u32) -> String {
        let Self::StopOlderBuilds(older) = self else {
            return format!(
                "the cluster is being upgraded from version {cluster_version} to {OLDEST_SERVED_VERSION}, which needs a \
                 majority of its voters on this build; start the other nodes"
            );
        };
        let names: Vec<String> = older.iter().map(ToString::to_string).collect();
        format!(
            "the cluster is at version {cluster_version}, which this build does not serve, and an older build still runs on \
             {}. Stop all nodes, and start them with this build; that cannot be undone, so take a backup first. To go back, stop \
             the nodes of this build before the others. To avoid the outage, upgrade all nodes to 0.1.5 and run its \
             `stormglass cluster upgrade` first",
            names.join(", ")
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Instant = Instant::from_micros(1);
    const OTHERS: [NodeId; 2] = [NodeId(2), NodeId(3)];

    #[test]
    fn a_silent_member_delays_the_upgrade_only_briefly() {
        let mut census = Census::new(START);
        census.hear(NodeId(2), SPEAK_VERSION, START);
        assert_eq!(census.decide(OTHERS.into_iter(), |_| false, START), Step::AwaitAnswers);
        assert_eq!(census.decide(OTHERS.into_iter(), |_| false, START + SILENCE), Step::Commit);
        assert_eq!(census.decide(OTHERS.into_iter(), |node| node == NodeId(3), START + SILENCE), Step::AwaitAnswers);
        census.hear(NodeId(3), SPEAK_VERSION, START);
        assert_eq!(census.decide(OTHERS.into_iter(), |_| true, START), Step::Commit);
    }

    #[test]
    fn a_copy_elects_only_the_best_of_all_logs() {
        let at = |term, index| LogPosition { term, index };
        let mut census = Census::new(START);
        census.hear_log(NodeId(2), at(3, 9));
        assert!(!census.lacks_nothing(at(3, 9), OTHERS.into_iter()), "n3 has not answered");
        census.hear_log(NodeId(3), at(4, 8));
        assert!(!census.lacks_nothing(at(3, 9), OTHERS.into_iter()));
        assert!(census.lacks_nothing(at(4, 8), OTHERS.into_iter()));
    }

    #[test]
    fn an_older_build_prevents_the_upgrade_until_it_is_stopped() {
        let mut census = Census::new(START);
        let later = START + 10 * SILENCE;
        census.hear(NodeId(3), SPEAK_VERSION - 1, later);
        let step = census.decide(OTHERS.into_iter(), |_| false, later);
        assert_eq!(step, Step::StopOlderBuilds(vec![NodeId(3)]));
        assert!(step.reason(4).contains("still runs on n3. Stop all nodes"));
        assert_eq!(census.decide(OTHERS.into_iter(), |_| false, later + SILENCE), Step::Commit);
    }
}
