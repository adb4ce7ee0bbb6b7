//! Network faults: partitions, slow and lossy links, and faults on selected messages.
//!
//! ```text
//!   connectivity        partition  partition_one_way  isolate  bridge  majorities_ring  flapping
//!   link quality        network  slow_link  clog  half_open  capacity  drip
//!   selected messages   drop  delay  duplicate  corrupt
//! ```
//!
//! Each ends with a heal event, which triggers of other faults can wait for.

use stormglass_world::NodeId;

use super::action::{Fault, ResolvedFault};
use super::declaration::{
    COUNT, Declaration, Effects, Ends, Field, Form, HARMLESS, Label, NODE, NTH, SHARE, in_turn, own, together,
};
use super::declared;
use super::dice::latency as drawn_latency;
use super::given::{Given, message_kind};
use super::parts::{MessageVerdict, WayVerdict};
use super::write::{ends, groups, hit, latency, node, speed};
use crate::yaml::{Contradiction, Latency, Member, Text, TextOrList, field, list, map, share_text, time_text, units};
use stormglass_runtime::MessageClass;

const BRIDGE_NODES_LEAST: u16 = 3;
const RING_NODES_LEAST: u16 = 4;
const FLAP_MICROS_LEAST: u64 = 1_000;

const ONLY_DELAY: &str = "it applies only to `delay`";
const ONLY_CAPACITY: &str = "it applies only to `capacity`";
const ONLY_DRIP: &str = "it applies only to `drip`";

const FROM: Field = Field::required("from", "the senders, e.g. [n1]");
const TO: Field = Field::required("to", "the receivers, e.g. [n2]");
const LOSS: Field = Field::optional("loss", "unchanged", "the frame loss rate, e.g. 5%");
const TWICE: Field = Field::optional("duplicate", "unchanged", "the frame duplication rate, e.g. 1%");
const MESSAGE: Field = Field::or("message", "any", "the message type, e.g. write_back");
const FROM_ANY: Field = Field::or("from", "any", "the senders, e.g. n1 or [n1, c0]");
const TO_ANY: Field = Field::or("to", "any", "the receivers, e.g. n1 or [n1, c0]");
const NO_LATENCY: Field = Field::elsewhere("latency", ONLY_DELAY);
const NO_SPEED: Field = Field::elsewhere("bytes_per_second", ONLY_CAPACITY);
const NO_EVERY: Field = Field::elsewhere("every", ONLY_DRIP);

/// Effects of every network fault.
const HEALED: Effects = Effects { ends: Ends::Healed, ..HARMLESS };

/// Listed in the order used by error messages and random generation.
pub(super) const DECLARED: &[Declaration] = &[
    Declaration {
        key: "partition",
        about: "Drops all frames between different groups. A node or client in no group still reaches all others.",
        form: Form::Value("at least two groups of nodes and clients"),
        example: "[[n1, n2], [n3, c0]]",
        read: |given| {
            let (groups, path) = (given.whole::<Vec<Vec<Text>>>()?, given.path.clone());
            Some(Fault::Partition { groups: given.partition(&groups, &path) })
        },
        write: own!(Fault::Partition { groups: cut } => groups(cut)),
        label: own!(ResolvedFault::Partition { groups } => Label::of("partition", parted(groups))),
        draw: in_turn(|dice| Fault::Partition { groups: dice.groups() }),
        effects: HEALED,
    },
    Declaration {
        key: "partition_one_way",
        about: "Drops all frames from `from` to `to`; the other direction works.",
        form: Form::Fields(&[FROM, TO]),
        example: "{ from: [n1], to: [n2, n3] }",
        read: |given| {
            let (from, to) = given.ends();
            Some(Fault::PartitionOneWay { from, to })
        },
        write: own!(Fault::PartitionOneWay { from, to } => map(ends(from, to))),
        label: own!(ResolvedFault::PartitionOneWay { from, to } => {
            Label::of("one-way partition", way(from, to)).or(format!("partition one way {}", way(from, to)))
        }),
        draw: in_turn(|dice| dice.ways(|from, to, _| Fault::PartitionOneWay { from, to })),
        effects: HEALED,
    },
    Declaration {
        key: "isolate",
        about: "The node is cut off from all other nodes; its clients still reach it.",
        form: Form::Fields(&[NODE]),
        example: "{ node: n1 }",
        read: |given| {
            if given.checker.node_count == 1 {
                given.refuse(Contradiction::NobodyToIsolateFrom);
            }
            Some(Fault::Isolate { node: given.node() })
        },
        write: own!(Fault::Isolate { node: whom } => map([node(whom)])),
        label: own!(ResolvedFault::Isolate { node } => {
            Label::of("isolated", node.to_string()).or(format!("isolate {node}"))
        }),
        draw: in_turn(|dice| Fault::Isolate { node: dice.node() }),
        effects: HEALED,
    },
    Declaration {
        key: "bridge",
        about: "Two halves of the cluster are cut off from each other; both still reach this node.",
        form: Form::Fields(&[NODE]),
        example: "{ node: n3 }",
        read: |given| {
            given.nodes_at_least(BRIDGE_NODES_LEAST, "a bridge");
            Some(Fault::Bridge { node: given.node() })
        },
        write: own!(Fault::Bridge { node: whom } => map([node(whom)])),
        label: own!(ResolvedFault::Bridge { ways, .. } => Label::of("bridge", barred(ways))),
        draw: in_turn(|dice| Fault::Bridge { node: dice.node() }),
        effects: HEALED,
    },
    Declaration {
        key: "majorities_ring",
        about: "Each node reaches a different majority. Needs at least four nodes.",
        form: Form::Fields(&[]),
        example: "{}",
        read: |given| {
            given.nodes_at_least(RING_NODES_LEAST, "a ring of majorities");
            Some(Fault::MajoritiesRing)
        },
        write: own!(Fault::MajoritiesRing => map([])),
        label: own!(ResolvedFault::MajoritiesRing { ways } => Label::of("ring of majorities", barred(ways))),
        draw: in_turn(|_| Fault::MajoritiesRing),
        effects: HEALED,
    },
    Declaration {
        key: "flapping",
        about: "A partition that repeatedly starts and heals.",
        form: Form::Fields(&[
            Field::required("groups", "the groups, as for `partition`, e.g. [[n1], [n2, n3]]"),
            Field::or("cut", "200ms", "the duration of each partitioned phase, e.g. 100ms..300ms"),
            Field::or("whole", "200ms", "the duration of each healed phase, e.g. 100ms..300ms"),
        ]),
        example: "{ groups: [[n1, n2], [n3, n4]], cut: 50ms..100ms, whole: 50ms }",
        read: |given| {
            let (groups, path) = (given.field::<Vec<Vec<Text>>>("groups")?, given.path.key("groups"));
            let groups = given.partition(&groups, &path);
            let (cut, whole) =
                (given.range_from("cut", FLAP_MICROS_LEAST), given.range_from("whole", FLAP_MICROS_LEAST));
            Some(Fault::Flapping { groups, cut, whole })
        },
        write: own!(Fault::Flapping { groups: cut_off, cut, whole } => {
            map([field("groups", groups(cut_off)), field("cut", cut), field("whole", whole)])
        }),
        label: own!(ResolvedFault::Flapping { groups, .. } => Label::of("flapping partition", parted(groups))),
        draw: in_turn(|dice| Fault::Flapping {
            groups: dice.groups(),
            cut: dice.range(5_000, 500_000),
            whole: dice.range(5_000, 500_000),
        }),
        effects: HEALED,
    },
    Declaration {
        key: "slow_link",
        about: "Overrides the latency of frames from `from` to `to`.",
        form: Form::Fields(&[FROM, TO, Field::required("latency", "the link latency, e.g. 100ms")]),
        example: "{ from: [n1], to: [n2], latency: 30ms }",
        read: |given| {
            let latency = given.latency("latency");
            let (from, to) = given.ends();
            Some(Fault::SlowLink { from, to, latency: latency? })
        },
        write: own!(Fault::SlowLink { from, to, latency: slow } => {
            map(ends(from, to).into_iter().chain([latency(slow)]))
        }),
        label: own!(ResolvedFault::SlowLink { from, to, latency } => {
            let phrase = format!("slow link {} ({})", way(from, to), time_text(latency.median_micros));
            Label::of("slow link", way(from, to)).or(phrase)
        }),
        draw: in_turn(|dice| {
            dice.ways(|from, to, rng| Fault::SlowLink { from, to, latency: drawn_latency(rng, &[10_000, 100_000]) })
        }),
        effects: HEALED,
    },
    Declaration {
        key: "network",
        about: "Changes the latency, loss or duplication rate of the whole network.",
        form: Form::Fields(&[
            Field::optional("latency", "unchanged", "the frame latency, e.g. { median: 1ms, p99: 5ms }"),
            LOSS,
            TWICE,
        ]),
        example: "{ latency: 20ms, loss: 5%, duplicate: 5% }",
        read: |given| {
            let latency = given.latency("latency");
            let loss_ppm = given.optional("loss", units::share);
            let duplicate_ppm = given.optional("duplicate", units::share);
            if !["latency", "loss", "duplicate"].into_iter().any(|key| given.has(key)) {
                given.refuse(Contradiction::ChangesNothing);
            }
            Some(Fault::Network { latency, loss_ppm, duplicate_ppm })
        },
        write: own!(Fault::Network { latency: slow, loss_ppm, duplicate_ppm } => {
            let loss = loss_ppm.map(|ppm| field("loss", share_text(ppm)));
            let duplicate = duplicate_ppm.map(|ppm| field("duplicate", share_text(ppm)));
            map(slow.iter().map(latency).chain(loss).chain(duplicate))
        }),
        label: own!(ResolvedFault::Network { latency, loss_ppm, duplicate_ppm } => {
            let latency = latency.map(|latency| format!(" latency {}", time_text(latency.median_micros)));
            let loss = loss_ppm.map(|ppm| format!(" loss {}", share_text(ppm)));
            let duplicate = duplicate_ppm.map(|ppm| format!(" duplicate {}", share_text(ppm)));
            let changes: String = latency.into_iter().chain(loss).chain(duplicate).collect();
            Label::of("network", "all links").or(format!("network{changes}"))
        }),
        draw: in_turn(|dice| dice.weather()),
        effects: HEALED,
    },
    Declaration {
        key: "drop",
        about: "Matching messages are dropped.",
        form: Form::Fields(&[MESSAGE, FROM_ANY, TO_ANY, SHARE, NTH, COUNT, NO_LATENCY]),
        example: "{ message: replica_put, from: n1, share: 30% }",
        read: |given| messages(given, MessageVerdict::Drop),
        write: write_messages,
        label: told_messages,
        draw: in_turn(|dice| dice.messages(MessageVerdict::Drop)),
        effects: HEALED,
    },
    Declaration {
        key: "delay",
        about: "Matching messages are delayed by `latency`.",
        form: Form::Fields(&[
            Field::required("latency", "the added delay, e.g. 100ms"),
            MESSAGE,
            FROM_ANY,
            TO_ANY,
            SHARE,
            NTH,
            COUNT,
        ]),
        example: "{ message: replica_reply, to: n1, latency: 30ms }",
        read: |given| {
            let later = given.latency("latency").unwrap_or(Latency { median_micros: 0, p99_micros: 0 });
            messages(given, MessageVerdict::Delay(later))
        },
        write: write_messages,
        label: told_messages,
        draw: in_turn(|dice| {
            let later = drawn_latency(dice.rng, &[1_000, 20_000, 300_000]);
            dice.messages(MessageVerdict::Delay(later))
        }),
        effects: HEALED,
    },
    Declaration {
        key: "duplicate",
        about: "Matching messages are sent twice.",
        form: Form::Fields(&[MESSAGE, FROM_ANY, TO_ANY, SHARE, NTH, COUNT, NO_LATENCY]),
        example: "{ message: client_put, count: 5 }",
        read: |given| messages(given, MessageVerdict::Duplicate),
        write: write_messages,
        label: told_messages,
        draw: in_turn(|dice| dice.messages(MessageVerdict::Duplicate)),
        effects: HEALED,
    },
    Declaration {
        key: "corrupt",
        about: "Matching messages are corrupted: they fail the receiver's checksum, and the connection breaks.",
        form: Form::Fields(&[MESSAGE, FROM_ANY, TO_ANY, SHARE, NTH, COUNT, NO_LATENCY]),
        example: "{ from: [n1], share: 10% }",
        read: |given| messages(given, MessageVerdict::Corrupt),
        write: write_messages,
        label: told_messages,
        draw: in_turn(|dice| dice.messages(MessageVerdict::Corrupt)),
        effects: HEALED,
    },
    Declaration {
        key: "clog",
        about: "Frames from `from` to `to` are held back until the fault ends, then delivered.",
        form: Form::Fields(&[FROM, TO, NO_SPEED, NO_EVERY]),
        example: "{ from: [n1], to: [n2, n3] }",
        read: |given| ways(given, WayVerdict::Clog),
        write: write_way,
        label: told_way,
        draw: in_turn(|dice| dice.ways(|from, to, _| Fault::Way { verdict: WayVerdict::Clog, from, to })),
        effects: HEALED,
    },
    Declaration {
        key: "half_open",
        about: "Frames from `from` to `to` are lost until either end restarts.",
        form: Form::Fields(&[FROM, TO, NO_SPEED, NO_EVERY]),
        example: "{ from: [n1], to: [n2, n3] }",
        read: |given| ways(given, WayVerdict::HalfOpen),
        write: write_way,
        label: told_way,
        draw: in_turn(|dice| dice.ways(|from, to, _| Fault::Way { verdict: WayVerdict::HalfOpen, from, to })),
        effects: HEALED,
    },
    Declaration {
        key: "capacity",
        about: "Limits the bandwidth of the links from `from` to `to`; excess frames queue.",
        form: Form::Fields(&[
            FROM,
            TO,
            Field::required("bytes_per_second", "the limit in bytes per second, e.g. 100000"),
            NO_EVERY,
        ]),
        example: "{ from: [n1], to: [n2, n3], bytes_per_second: 5000 }",
        read: |given| {
            let bytes_per_second = given.speed();
            ways(given, WayVerdict::Capacity { bytes_per_second })
        },
        write: write_way,
        label: told_way,
        draw: in_turn(|dice| {
            let bytes_per_second = dice.one_of(&[2_000, 20_000, 200_000]);
            dice.ways(move |from, to, _| Fault::Way { verdict: WayVerdict::Capacity { bytes_per_second }, from, to })
        }),
        effects: HEALED,
    },
    Declaration {
        key: "drip",
        about: "One frame passes from `from` to `to` in each interval `every`.",
        form: Form::Fields(&[FROM, TO, Field::required("every", "the interval between frames, e.g. 20ms"), NO_SPEED]),
        example: "{ from: [n1], to: [n2, n3], every: 20ms }",
        read: |given| {
            let every_micros = given.time_from("every", 1);
            ways(given, WayVerdict::Drip { every_micros })
        },
        write: write_way,
        label: told_way,
        draw: in_turn(|dice| {
            let every_micros = dice.one_of(&[1_000, 10_000, 50_000]);
            dice.ways(move |from, to, _| Fault::Way { verdict: WayVerdict::Drip { every_micros }, from, to })
        }),
        effects: HEALED,
    },
];

/// The declaration for a per-message fault.
pub(super) fn of_messages(verdict: MessageVerdict) -> &'static Declaration {
    match verdict {
        MessageVerdict::Drop => const { declared("drop") },
        MessageVerdict::Delay(_) => const { declared("delay") },
        MessageVerdict::Duplicate => const { declared("duplicate") },
        MessageVerdict::Corrupt => const { declared("corrupt") },
    }
}

/// The declaration for a fault on a directed link.
pub(super) fn of_way(verdict: WayVerdict) -> &'static Declaration {
    match verdict {
        WayVerdict::Clog => const { declared("clog") },
        WayVerdict::HalfOpen => const { declared("half_open") },
        WayVerdict::Capacity { .. } => const { declared("capacity") },
        WayVerdict::Drip { .. } => const { declared("drip") },
    }
}

fn messages(given: &mut Given<'_>, verdict: MessageVerdict) -> Option<Fault> {
    let message = given.value("message", None, message_kind);
    let (from, to) = (members_or_any(given, "from"), members_or_any(given, "to"));
    Some(Fault::Messages { verdict, message, from, to, hit: given.hit() })
}

/// Parses a member list; empty matches any member.
fn members_or_any(given: &mut Given<'_>, key: &'static str) -> Vec<Member> {
    match given.field(key) {
        None => Vec::new(),
        Some(TextOrList::Text(text)) if text.text == "any" => Vec::new(),
        Some(TextOrList::Text(text)) => given.checker.member(&text).into_iter().collect(),
        Some(TextOrList::List(texts)) => {
            let path = given.path.key(key);
            given.checker.groups(&[(&texts, path)]).into_iter().next().unwrap_or_default()
        }
    }
}

fn write_messages(action: &Fault) -> String {
    let Fault::Messages { verdict, message, from, to, hit: share } = action else { return map([]) };
    let side = |key, members: &[Member]| (!members.is_empty()).then(|| field(key, list(members)));
    let slow = match verdict {
        MessageVerdict::Delay(by) => Some(latency(by)),
        _ => None,
    };
    let message = message.map(|message| field("message", message));
    map([message, side("from", from), side("to", to), hit(share), slow].into_iter().flatten())
}

fn told_messages(injection: &ResolvedFault) -> Label {
    let ResolvedFault::Messages { verdict, message, from, to, .. } = injection else { return Label::of("", "") };
    let fate = match verdict {
        MessageVerdict::Drop => "dropped",
        MessageVerdict::Delay(_) => "delayed",
        MessageVerdict::Duplicate => "doubled",
        MessageVerdict::Corrupt => "damaged",
    };
    let anyone = |members: &[Member]| if members.is_empty() { "any".to_string() } else { together(members) };
    let message = message.map_or("message", MessageClass::name);
    let many = if message.ends_with('s') { "" } else { "s" };
    Label::of(format!("{message}{many} {fate}"), format!("{} -> {}", anyone(from), anyone(to)))
}

fn ways(given: &mut Given<'_>, verdict: WayVerdict) -> Option<Fault> {
    let (from, to) = given.ends();
    Some(Fault::Way { verdict, from, to })
}

fn write_way(action: &Fault) -> String {
    let Fault::Way { verdict, from, to } = action else { return map([]) };
    let more = match verdict {
        WayVerdict::Clog | WayVerdict::HalfOpen => None,
        WayVerdict::Capacity { bytes_per_second } => Some(speed(bytes_per_second)),
        WayVerdict::Drip { every_micros } => Some(field("every", time_text(*every_micros))),
    };
    map(ends(from, to).into_iter().chain(more))
}

fn told_way(injection: &ResolvedFault) -> Label {
    let ResolvedFault::Way { verdict, from, to } = injection else { return Label::of("", "") };
    let name = match verdict {
        WayVerdict::Clog => "clogged",
        WayVerdict::Capacity { .. } => "narrow",
        WayVerdict::Drip { .. } => "dripping",
        WayVerdict::HalfOpen => "half open",
    };
    Label::of(name, way(from, to))
}

/// `n1 n2 -> n3`.
fn way(from: &[Member], to: &[Member]) -> String {
    format!("{} -> {}", together(from), together(to))
}

/// `n1 n2 | n3`.
fn parted(groups: &[Vec<Member>]) -> String {
    groups.iter().map(|group| together(group)).collect::<Vec<_>>().join(" | ")
}

/// `n1 -x- n3, n3 -x- n1`.
fn barred(ways: &[(Vec<Member>, Vec<Member>)]) -> String {
    let ways: Vec<String> = ways.iter().map(|(from, to)| format!("{} -x- {}", together(from), together(to))).collect();
    ways.join(", ")
}

/// Splits the nodes other than `bridge` into halves and returns both directions between them.
pub(super) fn halves(nodes: &[NodeId], bridge: NodeId) -> Vec<(Vec<Member>, Vec<Member>)> {
    let others: Vec<Member> = nodes.iter().filter(|node| **node != bridge).map(|node| Member::Node(*node)).collect();
    let (one, other) = others.split_at(others.len().div_ceil(2));
    vec![(one.to_vec(), other.to_vec()), (other.to_vec(), one.to_vec())]
}

/// Arranges the nodes in a ring and blocks each from all but the nearest neighbors that it needs for a majority.
pub(super) fn ring(nodes: &[NodeId]) -> Vec<(Vec<Member>, Vec<Member>)> {
    let (count, reach) = (nodes.len(), (nodes.len() / 2).div_ceil(2));
    let far = |one: usize, other: usize| {
        let distance = one.abs_diff(other);
        distance.min(count - distance) > reach
    };
    (0..count)
        .map(|one| {
            let others = (0..count).filter(|other| far(one, *other)).map(|other| Member::Node(nodes[other])).collect();
            (vec![Member::Node(nodes[one])], others)
        })
        .collect()
}
