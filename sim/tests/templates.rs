//! Executes the commands of the templates in `scenarios/campaigns`, as their schedulers would.
//!
//! The real `storm` runs two shards with small limits. At full size, a stand-in records its arguments.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

const STORM: &str = env!("CARGO_BIN_EXE_storm");
const CAMPAIGNS: [&str; 4] = ["library", "swarm", "transactions", "tables"];

fn templates() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../scenarios/campaigns")
}

fn template(name: &str) -> String {
    fs::read_to_string(templates().join(name)).unwrap()
}

fn yaml(name: &str) -> Value {
    serde_yaml::from_str(&template(name)).unwrap()
}

fn github_steps(job: &str) -> Vec<Value> {
    let workflow = yaml("github-actions.yml");
    workflow["jobs"][job]["steps"].as_array().unwrap().iter().filter(|step| step["run"].is_string()).cloned().collect()
}

fn kubernetes_job() -> Value {
    yaml("kubernetes-job.yml")["spec"]["jobTemplate"]["spec"].take()
}

#[track_caller]
fn stdout(command: &mut Command, exit_code: i32) -> String {
    crate::program::exits(command, exit_code).stdout
}

/// A working directory with the templates, a library of one short scenario, and `bin/storm`.
struct Checkout {
    directory: TempDir,
}

impl Checkout {
    /// `storm` is the body of the shell script `bin/storm`.
    fn new(storm: &str) -> Self {
        let checkout = Self { directory: tempfile::tempdir().unwrap() };
        // A file that this process has open for writing while another test forks could not be executed.
        let setup = r#"mkdir bin scenarios && printf '#!/bin/sh\n%s\n' "$BODY" >bin/storm && chmod +x bin/storm"#;
        stdout(checkout.shell(setup).env("BODY", storm), 0);
        symlink(templates(), checkout.path("scenarios/campaigns")).unwrap();
        let scenario =
            "name: short\nabout: No faults.\nworkload: { duration: 2s, rate: 200/s }\nexpect: { stale_reads: 0 }\n";
        fs::write(checkout.path("scenarios/short.yaml"), scenario).unwrap();
        checkout
    }

    fn with_real_storm() -> Self {
        Self::new(&format!("exec '{STORM}' \"$@\""))
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    fn shell(&self, script: &str) -> Command {
        let mut command = Command::new("bash");
        command.args(["-ec", script]).current_dir(self.directory.path());
        command.env("PATH", format!("{}:{}", self.path("bin").display(), std::env::var("PATH").unwrap()));
        command
    }

    /// The command of the README that starts so.
    fn documented(&self, start: &str) -> Command {
        self.shell(template("README.md").lines().find(|line| line.starts_with(start)).unwrap())
    }
}

#[derive(Debug, Clone, Copy)]
enum Scheduler {
    GitHub,
    Kubernetes,
    Slurm,
}

impl Scheduler {
    const ALL: [Self; 3] = [Self::GitHub, Self::Kubernetes, Self::Slurm];

    /// The indexes of the tasks that the template starts.
    fn tasks(self) -> Vec<u64> {
        match self {
            Self::GitHub => {
                let strategy = &yaml("github-actions.yml")["jobs"]["storm"]["strategy"];
                assert_eq!(strategy["fail-fast"], false);
                serde_json::from_value(strategy["matrix"]["shard"].clone()).unwrap()
            }
            Self::Kubernetes => {
                let job = kubernetes_job();
                assert_eq!(job["completionMode"], "Indexed");
                (0..job["completions"].as_u64().unwrap()).collect()
            }
            Self::Slurm => {
                let script = template("slurm.sbatch");
                let last = script.lines().find_map(|line| line.strip_prefix("#SBATCH --array=1-")).unwrap();
                (1..=last.parse().unwrap()).collect()
            }
        }
    }

    /// The template's command for one task, with the variables that the scheduler sets.
    fn command(self, checkout: &Checkout, job_id: &str, task: u64, task_count: usize) -> Command {
        match self {
            Self::GitHub => {
                let [step] = &github_steps("storm")[..] else { panic!("a shard has one command") };
                let mut command = checkout.shell(step["run"].as_str().unwrap());
                for (name, value) in step["env"].as_object().unwrap() {
                    let value = value.as_str().unwrap().replace("${{ inputs.name || github.run_id }}", job_id);
                    let value = value.replace("${{ matrix.shard }}", &task.to_string());
                    command.env(name, value.replace("${{ strategy.job-total }}", &task_count.to_string()));
                }
                command
            }
            Self::Kubernetes => {
                let container = &kubernetes_job()["template"]["spec"]["containers"][0];
                let mut command = checkout.shell(container["args"][0].as_str().unwrap());
                for variable in container["env"].as_array().unwrap() {
                    command.env(variable["name"].as_str().unwrap(), variable["value"].as_str().unwrap_or(job_id));
                }
                command.env("JOB_COMPLETION_INDEX", task.to_string());
                command
            }
            Self::Slurm => {
                let mut command = checkout.shell(&template("slurm.sbatch"));
                command.env("SLURM_ARRAY_JOB_ID", job_id).env("SLURM_CPUS_PER_TASK", "2");
                command.env("SLURM_ARRAY_TASK_ID", task.to_string());
                command.env("SLURM_ARRAY_TASK_COUNT", task_count.to_string());
                command
            }
        }
    }
}

/// The distinct values of an option in recorded command lines.
fn values(calls: &str, option: &str) -> BTreeSet<String> {
    let value = |call: &str| call.split(' ').skip_while(|word| *word != option).nth(1).unwrap().to_string();
    calls.lines().filter(|call| call.starts_with("fuzz ")).map(value).collect()
}

#[test]
fn every_template_covers_all_shards_with_a_time_limit_and_fresh_seeds() {
    for scheduler in Scheduler::ALL {
        let checkout = Checkout::new(r#"echo "$@"; for last; do :; done; mkdir -p "$last""#);
        let tasks = scheduler.tasks();
        let run = |job_id, task| stdout(&mut scheduler.command(&checkout, job_id, task, tasks.len()), 0);
        let calls: String = tasks.iter().map(|task| run("100", *task)).collect();
        assert_eq!(values(&calls, "--shard"), (1..=16).map(|number| format!("{number}/16")).collect(), "{scheduler:?}");
        assert_eq!(values(&calls, "--out").len(), 16 * CAMPAIGNS.len(), "{calls}");
        assert_eq!(values(&calls, "--time"), BTreeSet::from(["15m".to_string()]));
        let seeds = values(&calls, "--seeds");
        assert_eq!(seeds, values(&run("100", tasks[0]), "--seeds"), "the shards of a job agree on its seeds");
        assert!(seeds.is_disjoint(&values(&run("101", tasks[0]), "--seeds")), "{scheduler:?} repeats its seeds");
    }
}

#[test]
fn a_failing_campaign_fails_its_shard_after_the_others_have_run() {
    for scheduler in Scheduler::ALL {
        let checkout = Checkout::new(r#"echo "$@"; case "$*" in */library) exit 4 ;; */swarm) exit 1 ;; esac"#);
        let calls = stdout(&mut scheduler.command(&checkout, "100", 1, 16), 1);
        assert_eq!(values(&calls, "--out").len(), CAMPAIGNS.len(), "{calls}");
    }
}

#[test]
#[ignore = "slow"]
fn the_github_shards_merge_into_one_report() {
    let checkout = Checkout::with_real_storm();
    // With one seed, the first shard has the generated scenarios, and each has a scenario of the library.
    fs::copy(checkout.path("scenarios/short.yaml"), checkout.path("scenarios/other.yaml")).unwrap();
    let run_shard = |task| stdout(Scheduler::GitHub.command(&checkout, "8", task, 2).env("CAMPAIGN_SEEDS", "1"), 0);
    let steps = github_steps("report");
    let script: Vec<&str> = steps.iter().map(|step| step["run"].as_str().unwrap()).collect();
    let mut report = checkout.shell(&script.join("\n"));
    report.env("GITHUB_STEP_SUMMARY", "summary.md");

    run_shard(1);
    let printed = stdout(&mut report, 1);
    assert!(printed.contains("1 of 2 shards, first missing 2"), "{printed}");
    run_shard(2);
    let printed = stdout(&mut report, 0);
    assert!(printed.starts_with("5 runs, 0 did not pass"), "{printed}");
    let summary = fs::read_to_string(checkout.path("summary.md")).unwrap();
    assert!(summary.contains("swarm") && summary.contains("short.yaml"), "{summary}");
}

#[test]
fn shards_on_a_shared_volume_stop_at_their_time_limit_and_the_last_one_reports() {
    for scheduler in [Scheduler::Kubernetes, Scheduler::Slurm] {
        let checkout = Checkout::with_real_storm();
        let page = checkout.path("out/100/campaign.html");
        for task in &scheduler.tasks()[..2] {
            assert!(!page.exists());
            stdout(scheduler.command(&checkout, "100", *task, 2).env("SHARDS", "2").env("CAMPAIGN_TIME", "0s"), 0);
        }
        assert!(page.exists(), "{scheduler:?}");
        let printed = stdout(&mut checkout.documented("storm report"), 1);
        assert!(printed.starts_with("0 runs") && !printed.contains("incomplete"), "{printed}");
    }
}

#[test]
fn the_documented_search_lists_only_failures() {
    let checkout = Checkout::with_real_storm();
    let short = fs::read_to_string(checkout.path("scenarios/short.yaml")).unwrap();
    let idle = format!("{short}generated: true\nfaults: [{{ at: 0s, for: 2s, drop: {{ share: 100% }} }}]\n");
    fs::write(checkout.path("scenarios/idle.yaml"), idle).unwrap();
    fs::write(checkout.path("scenarios/failing.yaml"), short.replace("stale_reads: 0", "availability: <= 0%")).unwrap();
    stdout(&mut checkout.shell("storm fuzz --seeds 1 --no-shrink --out out/shard-1/library"), 1);
    let results = fs::read_to_string(checkout.path("out/shard-1/library/results.jsonl")).unwrap();
    assert!(results.contains(r#""verdict":"vacuous""#) && results.contains(r#""verdict":"holds""#), "{results}");

    let found = stdout(&mut checkout.documented("grep "), 0);
    assert!(found.lines().count() == 1 && found.contains("failing.yaml"), "{found}");
    assert!(stdout(&mut checkout.documented("storm report"), 1).starts_with("3 runs, 1 did not pass"));
    assert!(stdout(&mut checkout.documented("find "), 0).contains("failures/availability"));
}
