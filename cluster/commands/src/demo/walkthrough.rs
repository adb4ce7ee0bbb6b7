//! The classic sequence: a node that is cut off returns an old value at ONE, and refuses at QUORUM.
//!
//! ```text
//!   n1, n2, n3 hold v1 ─▶ n1 is cut off ─▶ v2 at QUORUM through n2 ─▶ n1 at ONE: v1, stale ─▶ n1 at QUORUM: refused
//!                                                                          healed ─▶ n1 at QUORUM: v2 ◀─┘
//! ```
//!
//! Each step has an expected result. On any other result, the sequence heals the cluster, stops and reports it.

use std::time::Duration;

use bytes::Bytes;
use serde::Serialize;
use stormglass_node::coordinator::Level;
use stormglass_node::world::NodeId;

use super::requests::{Answer, Asked, Outcome, ask_once};
use super::{Demo, Looks};
use crate::error::Failed;

/// How long the nodes may take to reconnect after the links are healed.
const HEALING: Duration = Duration::from_secs(15);

/// One step, as the page shows it.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Step {
    title: String,
    /// `None` if the step made no request.
    answer: Option<Answer>,
    /// Whether the result matches the explanation.
    is_expected: bool,
    explanation: String,
}

/// The expected result of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Expected {
    Acknowledged,
    Read,
    Stale,
    Refused,
}

impl Expected {
    fn is_met(self, answer: &Answer) -> bool {
        match self {
            Self::Acknowledged | Self::Read => answer.outcome == Outcome::Done && !answer.is_stale,
            Self::Stale => answer.outcome == Outcome::Done && answer.is_stale,
            Self::Refused => answer.outcome == Outcome::Refused,
        }
    }
}

/// Runs all steps. The page shows each as soon as it is done.
pub(super) async fn run(demo: &Demo) -> Result<Vec<Step>, Failed> {
    if !demo.cluster.is_up() {
        return Err(Failed::usage("all nodes must be up: resume or restart the others first"));
    }
    demo.cluster.heal();
    demo.tell(Vec::clear);
    let done = steps(demo).await;
    demo.cluster.heal();
    done?;
    let mut steps = Vec::new();
    demo.tell(|told| steps.clone_from(told));
    Ok(steps)
}

/// Ends early at the first answer that is not the expected one.
async fn steps(demo: &Demo) -> Result<(), Failed> {
    let key = "show-me";
    let request = |node, value: Option<&'static str>, level| Asked {
        node,
        key: Bytes::from_static(key.as_bytes()),
        value: value.map(|value| Bytes::from_static(value.as_bytes())),
        level,
    };
    let n1 = NodeId(1);
    let n2 = NodeId(2);
    let first = request(n1, Some("v1"), Level::All);
    settle(demo, &first).await?;
    let why = "ALL waits for every replica, so each of them has v1 now.";
    let Some(written) = take(demo, &first, "Write v1", Expected::Acknowledged, why).await? else { return Ok(()) };
    // With more than three nodes, some hold no replica of this key.
    let replicas: Vec<NodeId> = written.replicas.keys().copied().collect();
    let alone = if replicas.contains(&n1) { n1 } else { replicas.first().copied().unwrap_or(n1) };
    let other = replicas.iter().copied().find(|node| *node != alone).unwrap_or(n2);

    demo.cluster.isolate(alone)?;
    let why = format!("No message passes between {alone} and the other nodes. Clients still reach all of them.");
    demo.tell(|told| told.push(Step::of_links(format!("Cut {alone} off"), why)));

    let second = request(other, Some("v2"), Level::Quorum);
    let why = format!("Two of three replicas are a majority. {alone} has not received v2.");
    if take(demo, &second, "Write v2", Expected::Acknowledged, &why).await?.is_none() {
        return Ok(());
    }
    let read = request(alone, None, Level::ONE);
    let why = format!("ONE reads a single replica. {alone} reads its own copy and returns the stale value.");
    if take(demo, &read, "Read", Expected::Stale, &why).await?.is_none() {
        return Ok(());
    }
    let read = Asked::read(alone, key);
    let why = format!("{alone} reaches one replica of three, which is not a quorum, so it rejects the read.");
    if take(demo, &read, "Read", Expected::Refused, &why).await?.is_none() {
        return Ok(());
    }

    demo.cluster.heal();
    let why = "The nodes reconnect.".to_string();
    demo.tell(|told| told.push(Step::of_links("Heal all links".to_string(), why)));

    settle(demo, &read).await?;
    let why = format!("Every majority has a replica with v2, and read repair updates {alone}.");
    take(demo, &read, "Read", Expected::Read, &why).await.map(drop)
}

/// Retries a request until it succeeds, which shows that the nodes have reconnected.
pub(super) async fn settle(demo: &Demo, asked: &Asked) -> Result<(), Failed> {
    let address = demo.cluster.seen(asked.node)?.address;
    let looks = Looks::within(HEALING);
    while ask_once(&address, &demo.ledger, asked).await.outcome != Outcome::Done && looks.again().await {}
    Ok(())
}

/// Sends one request and records it as a step. Returns the result if it is the expected one.
async fn take(demo: &Demo, asked: &Asked, what: &str, expected: Expected, why: &str) -> Result<Option<Answer>, Failed> {
    let address = demo.cluster.seen(asked.node)?.address;
    let answer = ask_once(&address, &demo.ledger, asked).await;
    let title = format!("{what} at {} through {}", asked.level.to_string().to_uppercase(), asked.node);
    let is_expected = expected.is_met(&answer);
    let explanation = match is_expected {
        true => why.to_string(),
        false => "Unexpected result: the sequence was stopped and all links were healed. Try again.".to_string(),
    };
    demo.tell(|told| told.push(Step { title, answer: Some(answer.clone()), is_expected, explanation }));
    Ok(is_expected.then_some(answer))
}

impl Step {
    fn of_links(title: String, explanation: String) -> Self {
        Self { title, answer: None, is_expected: true, explanation }
    }
}
