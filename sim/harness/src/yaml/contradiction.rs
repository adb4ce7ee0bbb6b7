//! Errors for scenario values that are valid individually but not in combination.
//!
//! Some combinations are impossible, such as three replicas on two nodes. Others would run but prove nothing: a comparison that is
//! always true, a fault that may never fire, or a minimum that the workload is too short to reach. Those runs would be `vacuous`,
//! so they are rejected up front.

/// An invalid combination of individually valid values.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs)] // Each variant's message is its documentation.
pub enum Contradiction {
    #[error("replication factor {replication} exceeds the node count ({nodes})")]
    ReplicationExceedsNodes { replication: u64, nodes: u64 },
    #[error("invalid partition count {partitions}: expected a power of two (1, 2, 4, 8, ...)")]
    PartitionsNotAPowerOfTwo { partitions: u64 },
    #[error("{partitions} partitions are too few for {nodes} nodes; use at least one per node")]
    FewerPartitionsThanNodes { partitions: u64, nodes: u64 },
    #[error("the 99th percentile {p99} is below the median {median}")]
    PercentileBelowMedian { median: String, p99: String },
    #[error("node {node} is listed twice; merge its settings into one entry")]
    NodeDescribedTwice { node: String },
    #[error("consistency level {level} is not between 1 and the replication factor ({replication})")]
    LevelExceedsReplication { level: u64, replication: u64 },
    #[error("every weight of the mix is 0, so no operation would be sent")]
    MixAllZero,
    #[error("every node holds every key when replication equals nodes, so no coordinator is an outsider")]
    NoOutsiders,
    #[error("{demanded} successful operations are required of a kind that the mix never sends")]
    DemandOnAbsentKind { demanded: u64 },
    #[error(
        "{demanded} successful operations are required, but this rate, duration and mix send about {sent}; lower \
         `at_least`"
    )]
    DemandExceedsWorkload { demanded: u64, sent: u64 },
    #[error("`{key}` cannot be used with `operations`: only the listed operations are sent")]
    DrawnBesideListed { key: &'static str },
    #[error("`operations` is empty; remove it, or list the operations to send")]
    OperationsEmpty,
    #[error("{at} is earlier than the previous operation at {before}; list operations in time order")]
    OperationsOutOfOrder { at: String, before: String },
    #[error("`bytes` sets the value length, but a {kind} has no value")]
    BytesOfNoWrite { kind: &'static str },
    #[error("{kind} is never sent: its weight in the mix is 0")]
    KindAbsent { kind: &'static str },
    #[error("this needs a metadata group, which only a Stormglass cluster has")]
    NoMetadataGroup,
    #[error("every cluster has a metadata group; remove `metadata: false`")]
    FixedRing,
    #[error("cluster version {version} is no longer simulated; set `version: {oldest}`, or remove the key")]
    VersionTooOld { version: u32, oldest: u32 },
    #[error("a partition needs at least two groups")]
    PartitionOfOneGroup,
    #[error("a group must name at least one node or client")]
    GroupEmpty,
    #[error("{member} appears twice in one fault; a partition's groups must not overlap")]
    GroupsOverlap { member: String },
    #[error("there is no other node to isolate it from")]
    NobodyToIsolateFrom,
    #[error("a fault needs exactly one of `at: 5s`, `every: 4s..8s` and `when: {{ operation: sync, node: n2 }}`")]
    OneOfAtAndEvery,
    #[error("a trigger needs exactly one of operation, message, event and probe")]
    OneHappening,
    #[error("nothing in this scenario causes a {event}, so the trigger would never fire")]
    EventNeverHappens { event: String },
    #[error("`{key}` is not allowed here: {reason}")]
    MeansNothing { key: &'static str, reason: &'static str },
    #[error("set at most one of `share: 5%`, `nth: 3` and `count: 2`; with none, every match is affected")]
    OneHit,
    #[error("{what} needs at least {least} nodes; with fewer it cuts no links")]
    TooFewNodes { what: &'static str, least: u16 },
    #[error("the copy is taken at {taken}, which is not before its restore at {at}; take it earlier")]
    BackupFromTheFuture { taken: String, at: String },
    #[error("faults[{other}] may set the {setting} of the same disk at the same time; the two must not overlap")]
    TwoOwners { setting: &'static str, other: usize },
    #[error("faults[{other}] has already crashed this node, which is down until at least {until}; crash it later")]
    DownAlready { other: usize, until: String },
    #[error("`{key}` applies only to recurring faults (`every`)")]
    OnlyWithEvery { key: &'static str },
    #[error("a fault needs exactly one action out of: {valid}; this one has {found}")]
    OneAction { valid: String, found: String },
    #[error("`for` is not allowed here: {reason}")]
    ForMeansNothing { reason: &'static str },
    #[error("a recurring fault needs a duration: add `for`, e.g. `for: 1s`")]
    EveryNeedsFor,
    #[error("the fault can last {longest} and recur after {shortest}, so it could overlap itself")]
    OverlapsItself { longest: String, shortest: String },
    #[error("the workload ends at {end}, so this would have no effect")]
    AfterTheEnd { end: String },
    #[error("the first occurrence can be as late as {first}, which is after {until}, so the fault might never fire")]
    MayNeverFire { first: String, until: String },
    #[error("the fault would fire up to {times} times; the limit is {times_max}")]
    TooOften { times: u64, times_max: u64 },
    #[error("this has no effect; set a value that changes something")]
    ChangesNothing,
    #[error("the window {window} is empty or reaches past the workload's end at {end}")]
    WindowOutside { window: String, end: String },
    #[error("`{comparison}` {always} holds, whatever the result; use another bound")]
    Trivial { comparison: String, always: &'static str },
    #[error("`{demand}` requires an anomaly that `linearizable: true` forbids")]
    AnomalyOfALinearizableRun { demand: String },
    #[error("nothing is ever written, so every history would be linearizable")]
    NothingToViolate,
    #[error("`converged: false` is not supported: every run heals its faults and then reads every key at `all`")]
    ConvergedFalse,
    #[error("`expect` is empty, so the run would prove nothing; add at least `linearizable: true`")]
    NothingExpected,
}
