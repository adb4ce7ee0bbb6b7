//! Faults of clocks and of whole machines.
//!
//! ```text
//!   clocks       clock_step  clock_skew  clock_drift  clock_strobe
//!   processes    pause  freeze  crash  slow_node  rolling_restart
//! ```

use serde::Deserialize;

use super::action::{Fault, ResolvedFault};
use super::declaration::{
    DOWN, Damage, Declaration, Effects, Ends, Field, Form, HARMLESS, Label, Lasts, NODE, in_turn, own, together,
};
use super::given::Given;
use super::parts::{Again, Power, Victim, Victims};
use super::write::{node, power};
use crate::yaml::{Text, TimeRange, field, map, time_signed_text, time_text, units, word};

const STROBE_MICROS_LEAST: u64 = 1_000;
const AGAIN_TIMES_MAX: u64 = 100;

const BY: Field = Field::required("by", "the clock offset, e.g. -300ms");

/// Effects of a fault that skews clocks.
const MOVES_CLOCKS: Effects = Effects { moves_clocks: true, ..HARMLESS };

/// Effects of a fault that ends with a restart.
const RESTARTS: Effects = Effects {
    ends: Ends::Restarted,
    // Writes that were acknowledged before being synced are lost.
    damage: |action, circumstances| (takes_power(action) && circumstances.is_volatile).then_some(Damage::Forgets),
    takes_power,
    ..HARMLESS
};

/// Listed in the order used by error messages and random generation.
pub(super) const DECLARED: &[Declaration] = &[
    Declaration {
        key: "clock_step",
        about: "The wall clock jumps permanently.",
        form: Form::Fields(&[NODE, BY]),
        example: "{ node: n1, by: -300ms }",
        read: |given| Some(Fault::ClockStep { node: given.node(), by_micros: given.shift(units::time_signed) }),
        write: own!(Fault::ClockStep { node, by_micros } => moved(node, *by_micros)),
        label: own!(ResolvedFault::ClockStep { node, by_micros } => {
            let by = time_signed_text(*by_micros);
            Label::of(format!("clock {by}"), node.to_string()).or(format!("clock step {node} by {by}"))
        }),
        draw: in_turn(|dice| Fault::ClockStep { node: dice.node(), by_micros: dice.step() }),
        effects: Effects { lasts: Lasts::AtOnce("a clock step is permanent"), ..MOVES_CLOCKS },
    },
    Declaration {
        key: "clock_skew",
        about: "The wall clock is offset until the fault ends.",
        form: Form::Fields(&[NODE, BY]),
        example: "{ node: n1, by: -100ms }",
        read: |given| Some(Fault::ClockSkew { node: given.node(), by_micros: given.shift(units::time_signed) }),
        write: own!(Fault::ClockSkew { node, by_micros } => moved(node, *by_micros)),
        label: own!(ResolvedFault::ClockSkew { node, by_micros } => {
            Label::of(format!("clock {}", time_signed_text(*by_micros)), node.to_string())
        }),
        draw: in_turn(|dice| Fault::ClockSkew { node: dice.node(), by_micros: dice.step() }),
        effects: MOVES_CLOCKS,
    },
    Declaration {
        key: "clock_drift",
        about: "The clocks run fast, or slow if `by` is negative.",
        form: Form::Fields(&[NODE, Field::required("by", "the drift rate, e.g. 500ppm")]),
        example: "{ node: n1, by: 5000ppm }",
        read: |given| {
            let by_ppm = given.shift(units::drift);
            Some(Fault::ClockDrift { node: given.node(), by_ppm })
        },
        write: own!(Fault::ClockDrift { node: whose, by_ppm } => {
            map([node(whose), field("by", format!("{by_ppm}ppm"))])
        }),
        label: own!(ResolvedFault::ClockDrift { node, by_ppm } => {
            Label::of(format!("clock drift {by_ppm}ppm"), node.to_string())
        }),
        draw: in_turn(|dice| Fault::ClockDrift {
            node: dice.node(),
            by_ppm: dice.one_of(&[-50_000, -500, 500, 50_000]),
        }),
        effects: MOVES_CLOCKS,
    },
    Declaration {
        key: "clock_strobe",
        about: "The wall clock jumps back and forth by `by`.",
        form: Form::Fields(&[NODE, BY, Field::required("every", "the interval between jumps, e.g. 10ms")]),
        example: "{ node: n1, by: 100ms, every: 10ms }",
        read: |given| {
            let every_micros = given.time_from("every", STROBE_MICROS_LEAST);
            let by_micros = given.shift(units::time_signed);
            Some(Fault::ClockStrobe { node: given.node(), by_micros, every_micros })
        },
        write: own!(Fault::ClockStrobe { node: whose, by_micros, every_micros } => {
            let (by, every) = (time_signed_text(*by_micros), time_text(*every_micros));
            map([node(whose), field("by", by), field("every", every)])
        }),
        label: |injection| Label::of_node("clock strobe", injection),
        draw: in_turn(|dice| {
            let every_micros = dice.one_of(&[1_000, 20_000, 300_000]);
            Fault::ClockStrobe { node: dice.node(), by_micros: dice.step(), every_micros }
        }),
        effects: MOVES_CLOCKS,
    },
    Declaration {
        key: "pause",
        about: "The process is paused, as by `SIGSTOP`. Its clocks keep running.",
        form: Form::Fields(&[NODE]),
        example: "{ node: n2 }",
        read: |given| Some(Fault::Pause { node: given.node() }),
        write: own!(Fault::Pause { node: whose } => map([node(whose)])),
        label: own!(ResolvedFault::Pause { node } => Label::of("paused", node.to_string()).or(format!("pause {node}"))),
        draw: in_turn(|dice| Fault::Pause { node: dice.node() }),
        effects: HARMLESS,
    },
    Declaration {
        key: "freeze",
        about: "The process and its clocks are paused, as in a suspended virtual machine.",
        form: Form::Fields(&[NODE]),
        example: "{ node: n2 }",
        read: |given| Some(Fault::Freeze { node: given.node() }),
        write: own!(Fault::Freeze { node: whose } => map([node(whose)])),
        label: |injection| Label::of_node("frozen", injection),
        draw: in_turn(|dice| Fault::Freeze { node: dice.node() }),
        effects: MOVES_CLOCKS,
    },
    Declaration {
        key: "crash",
        about: "The process is killed or its machine loses power. It restarts after `down`.",
        form: Form::Fields(&[
            Field::required("node", "the target node, e.g. n1, any, or all (simultaneously)"),
            Field::or(
                "power",
                "lost",
                "lost (a power loss; `disk.survival` sets what survives) or kept (only the process is killed)",
            ),
            DOWN,
            Field::optional("again", "once", "further crashes after the restart, e.g. { after: 1ms..5ms, times: 2 }"),
        ]),
        example: "{ node: n1, power: lost, down: 100ms, again: { after: 1ms..5ms, times: 2 } }",
        read: |given| {
            let victims = match given.field::<Text>("node") {
                Some(text) if text.text == "all" => Victims::All,
                text => Victims::One(given.named(text.as_ref())),
            };
            let again = given.field("again").map(|raw| self::again(given, &raw));
            Some(Fault::Crash { victims, power: read_power(given), down: given.range("down"), again })
        },
        write: own!(Fault::Crash { victims, power: of, down, again } => {
            let victims = match victims {
                Victims::One(which) => node(which),
                Victims::All => field("node", "all"),
            };
            let again = again
                .map(|Again { after, times }| field("again", map([field("after", after), field("times", times)])));
            map([victims, power(of), field("down", down)].into_iter().chain(again))
        }),
        label: own!(ResolvedFault::Crash { power, victims } => {
            let name = if *power == Power::Lost { "power lost" } else { "killed" };
            let nodes = together(&victims.iter().map(|victim| victim.node).collect::<Vec<_>>());
            let longest_micros = victims.iter().map(Victim::outage_micros).max().unwrap_or(0);
            let phrase = format!("crash {nodes} ({name}, back after {})", time_text(longest_micros));
            Label::of(name, nodes).or(phrase)
        }),
        draw: in_turn(|dice| dice.crash()),
        effects: Effects { lasts: Lasts::OfItself("the duration of a crash is set by `down`"), ..RESTARTS },
    },
    Declaration {
        key: "slow_node",
        about: "The node's disk and network are `by` times slower.",
        form: Form::Fields(&[NODE, Field::required("by", "the slowdown factor, e.g. 50")]),
        example: "{ node: n1, by: 20 }",
        read: |given| Some(Fault::SlowNode { node: given.node(), factor: given.factor() }),
        write: own!(Fault::SlowNode { node: whose, factor } => map([node(whose), field("by", factor)])),
        label: own!(ResolvedFault::SlowNode { node, factor } => Label::of(format!("{factor} x slower"), node.to_string())),
        draw: in_turn(|dice| Fault::SlowNode { node: dice.node(), factor: dice.one_of(&[2, 10]) }),
        effects: HARMLESS,
    },
    Declaration {
        key: "rolling_restart",
        about: "Restarts every node, one at a time.",
        form: Form::Fields(&[
            Field::or("power", "kept", "lost or kept, as for `crash`"),
            DOWN,
            Field::or("between", "500ms", "the delay between one node's restart and the next node's stop, e.g. 500ms"),
        ]),
        example: "{ power: lost, down: 50ms, between: 100ms }",
        read: |given| {
            let (power, down) = (read_power(given), given.range("down"));
            Some(Fault::RollingRestart { power, down, between: given.range("between") })
        },
        write: own!(Fault::RollingRestart { power: of, down, between } => {
            map([power(of), field("down", down), field("between", between)])
        }),
        label: own!(ResolvedFault::RollingRestart { turns, .. } => {
            Label::of("rolling restart", together(&turns.iter().map(|turn| turn.node).collect::<Vec<_>>()))
        }),
        draw: in_turn(|dice| {
            let between = dice.range(10_000, 1_000_000);
            let power = dice.power();
            Fault::RollingRestart { power, down: TimeRange { least_micros: 1_000, most_micros: 500_000 }, between }
        }),
        effects: Effects { lasts: Lasts::OfItself("the duration is set by `down`"), ..RESTARTS },
    },
];

/// `{ after: 1ms..5ms, times: 2 }`.
#[derive(Debug, Default, Deserialize)]
struct AgainText {
    after: Option<Text>,
    times: Option<Text>,
}

fn again(given: &mut Given<'_>, raw: &AgainText) -> Again {
    let purpose = "the delay between the restart and the next crash, e.g. 100us..5ms";
    given.checker.refuse_if_missing(&raw.after, &given.path.key("again"), "after", purpose);
    Again {
        after: given.checker.value(&raw.after, TimeRange::fixed(0), units::time_range),
        times: given.checker.value(&raw.times, 1, |text| units::whole_number(text, 1, AGAIN_TIMES_MAX)) as u32,
    }
}

fn read_power(given: &mut Given<'_>) -> Power {
    given.value("power", Power::Lost, |text| word(text, &[("lost", Power::Lost), ("kept", Power::Kept)]))
}

fn takes_power(action: &Fault) -> bool {
    matches!(action, Fault::Crash { power: Power::Lost, .. } | Fault::RollingRestart { power: Power::Lost, .. })
}

/// Serializes a clock offset fault.
fn moved(whose: &super::parts::NodeChoice, by_micros: i64) -> String {
    map([node(whose), field("by", time_signed_text(by_micros))])
}
