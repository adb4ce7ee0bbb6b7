//! Causes that released errors state only in their message.
//! Their codes are general ones, which programs already branch on.

/// Whether a failure is the system's answer to the load, to other clients or to a level that the placement rules out. It then says
/// nothing about the health of the nodes.
pub fn is_caused_by_clients(reason: &str) -> bool {
    ["overload", "condition", "competing", "concurrent", "a data centre that has a replica"]
        .iter()
        .any(|words| reason.contains(words))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::{ConsistencyReport, Level, quorum, vote_failures};
    use crate::outcome::{Error, ErrorCode, Failure};
    use crate::ring::Placement;
    use crate::world::NodeId;

    fn is_excused(error: Error) -> bool {
        is_caused_by_clients(&Failure::from(error).reason)
    }

    #[test]
    fn contention_and_an_impossible_level_are_told_from_an_outage() {
        let node = NodeId(1);
        let placement = Placement::new(1, &[node], 1, 8).unwrap();
        assert!(is_excused(vote_failures::not_its_turn()));
        assert!(is_excused(vote_failures::hidden_by_other_writes()));
        assert!(is_excused(quorum::wanted(&placement, &[], Level::LocalQuorum, node).unwrap_err()));
        assert!(is_excused(Error::not_applied(ErrorCode::ConditionFailed, "the key exists")));

        let silent = ConsistencyReport::new(node, Level::Quorum, 1, &[node]);
        assert!(!is_excused(vote_failures::timed_out(&silent)));
        assert!(!is_excused(vote_failures::refused(&silent)));
    }
}
