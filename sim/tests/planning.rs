//! The reports on a workload file, through `storm`: their output and exit codes,
//! and that real nodes take what they recommend.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::Value;
use sim::scenario::Scenario;

use crate::program::{build_stormglass, exits, refused, root, storm, write};

/// Small, so that each report takes a second or two.
const SMALL: &str = "cluster: { memtable_bytes: 1MiB, memory_bytes: 4MiB, compaction: 'leveled,base_bytes=4MiB,table_bytes=2MiB' }\n\
                     workload: { keyspace: orders, keys: 100k, value_bytes: 1kB, rate: 40 }\n";

fn report(name: &str, folder: &Path, text: &str, options: &[&str], code: i32) -> Value {
    let file = write(folder, "w.yaml", text);
    let out = folder.to_str().unwrap();
    storm(&[&["report", name, &file, "--out", out, "--jobs", "1", "--json"], options].concat(), code).json()
}

fn steps(report: &Value) -> Vec<&str> {
    report["apply"].as_array().unwrap().iter().map(|step| step.as_str().unwrap()).collect()
}

fn stormglass() -> PathBuf {
    build_stormglass();
    Path::new(env!("CARGO_BIN_EXE_storm")).with_file_name("stormglass")
}

/// Three members and a fourth node that waits to be added. They end with their input, when this is dropped.
struct Nodes {
    addresses: Vec<String>,
    processes: Vec<Child>,
}

impl Nodes {
    fn start(folder: &Path, settings: &str) -> Self {
        let program = stormglass();
        let listeners = [(); 4].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let addresses = listeners.map(|listener| listener.local_addr().unwrap().to_string()).to_vec();
        let members = format!("n1: '{}', n2: '{}', n3: '{}'", addresses[0], addresses[1], addresses[2]);
        let start = |(node, address)| {
            let text = format!(
                "node: n{node}\ndata: n{node}\nlisten: {address}\nnodes: {{ {members} }}\nend_with_input: true\n{settings}"
            );
            let config = write(folder, &format!("n{node}.yaml"), text);
            let mut command = Command::new(&program);
            command
                .args(["serve", "--config", &config])
                .stdin(Stdio::piped())
                .stdout(Stdio::null())
                .stderr(Stdio::null());
            command.spawn().unwrap()
        };
        let nodes = Self { processes: (1..).zip(&addresses).map(start).collect(), addresses };
        let deadline = Instant::now() + Duration::from_secs(60);
        while !nodes.shell("stormglass put a b --consistency all").output().unwrap().status.success() {
            assert!(Instant::now() < deadline, "the nodes do not start with {settings}");
            std::thread::sleep(Duration::from_millis(100));
        }
        nodes
    }

    /// Runs a command as a user would paste it.
    fn shell(&self, line: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", &format!("stormglass() {{ \"$PROGRAM\" \"$@\"; }}\n{line}")]);
        command.env("PROGRAM", stormglass()).env("STORMGLASS_NODE", &self.addresses[0]);
        command
    }

    fn run(&self, line: &str) -> Value {
        exits(&mut self.shell(&format!("{line} --json")), 0).json()
    }
}

impl Drop for Nodes {
    fn drop(&mut self) {
        for process in &mut self.processes {
            process.kill().unwrap();
            process.wait().unwrap();
        }
    }
}

#[test]
#[ignore = "slow"]
fn real_nodes_take_every_kind_of_recommendation_and_describe_their_workload() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let compaction = report("amplification", folder, &format!("{SMALL}machines: {{ disk: 450kB/s }}"), &[], 0);
    assert!(compaction["recommendation"].as_str().unwrap().starts_with("Use "), "{compaction}");
    let nodes = Nodes::start(folder, steps(&compaction)[0]);

    let loose = format!(
        "{SMALL}targets: {{ staleness: {{ after: 20ms, share: 5% }}, tolerates: {{ nodes: 2 }}, loss: recent }}"
    );
    let replication = report("cap", folder, &loose, &["--runs", "1"], 0);
    for step in steps(&replication) {
        exits(&mut nodes.shell(step), 0);
    }

    let mut bench =
        nodes.shell("stormglass bench --keyspace orders --time 4s --rate 100 --keys 50 --reads 50 --value-bytes 1kB");
    let mut bench = bench.stdout(Stdio::null()).spawn().unwrap();
    let measured =
        storm(&["workload", "--node", &nodes.addresses[0], "--keyspace", "orders", "--time", "2s", "--json"], 0).json();
    assert!(bench.wait().unwrap().success());
    let workload = &measured["workload"];
    assert_eq!(workload["consistency"], serde_json::json!({ "read": "one", "write": "one" }));
    assert!((300..700).contains(&workload["mix"]["read"].as_u64().unwrap()), "{measured}");
    assert!((700..1_300).contains(&workload["value_bytes"].as_u64().unwrap()), "{measured}");
    report("amplification", folder, measured["file"].as_str().unwrap(), &["--time", "1ms"], 4);

    let single =
        "cluster: { nodes: 1 }\nmachines: { link: 50kB/s }\nworkload: { keys: 20, value_bytes: 1kB, rate: RATE }";
    let enough = report("capacity", folder, &single.replace("RATE", "20"), &["--healthy"], 0);
    assert_eq!(enough["curves"].as_array().unwrap().len(), 1);
    exits(&mut nodes.shell(steps(&enough)[0]), 0);
    assert!(nodes.run(&steps(&enough)[1].replace("30s", "500ms"))["ok"].as_u64().unwrap() > 0);
    let rate = (3.5 * enough["sustainable"].as_f64().unwrap()).round().to_string();
    let grow = report("capacity", folder, &single.replace("RATE", &rate), &["--healthy"], 1);
    // The real cluster has n2 and n3 already.
    for line in steps(&grow)[0].lines().skip(2) {
        exits(&mut nodes.shell(&line.replace("HOST:PORT", &nodes.addresses[3])), 0);
    }
    assert!(nodes.run("stormglass cluster status")["members"]["n4"].is_object());
}

#[test]
fn capacity_falls_with_a_fault_and_the_page_opens_with_the_recommendation() {
    let folder = tempfile::tempdir().unwrap();
    let text = "name: <b>shop</b>\nmachines: { link: 50kB/s }\nworkload: { keys: 20, value_bytes: 1kB, rate: 10, mix: { read: 1 } }";
    let file = write(&folder, "w.yaml", text);
    let printed = storm(&["report", "capacity", &file, "--out", folder.path().to_str().unwrap()], 0).stdout;
    assert!(
        printed.starts_with("Keep 3 nodes") && printed.lines().rev().skip(1).all(|line| line.chars().count() <= 80),
        "{printed}"
    );
    let report: Value =
        serde_json::from_str(&fs::read_to_string(folder.path().join("capacity.json")).unwrap()).unwrap();
    let [healthy, down, rebuild] = [0, 1, 2].map(|curve| report["curves"][curve]["capacity"].as_f64().unwrap());
    assert_eq!(report["curves"][0]["bottleneck"], "link");
    assert!((0.5..0.85).contains(&(down / healthy)) && rebuild < down, "{report}");
    let page = fs::read_to_string(folder.path().join("capacity.html")).unwrap();
    assert!(
        page.find("Keep 3 nodes") < page.find("<h2>")
            && page.contains("&lt;b&gt;shop")
            && page.contains("the error of the healthy capacity was between")
    );
}

#[test]
fn a_time_limit_leaves_a_report_undecided() {
    let folder = tempfile::tempdir().unwrap();
    for name in ["cap", "amplification", "capacity"] {
        let report = report(name, folder.path(), &format!("{SMALL}machines: {{ cores: 1 }}"), &["--time", "1us"], 4);
        assert!(report["recommendation"].as_str().unwrap().ends_with("raise --time."), "{report}");
    }
}

#[test]
fn a_source_is_found_beside_the_file_and_equals_its_printed_workload() {
    let folder = tempfile::tempdir().unwrap();
    let source =
        write(&folder, "workloada", "recordcount=20000\nreadproportion=0.5\nupdateproportion=0.5\ntarget=900\n");
    let cluster = SMALL.lines().next().unwrap();
    let printed = storm(&["workload", &source], 0).stdout;
    let [from, pasted] = ["workload: { from: workloada }", &printed]
        .map(|workload| report("amplification", folder.path(), &format!("{cluster}\n{workload}"), &[], 0));
    assert_eq!((&from["choices"], &from["node"]["writes_per_second"]), (&pasted["choices"], &450.0.into()));
}

#[test]
fn the_examples_are_valid() {
    let folder = tempfile::tempdir().unwrap();
    for name in ["orders.yaml", "sessions.yaml"] {
        report(
            "cap",
            folder.path(),
            &fs::read_to_string(root().join("sim/workloads").join(name)).unwrap(),
            &["--time", "1us"],
            4,
        );
    }
}

#[test]
fn options_that_would_have_no_effect_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let file = write(&folder, "w.yaml", SMALL);
    refused(&["report", "cap", &file, "--cells", "n3"], "cannot be used with");
    refused(&["report", "cap", "--time", "1s"], "<FILE>");
    refused(&["report", "amplification", &file, "--seed", "2"], "cannot be used with");
    refused(
        &["report", "capacity", &file, "--out", folder.path().to_str().unwrap()],
        "needs the limits of the machines",
    );
    refused(&["workload", &file], "looks like YAML");
    refused(&["workload", "t.csv", "--time", "1s"], "cannot be used with");
}

#[test]
fn a_cluster_that_cannot_be_read_is_named_in_words() {
    stormglass();
    let closed = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let printed = storm(&["workload", "--node", &closed], 3).stderr;
    assert!(printed.starts_with("storm: cannot connect to a node"), "{printed}");
}

#[test]
fn scenarios_take_the_spellings_of_the_other_readers() {
    let parse = |workload: &str, link: &str| {
        let text = format!(
            "name: a\nabout: b\nmachines: {{ link: {link} }}\nworkload: {{ {workload} }}\nexpect: {{ converged: true }}"
        );
        Scenario::parse("x.yaml", &text).unwrap()
    };
    for (kind, target) in [("linearizable", "registers"), ("siblings", "carts")] {
        assert_eq!(
            parse(&format!("rate: 10k, keys: {{ count: 10k, distribution: zipf }}, target: {kind}"), "1MB"),
            parse(
                &format!("rate: 10000/s, keys: {{ count: 10000, distribution: {{ zipf: 0.99 }} }}, target: {target}"),
                "1000000B/s"
            )
        );
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_calibration_is_part_of_a_workload_file() {
    if !crate::quick_or_thorough(false, true) {
        return refused(&["calibrate", "--time", "1ms"], "at least 1s");
    }
    build_stormglass();
    let folder = tempfile::tempdir().unwrap();
    let calibration = storm(&["calibrate", "--time", "2s", "--json"], 0).json();
    assert!(calibration["fitted_micros"].as_array().unwrap().iter().all(|micros| micros.as_f64().unwrap() > 0.0));
    report(
        "capacity",
        folder.path(),
        &format!("{SMALL}machines: {{ link: 1MB/s }}{}", calibration["file"].as_str().unwrap()),
        &["--time", "1us"],
        4,
    );
}
