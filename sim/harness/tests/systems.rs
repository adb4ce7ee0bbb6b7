//! Small systems with and without bugs: each model passes on a correct one, and each kind of failure is found, shrunk and saved.

mod isolation;
mod models;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use stormglass_harness::{
    BlockingFile, CampaignResults, Error, Host, Limit, Limits, Model, NodeId, Operation, Reply, Request, Setting,
    Simulation, System, Value, Verdict, Workload, always, invariant, probe, setting, sometimes,
};

const CORRECT: u8 = 0;
const NEVER_SYNCS: u8 = 1;
const PANICS_AT_A_RESTART: u8 = 2;
const REFUSES_TO_RESTART: u8 = 3;
const IS_RANDOM: u8 = 4;
const HANGS_AFTER_A_RESTART: u8 = 5;
const REFUSES_THE_THIRD_START: u8 = 6;
const N2_NEVER_STARTS: u8 = 7;
const IS_SLOW: u8 = 8;
const READS_GARBAGE: u8 = 9;
const CANNOT_RESUME_A_CLEANUP: u8 = 10;
const OVERRUNS_ITS_LIMIT: u8 = 11;
const IS_READ_ONLY_AFTER_A_RESTART: u8 = 12;
const FORGETS_AFTER_FIVE_SECONDS: u8 = 13;
const REFUSES_EVERY_CAS: u8 = 14;

const KEYS_MAX: Limit<u64> = Limit::new("keys", 1_000, 1);

/// One node that keeps a list for each key. It alternates between two files, so that one is always whole.
#[derive(Default)]
struct Lists<const BUG: u8> {
    starts: AtomicU64,
}

struct Node {
    files: [BlockingFile; 2],
    is_restarted: bool,
}

type Contents = (usize, BTreeMap<u64, Vec<u64>>);

impl Node {
    fn load(&self) -> Contents {
        let read = |file: &BlockingFile| {
            let mut bytes = vec![0; file.length().ok()? as usize];
            file.read_exact_at(&mut bytes, 0).ok()?;
            serde_json::from_slice(&bytes).ok()
        };
        self.files.iter().filter_map(read).max().unwrap_or_default()
    }
}

impl<const BUG: u8> System for Lists<BUG> {
    type Node = Node;
    const NODES: RangeInclusive<u16> = 1..=1;
    const FAULTS: &[&str] = &["crash", "pause", "slow_disk"];

    async fn start(&self, host: Host) -> Result<Node, Error> {
        let starts = self.starts.fetch_add(1, Ordering::Relaxed);
        let is_restarted = starts > 0;
        if BUG == N2_NEVER_STARTS && host.id().0 == 2 {
            std::future::pending::<()>().await;
        }
        assert!(!(is_restarted && BUG == PANICS_AT_A_RESTART), "once is enough");
        if (is_restarted && BUG == REFUSES_TO_RESTART) || (starts == 2 && BUG == REFUSES_THE_THIRD_START) {
            return Err("once is enough".into());
        }
        let files = ["a", "b"].map(|name| Host::current().expect("it runs on a node").file(name));
        if BUG == CANNOT_RESUME_A_CLEANUP {
            clean_up_once(&host)?;
        }
        files.iter().try_for_each(BlockingFile::sync)?;
        Ok(Node { files, is_restarted })
    }
}

/// Leaves a mark for 300 microseconds of the run, and cannot start if it finds it.
fn clean_up_once(host: &Host) -> Result<(), Error> {
    let mark = host.file("cleanup");
    let length = mark.length()?;
    invariant("no cleanup is half done", || if length == 1 { Err("it is".to_string()) } else { Ok(()) });
    let own = host.clone();
    host.spawn(async move {
        own.sleep(Duration::from_millis(500)).await;
        if length == 0 && mark.set_len(1).and_then(|()| mark.sync()).is_ok() {
            own.unblocked().await;
            probe("a cleanup has begun");
            own.sleep(Duration::from_micros(300)).await;
            _ = mark.set_len(2).and_then(|()| mark.sync());
        }
    });
    Ok(())
}

#[derive(Default)]
struct As<const MODEL: usize>;

const MODELS: [Model; 5] = [Model::Register, Model::CasRegister, Model::Counter, Model::Set, Model::Queue];

impl<const BUG: u8, const MODEL: usize> Workload<Lists<BUG>> for As<MODEL> {
    const MODEL: Model = MODELS[MODEL];

    async fn invoke(&self, node: &Node, Operation { key, request, .. }: Operation) -> Result<Reply, Error> {
        if BUG == IS_RANDOM {
            return Err(Error::not_applied(std::fs::read_link("/proc/self")?.display()));
        }
        if BUG == HANGS_AFTER_A_RESTART && node.is_restarted {
            std::future::pending::<()>().await;
        }
        if BUG == OVERRUNS_ITS_LIMIT {
            invariant("keys fit", || if key < KEYS_MAX.get() { Ok(()) } else { Err(format!("key {key}")) });
        }
        if BUG == IS_READ_ONLY_AFTER_A_RESTART && node.is_restarted && request != Request::Read {
            return Err(Error::not_applied("it is read-only"));
        }
        if BUG == FORGETS_AFTER_FIVE_SECONDS && stormglass_harness::true_time().as_secs() >= 5 {
            return Ok(Reply::Value(None));
        }
        if BUG == REFUSES_EVERY_CAS && matches!(request, Request::Cas { .. }) {
            return Err(Error::not_applied("it is not implemented"));
        }
        if BUG == IS_SLOW {
            Host::current().expect("it runs on a node").sleep(Duration::from_secs(3)).await;
        }
        if BUG == READS_GARBAGE && request == Request::Read {
            return Ok(Reply::Value(Some(u64::MAX)));
        }
        let (version, mut lists) = node.load();
        let (list, mut reply) = (lists.entry(key).or_default(), Reply::Done);
        match (request, MODELS[MODEL]) {
            (Request::Read, Model::Set) => return Ok(Reply::Values(list.clone())),
            (Request::Read, _) => return Ok(Reply::Value(list.first().copied())),
            (Request::Cas { expected, .. }, _) if *list != [expected] => return Err(Error::not_applied("it differs")),
            (Request::Write(new) | Request::Cas { new, .. }, _) => *list = vec![new],
            (Request::Add(more), Model::Counter) => *list = vec![list.iter().sum::<u64>() + more],
            (Request::Add(value) | Request::Enqueue(value), _) => list.push(value),
            _ => reply = Reply::Value((!list.is_empty()).then(|| list.remove(0))),
        }
        // The file is emptied first, so that a torn write leaves zeros, which are no JSON.
        let file = &node.files[version % 2];
        let sync = || if BUG == NEVER_SYNCS { Ok(()) } else { file.sync() };
        file.set_len(0).and_then(|()| sync())?;
        file.write_all_at(&serde_json::to_vec(&(version + 1, lists))?, 0).and_then(|()| sync())?;
        Ok(reply)
    }
}

const CRASHES: &str = "workload: { duration: 2s, keys: 2 }\n\
    faults: [{ every: 300ms..500ms, crash: { node: n1, power: lost, down: 10ms } }, { at: 1s, for: 50ms, pause: { node: n1 } }]";

fn verdict<const BUG: u8, const MODEL: usize>() -> (Verdict, String) {
    verdict_of::<BUG, MODEL>(CRASHES)
}

fn verdict_of<const BUG: u8, const MODEL: usize>(text: &str) -> (Verdict, String) {
    let scenario = Simulation::<Lists<BUG>, As<MODEL>>::parse(text).expect("it is valid");
    let run = Simulation::<Lists<BUG>, As<MODEL>>::run(&scenario);
    (run.verdict(), run.facts().anomalies.first().map(|anomaly| anomaly.kind.clone()).unwrap_or_default())
}

#[test]
fn every_model_holds_with_syncs_and_fails_without() {
    let correct = [
        verdict::<CORRECT, 0>,
        verdict::<CORRECT, 1>,
        verdict::<CORRECT, 2>,
        verdict::<CORRECT, 3>,
        verdict::<CORRECT, 4>,
    ];
    assert_eq!(correct.map(|run| run().0), [Verdict::Holds; 5]);
    let careless = [verdict::<1, 0>, verdict::<1, 1>, verdict::<1, 2>, verdict::<1, 3>, verdict::<NEVER_SYNCS, 4>];
    assert_eq!(careless.map(|run| run().1), ["not linearizable"; 5]);
}

#[test]
fn a_panic_a_failed_start_and_a_hang_each_fail_the_run() {
    let runs =
        [verdict::<PANICS_AT_A_RESTART, 0>, verdict::<REFUSES_TO_RESTART, 0>, verdict::<HANGS_AFTER_A_RESTART, 0>];
    assert_eq!(runs.map(|run| run()), ["panic", "start", "no recovery"].map(|kind| (Verdict::Fails, kind.to_string())));
}

#[test]
fn a_change_must_succeed_before_the_quiet_period_and_last_through_it() {
    let quiet = CRASHES.replace("keys: 2", "keys: 2, quiet: 10s");
    assert_eq!(verdict_of::<CORRECT, 0>(&quiet).0, Verdict::Holds);
    assert_eq!(verdict_of::<IS_READ_ONLY_AFTER_A_RESTART, 0>(CRASHES).1, "no recovery");
    assert_eq!(verdict_of::<FORGETS_AFTER_FIVE_SECONDS, 0>(&quiet).1, "not linearizable");
    assert_eq!(verdict::<FORGETS_AFTER_FIVE_SECONDS, 0>().0, Verdict::Holds);
}

#[test]
fn generated_scenarios_accuse_no_correct_system() {
    Simulation::<Lists<CORRECT>, As<1>>::assert_holds(1..=20);
}

#[test]
fn a_failure_is_shrunk_to_one_fault_and_its_saved_scenario_replays() {
    let campaign = Careless::fuzz(&Limits::seeds(1..=10));
    assert_eq!(Vec::from_iter(campaign.causes.iter().map(|cause| &cause.signature)), ["not linearizable"]);
    assert_eq!(campaign.causes[0].others.len() as u64, (campaign.causes[0].runs - 1).min(2));
    let (run, folder) =
        (Careless::shrink(&campaign.causes[0].scenario, Duration::from_secs(60)), tempfile::tempdir().unwrap());
    run.save(folder.path()).unwrap();
    let read = |name| std::fs::read_to_string(folder.path().join(name)).unwrap();
    assert_eq!(read("scenario.yaml").matches("crash:").count(), 1, "{}", read("scenario.yaml"));
    assert_eq!(Careless::run(&Careless::parse(&read("scenario.yaml")).unwrap()).facts().trace, run.facts().trace);
    assert!(read("report.html").contains("cannot be linearized") && !read("report.html").contains("storm run"));
}

#[test]
fn a_system_with_state_outside_the_run_is_reported_and_one_that_does_nothing_is_vacuous() {
    let campaign = Simulation::<Lists<IS_RANDOM>, As<0>>::fuzz(&Limits::seeds(1..=1));
    assert!(campaign.causes.iter().any(|cause| cause.signature == "not deterministic"), "{campaign:?}");
    type Correct = Simulation<Lists<CORRECT>, As<0>>;
    assert_eq!(Correct::run(&Correct::parse("workload: { duration: 1us }").unwrap()).verdict(), Verdict::Vacuous);
}

#[test]
fn neither_an_old_disk_error_nor_the_other_nodes_excuse_a_node_that_does_not_start() {
    let faults = "workload: { duration: 4s }\nfaults: [{ at: 100ms, for: 200ms, read_only_disk: { node: n1 } }, \
        { at: 1s, crash: { node: n1, down: 1ms } }, { at: 3s, crash: { node: n1, down: 1ms } }]";
    assert_eq!(verdict_of::<REFUSES_THE_THIRD_START, 0>(faults).1, "start");
    assert_eq!(verdict_of::<N2_NEVER_STARTS, 0>("cluster: { nodes: 2 }\nworkload: { duration: 1s }").1, "start");
}

#[test]
fn a_fault_is_aimed_at_a_probe_and_the_saved_scenario_has_it() {
    type Fragile = Simulation<Lists<CANNOT_RESUME_A_CLEANUP>, As<0>>;
    let campaign = Fragile::fuzz(&Limits::seeds(1..=60));
    let cause = campaign.causes.first().expect("a crash is aimed at the cleanup");
    assert!(cause.scenario.to_yaml().contains("a cleanup has begun"), "{}", cause.scenario.to_yaml());
    assert!(Fragile::run(&cause.scenario).facts().anomalies[0].sentence.contains("no cleanup is half done"));
}

#[test]
fn a_probe_starts_a_fault_when_no_other_is_pending() {
    let fault = "{ when: { probe: a cleanup has begun, node: n1 }, crash: { node: n1, down: 10ms } }";
    let text = format!("workload: {{ duration: 2s }}\nfaults: [{fault}]");
    assert_eq!(verdict_of::<CANNOT_RESUME_A_CLEANUP, 0>(&text).0, Verdict::Fails);
}

#[test]
fn some_seeds_reduce_a_limit() {
    let campaign = Simulation::<Lists<OVERRUNS_ITS_LIMIT>, As<0>>::fuzz(&Limits::seeds(1..=30));
    assert_eq!(campaign.causes.len(), 1, "{campaign:?}");
}

#[test]
fn a_system_that_is_slower_than_the_timeout_proves_nothing() {
    assert_eq!(verdict_of::<IS_SLOW, 0>("workload: { duration: 1s }").0, Verdict::Vacuous);
}

#[test]
fn the_largest_number_is_a_failure_of_the_system_and_not_of_the_harness() {
    assert_eq!([verdict::<READS_GARBAGE, 0>().1, verdict::<READS_GARBAGE, 2>().1], ["not linearizable", "wrong reply"]);
}

#[test]
fn a_pause_or_slowdown_of_the_only_node_hits_its_clients() {
    type Correct = Simulation<Lists<CORRECT>, As<0>>;
    let faults =
        "faults: [{ at: 1s, for: 1s, pause: { node: n1 } }, { at: 3s, for: 1s, slow_node: { node: n1, by: 5 } }]";
    let run = Correct::run(&Correct::parse(&format!("workload: {{ duration: 5s }}\n{faults}")).unwrap());
    assert_eq!(Vec::from_iter(run.facts().faults.iter().map(|fault| fault.met > 0)), [true, true]);
}

type Careless = Simulation<Lists<NEVER_SYNCS>, As<0>>;

/// What a campaign found, without timings.
fn findings(results: &CampaignResults) -> String {
    let causes: Vec<_> = results
        .causes
        .iter()
        .map(|cause| (&cause.signature, cause.runs, cause.scenario.seed, &cause.sentence))
        .collect();
    format!("{} {} {:?} {causes:?}", results.runs, results.vacuous, results.hits)
}

#[test]
fn an_interrupted_campaign_resumes_with_the_same_results_and_writes_junit() {
    let folder = tempfile::tempdir().unwrap();
    let limits = Limits::seeds(1..=10);
    let whole = Careless::fuzz_in(folder.path(), &limits).unwrap();
    let lines = std::fs::read_to_string(folder.path().join("results.jsonl")).unwrap();
    let seven_lines: usize = lines.split_inclusive('\n').take(7).map(str::len).sum();
    std::fs::write(folder.path().join("results.jsonl"), &lines[..seven_lines + 20]).unwrap();
    let resumed = Careless::fuzz_in(folder.path(), &limits).unwrap();
    assert_eq!((whole.resumed, resumed.resumed), (0, 7));
    assert_eq!(findings(&resumed), findings(&whole));

    let junit = std::fs::read_to_string(folder.path().join("junit.xml")).unwrap();
    let junit = roxmltree::Document::parse(&junit).unwrap();
    let tagged = |name| junit.descendants().filter(move |node| node.has_tag_name(name));
    assert_eq!((tagged("testcase").count(), tagged("failure").count() as u64), (10, whole.causes[0].runs));
    let replay = format!("run --seed {}", whole.causes[0].scenario.seed);
    assert!(tagged("failure").next().unwrap().text().unwrap().ends_with(&replay));

    let error = Careless::fuzz_in(folder.path(), &Limits::seeds(1..=11)).unwrap_err();
    assert!(error.is_usage() && error.to_string().contains("seeds 1..10 in the directory"), "{error}");
}

#[test]
fn shards_add_up_to_the_whole_campaign() {
    let shard = |text: &str| {
        let mut limits = Limits::seeds(1..=10);
        limits.shard = text.parse().unwrap();
        let results = Careless::fuzz(&limits);
        (results.runs, results.causes.iter().map(|cause| cause.runs).sum::<u64>())
    };
    let [whole, first, second] = ["1/1", "1/2", "2/2"].map(shard);
    assert_eq!((first.0, second.0, first.1 + second.1), (5, 5, whole.1));
    assert!(whole.1 > 0);
}

#[test]
fn blocking_files_feel_disk_errors_lying_syncs_and_bit_rot() {
    type Correct = Simulation<Lists<CORRECT>, As<0>>;
    let run = |fault: &str| {
        let crash = "{ at: 1900ms, crash: { node: n1, power: lost, down: 1ms } }";
        let run = Correct::run(
            &Correct::parse(&format!("workload: {{ duration: 2s }}\nfaults: [{fault}, {crash}]")).unwrap(),
        );
        assert!(run.facts().faults[0].met > 0, "{fault}");
        run
    };
    for operation in ["append", "sync"] {
        let run =
            run(&format!("{{ at: 1s, for: 200ms, disk_error: {{ node: n1, operation: {operation}, count: 1 }} }}"));
        assert_eq!(run.facts().phases[0].unknown.min(1), 1, "{operation}");
    }
    run("{ at: 1s, bit_rot: { node: n1 } }");
    let lied = run("{ at: 1s, lying_sync: { node: n1 } }");
    assert!(lied.facts().counters.iter().any(|counter| counter.name.starts_with("sectors") && counter.value > 0));
}

/// Each node keeps the highest value that it has heard of, and tells the others once, or again and again.
#[derive(Default)]
struct Gossip;

impl System for Gossip {
    type Node = (Host, Arc<AtomicU64>);
    const FAULTS: &[&str] = &["isolate", "rolling_restart"];
    const SETTINGS: &[Setting] = &[Setting::new("repeats", &["true", "false"])];
    const ACTIONS: &[&str] = &["assert_empty", "refuse"];
    const SOMETIMES: &[&str] = &["a node stops", "a node stops with the largest value"];

    async fn start(&self, host: Host) -> Result<Self::Node, Error> {
        let highest = Arc::<AtomicU64>::default();
        let node = (host.clone(), highest.clone());
        host.clone().spawn(async move {
            loop {
                match host.timeout(Duration::from_millis(300), host.recv()).await {
                    Some((_, frame)) => {
                        _ = highest.fetch_max(serde_json::from_slice(&frame).unwrap_or(0), Ordering::Relaxed)
                    }
                    None if setting("repeats") => tell(&host, highest.load(Ordering::Relaxed)),
                    None => {}
                }
            }
        });
        Ok(node)
    }

    async fn act(&self, (_, highest): &Self::Node, action: &str) -> Result<(), Error> {
        if action == "refuse" {
            return Err("never".into());
        }
        always("the node is empty", highest.load(Ordering::Relaxed) == 0);
        Ok(())
    }

    async fn stop(&self, (_, highest): &Self::Node) {
        probe("a node stops");
        sometimes("a node stops with the largest value", highest.load(Ordering::Relaxed) == u64::MAX);
    }
}

fn tell(host: &Host, value: u64) {
    host.nodes().iter().for_each(|node| host.send(*node, value.to_string()));
}

impl Workload<Self> for Gossip {
    const MODEL: Model = Model::Register;
    const LINEARIZABLE: bool = false;

    async fn invoke(&self, (host, highest): &(Host, Arc<AtomicU64>), operation: Operation) -> Result<Reply, Error> {
        let Request::Write(value) = operation.request else {
            return Ok(Reply::Value(Some(highest.load(Ordering::Relaxed))));
        };
        tell(host, value);
        Ok(Reply::Done)
    }

    async fn state(&self, (_, highest): &(Host, Arc<AtomicU64>)) -> Result<Value, Error> {
        Ok(highest.load(Ordering::Relaxed).into())
    }
}

fn gossip(text: &str) -> stormglass_harness::Run {
    Simulation::<Gossip>::run(&Simulation::<Gossip>::parse(text).expect("it is valid"))
}

#[test]
fn nodes_converge_only_with_the_setting_that_repeats_messages() {
    let isolated = "workload: { duration: 1s }\nfaults: [{ at: 500ms, isolate: { node: n3 } }]";
    assert_eq!(gossip(isolated).verdict(), Verdict::Holds);
    let run = gossip(&format!("{isolated}\nsettings: {{ repeats: false }}"));
    assert!(run.facts().anomalies[0].kind == "no convergence" && run.facts().anomalies[0].sentence.contains("n1 has"));
}

#[test]
fn an_action_runs_at_its_time_and_no_client_sends_while_idle() {
    let action = "actions: [{ at: 4s, node: n2, do: assert_empty }]";
    assert_eq!(gossip(&format!("workload: {{ duration: 6s, idle: 0s..5s }}\n{action}")).verdict(), Verdict::Holds);
    let run = gossip(&format!("workload: {{ duration: 6s }}\n{action}"));
    assert_eq!(run.facts().anomalies[0].at_micros, 4_000_000);
}

#[test]
fn a_campaign_shuts_nodes_down_and_names_the_condition_that_never_held() {
    let results = Simulation::<Gossip>::fuzz(&Limits::seeds(1..=30));
    assert_eq!(results.never_hit, ["a node stops with the largest value"]);
    let actions: Vec<_> = results.uncovered.iter().filter(|phrase| phrase.contains("action")).collect();
    assert_eq!(actions, ["the action `refuse`, which never succeeded"]);
}

#[test]
fn a_campaign_names_the_request_that_never_succeeded() {
    let results = Simulation::<Lists<REFUSES_EVERY_CAS>, As<1>>::fuzz(&Limits::seeds(1..=5));
    let requests: Vec<_> = results.uncovered.iter().filter(|phrase| phrase.contains("request")).collect();
    assert_eq!(requests, ["the request `cas`, which never succeeded"]);
}

#[test]
fn a_verdict_names_pauses_unless_the_system_or_the_scenario_has_them() {
    #[derive(Default)]
    struct NeverPaused;

    impl System for NeverPaused {
        type Node = ();
        const FAULTS: &[&str] = &["crash"];

        async fn start(&self, _: Host) -> Result<(), Error> {
            Ok(())
        }
    }

    impl Workload<Self> for NeverPaused {
        const MODEL: Model = Model::Register;
        const LINEARIZABLE: bool = false;

        async fn invoke(&self, _: &(), operation: Operation) -> Result<Reply, Error> {
            Ok(if operation.request == Request::Read { Reply::Value(None) } else { Reply::Done })
        }
    }

    let names_pauses = |run: stormglass_harness::Run| run.uncovered().iter().any(|phrase| phrase.contains("pauses"));
    let run = |text: &str| Simulation::<NeverPaused>::run(&Simulation::<NeverPaused>::parse(text).unwrap());
    let calm = "workload: { duration: 1s }";
    assert!(names_pauses(run(calm)));
    assert!(!names_pauses(run(&format!("{calm}\nfaults: [{{ at: 1ms, for: 1ms, pause: {{ node: n1 }} }}]"))));
    type Paused = Simulation<Lists<CORRECT>, As<0>>;
    assert!(!names_pauses(Paused::run(&Paused::parse(calm).unwrap())));
}

/// Connects to a port on which nothing listens.
#[derive(Default)]
struct Remote;

impl Workload<Gossip> for Remote {
    const MODEL: Model = Model::Register;
    const REMOTE: bool = true;

    async fn request(&self, node: NodeId, _: Operation) -> Result<Reply, Error> {
        let world = stormglass_harness::runtime::NodeWorld::current().ok_or("no process")?;
        world.connect(node, 80).await?;
        Ok(Reply::Done)
    }
}

#[test]
fn remote_clients_are_hosts_that_faults_can_name() {
    type Far = Simulation<Gossip, Remote>;
    let text = "workload: { duration: 1s, keys: 1 }\nfaults: [{ at: 1us, partition: [[c0], [n1, n2, n3]] }]";
    assert!(Simulation::<Gossip>::parse(text).is_err());
    assert!(Far::run(&Far::parse(text).unwrap()).facts().faults[0].met > 0);
}
