//! A workload with its own operations and model: a volatile cache whose values expire.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Mutex;
use std::time::Duration;

use stormglass_harness::{
    Call, Custom, CustomWorkload, Draw, Error, Host, Limits, NodeId, Operation, Simulation, System, true_time,
};

const TTL: Duration = Duration::from_millis(30);

const CORRECT: u8 = 0;
const EXPIRES_EARLY: u8 = 1;
const NEVER_EXPIRES: u8 = 2;
const MIXES_KEYS: u8 = 3;
const MODEL_PANICS: u8 = 4;
const PUTS_GET_STUCK: u8 = 5;

#[derive(Default)]
struct Cache<const BUG: u8>;

type Entries = Mutex<BTreeMap<u64, (String, Duration)>>;
type CacheCall = Call<Command, Option<String>>;

#[derive(Debug, Clone, PartialEq)]
enum Command {
    Get,
    Put(String),
}

impl<const BUG: u8> System for Cache<BUG> {
    type Node = Entries;
    const NODES: RangeInclusive<u16> = 1..=1;
    const FAULTS: &[&str] = &["crash", "pause"];

    async fn start(&self, _: Host) -> Result<Entries, Error> {
        Ok(Entries::default())
    }
}

impl<const BUG: u8> CustomWorkload<Self> for Cache<BUG> {
    type Request = Command;
    type Reply = Option<String>;
    /// The value, and when it may expire.
    type State = Option<(String, RangeInclusive<Duration>)>;

    fn generate(&self, draw: &mut Draw) -> Command {
        if draw.rng.chance(1, 2) { Command::Get } else { Command::Put(format!("v{}", draw.unique)) }
    }

    fn final_request(&self, _: &mut Draw) -> Command {
        Command::Get
    }

    async fn invoke(&self, entries: &Entries, operation: Operation<Command>) -> Result<Option<String>, Error> {
        let key = if BUG == MIXES_KEYS { 0 } else { operation.key };
        let Command::Put(value) = operation.request else {
            let entry = entries.lock()?.get(&key).cloned();
            return Ok(entry
                .filter(|(_, expiry)| true_time() < *expiry || BUG == NEVER_EXPIRES)
                .map(|(value, _)| value));
        };
        if BUG == PUTS_GET_STUCK && true_time().as_secs() >= 1 {
            std::future::pending::<()>().await;
        }
        entries.lock()?.insert(key, (value, true_time() + if BUG == EXPIRES_EARLY { TTL / 2 } else { TTL }));
        Ok(None)
    }

    fn step(state: &Self::State, call: &CacheCall) -> Vec<Self::State> {
        assert!(BUG != MODEL_PANICS, "the model is wrong");
        let completed = call.completed.unwrap_or(Duration::MAX);
        match (&call.request, &call.reply, state) {
            (Command::Put(value), ..) => {
                vec![Some((value.clone(), call.invoked + TTL..=completed.saturating_add(TTL)))]
            }
            (_, Some(Some(read)), Some((value, expiry))) if read == value && call.invoked < *expiry.end() => {
                vec![state.clone()]
            }
            (_, Some(None), _) if state.as_ref().is_none_or(|(_, expiry)| completed >= *expiry.start()) => vec![None],
            _ => Vec::new(),
        }
    }

    fn after_crash(_: &Self::State, _: NodeId) -> Vec<Self::State> {
        vec![None]
    }

    fn check_history(call: &CacheCall, all: &[CacheCall]) -> Result<(), String> {
        let Some(put) = call.reply.clone().flatten().map(Command::Put) else { return Ok(()) };
        all.iter().any(|other| other.request == put).then_some(()).ok_or("no client put it".to_string())
    }
}

type Cached<const BUG: u8> = Simulation<Cache<BUG>, Custom<Cache<BUG>>>;

fn sentence<const BUG: u8>() -> String {
    let run = Cached::<BUG>::run(&Cached::<BUG>::parse("workload: { duration: 2s }").expect("it is valid"));
    run.facts().anomalies[0].sentence.clone()
}

#[test]
fn a_correct_cache_is_decided_to_hold_under_crashes_and_pauses() {
    let results = Cached::<CORRECT>::fuzz(&Limits::seeds(1..=20));
    assert!(results.causes.is_empty() && results.undecided == 0 && results.vacuous < 5, "{results:?}");
}

#[test]
fn each_bug_is_reported_in_the_terms_of_the_workload() {
    for (sentence, words) in [
        (sentence::<EXPIRES_EARLY>(), "Get -> None on key"),
        (sentence::<NEVER_EXPIRES>(), "Get -> Some(\"v"),
        (sentence::<MIXES_KEYS>(), "is rejected: no client put it"),
        (sentence::<PUTS_GET_STUCK>(), "times out although"),
        (sentence::<MODEL_PANICS>(), "the model is wrong"),
    ] {
        assert!(sentence.contains(words), "{sentence}");
    }
}

#[test]
fn a_failing_test_writes_its_timeline() {
    let panic = std::panic::catch_unwind(|| Cached::<NEVER_EXPIRES>::assert_holds(1..=2)).unwrap_err();
    let (_, page) = panic.downcast_ref::<String>().unwrap().rsplit_once("timeline: ").unwrap();
    assert!(std::fs::read_to_string(page).unwrap().contains("cannot be linearized"));
    std::fs::remove_file(page).unwrap();
}
