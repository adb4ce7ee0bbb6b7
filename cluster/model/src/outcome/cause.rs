//! What lies behind an error whose code is a general one, such as `timeout` or `unavailable`.
//! Released codes cannot be split, because programs branch on them. Older builds send no cause.

/// Why a request failed although the nodes work. Where several replicas give one, the greatest counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cause {
    /// The consistency level needs a replica in the coordinator's data centre, which has none.
    NoLocalReplica = 1,
    /// Other requests for the same key.
    Contention = 2,
    /// A node, a replica or a key has too many requests in progress.
    Backlog = 3,
    /// A disk or the metadata leader works at its limit, and sheds the rest.
    Saturation = 4,
}

impl Cause {
    /// 0 for none.
    pub fn to_wire(cause: Option<Self>) -> u32 {
        cause.map_or(0, |cause| cause as u32)
    }

    /// `None` also for a cause that this build does not know.
    pub fn from_wire(number: u32) -> Option<Self> {
        let all = [Self::NoLocalReplica, Self::Contention, Self::Backlog, Self::Saturation];
        all.into_iter().find(|cause| *cause as u32 == number)
    }
}
