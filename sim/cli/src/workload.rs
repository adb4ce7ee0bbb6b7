//! `storm workload`: prints a workload file from YCSB properties, a CSV trace or a running cluster.
//! It reads a cluster through `stormglass`, and changes nothing there.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};

use clap::Args;
use serde_json::{Value, json};
use stormglass_planning::source::statistics::{Reading, Sample, Statistics};
use stormglass_planning::source::{Profile, Progress};

use crate::{Failed, print_as, progress};

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm workload trace.csv > orders.yaml\n  \
    storm workload ycsb/workloads/workloada\n  \
    storm workload --node 127.0.0.1:7101 --keyspace orders --time 1m\n\n\
    A trace has a header, and the columns operation and key; time and value_bytes are optional. Add `machines` and `targets` to \
    the output, and pass it to `storm report cap`, `amplification` or `capacity`.\n\n\
    Exit codes: 0 success; 2 invalid input; 3 the cluster could not be read.")]
pub(crate) struct Workload {
    /// YCSB properties, or a CSV trace.
    #[arg(value_name = "FILE", required_unless_present = "node", conflicts_with_all = ["node", "keyspace", "time", "certs", "token_file", "stormglass"])]
    source: Option<PathBuf>,
    /// Measure the running cluster of this node. This also reads up to 1,000 rows, for their sizes.
    #[arg(long, value_name = "HOST:PORT")]
    node: Option<String>,
    /// The keyspace to measure [default: the default keyspace].
    #[arg(long, value_name = "NAME")]
    keyspace: Option<String>,
    /// How long to measure, at most 24h.
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = parse_time)]
    time: Duration,
    /// Use TLS, with the certificates in this directory.
    #[arg(long, value_name = "DIR")]
    certs: Option<PathBuf>,
    /// Authenticate with the token in this file.
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// The executable that reads the cluster [default: `stormglass` next to this program].
    #[arg(long, value_name = "FILE")]
    stormglass: Option<PathBuf>,
}

pub(crate) fn workload(arguments: &Workload, is_json: bool) -> Result<ExitCode, Failed> {
    let text = match &arguments.source {
        Some(source) => reading(is_json, |progress| Profile::load(source, progress))?.to_yaml(),
        None => {
            let statistics = measure(arguments, is_json)?;
            statistics.to_yaml(arguments.keyspace.as_deref().unwrap_or_default()).map_err(Failed::usage)?
        }
    };
    let mut figures: Value = serde_yaml::from_str(&text).map_err(Failed::environment)?;
    figures["file"] = json!(text);
    print_as(is_json, figures, text.trim_end());
    Ok(ExitCode::SUCCESS)
}

/// Shows how much of a trace `read` has read.
pub(crate) fn reading<T>(is_json: bool, read: impl FnOnce(Progress<'_>) -> Result<T, String>) -> Result<T, Failed> {
    let bar = progress::bar(is_json, None, "{decimal_bytes} read");
    let result = read(&|bytes| bar.set_position(bytes));
    bar.finish_and_clear();
    result.map_err(Failed::usage)
}

pub(crate) fn parse_time(text: &str) -> Result<Duration, String> {
    let time = cluster::config::parse_duration(text)?;
    if time > Duration::from_secs(86_400) { Err("expected at most 24h".to_string()) } else { Ok(time) }
}

fn measure(arguments: &Workload, is_json: bool) -> Result<Statistics, Failed> {
    let program = arguments.stormglass.clone().map_or_else(crate::syscalls::beside, Ok)?;
    let command = |words: &[&str]| {
        let mut command = Command::new(&program);
        command.args(words).args(arguments.node.iter().map(|node| format!("--node={node}")));
        for (option, path) in [("--certs", &arguments.certs), ("--token-file", &arguments.token_file)] {
            if let Some(path) = path {
                command.arg(option).arg(path);
            }
        }
        command
    };
    let ask = |words: &[&str]| json_output(command(words));
    let table = |name: &str| Ok::<_, Failed>(ask(&["system", name, "--all"])?.as_array().cloned().unwrap_or_default());
    let read =
        || Ok::<_, Failed>((Instant::now(), Reading { operations: table("operations")?, engine: table("engine")? }));
    let status = ask(&["cluster", "status"])?;
    let keyspaces = table("keyspaces")?;
    if let Some(name) =
        arguments.keyspace.as_deref().filter(|name| keyspaces.iter().all(|row| row["keyspace"] != *name))
    {
        return Err(Failed::usage(format!(
            "the cluster has no keyspace `{name}`; `stormglass keyspace list` names them"
        )));
    }
    let (began, before) = read()?;
    let spinner = progress::spinner(is_json, "{spinner} measuring, {elapsed}");
    std::thread::sleep(arguments.time);
    spinner.finish_and_clear();
    let (ended, after) = read()?;
    let sample = Sample::take(|limit| {
        let mut scan = command(&["scan", "--timeout=10s", &format!("--limit={limit}")]);
        scan.args(arguments.keyspace.iter().map(|name| format!("--keyspace={name}")));
        json_lines(scan)
    });
    Ok(Statistics {
        sample,
        before,
        after,
        seconds: (ended - began).as_secs_f64(),
        levels: table("levels")?,
        keyspaces,
        status,
    })
}

/// Runs a `stormglass` command that prints one JSON value.
pub(crate) fn json_output(command: Command) -> Result<Value, Failed> {
    json_lines(command)
        .map_err(Failed::environment)?
        .pop()
        .ok_or_else(|| Failed::environment("stormglass printed nothing"))
}

fn json_lines(mut command: Command) -> Result<Vec<Value>, String> {
    let program = Path::new(command.get_program()).display().to_string();
    let failed = |why: &dyn std::fmt::Display| format!("{program}: {why}");
    let output = command.arg("--json").output().map_err(|error| failed(&error))?;
    if output.status.success() {
        let values = serde_json::Deserializer::from_slice(&output.stdout).into_iter();
        return values.collect::<Result<_, _>>().map_err(|error| failed(&error));
    }
    let printed = if output.stderr.is_empty() { output.stdout } else { output.stderr };
    if let Some(why) = serde_json::from_slice::<Value>(&printed).ok().as_ref().and_then(|error| error["error"].as_str())
    {
        return Err(why.to_string());
    }
    Err(failed(&String::from_utf8_lossy(&printed).trim().chars().take(400).collect::<String>()))
}
