//! `storm transactions check`: checks a transaction history from any system against an isolation level.
//! `storm transactions generate`: writes a reproducible history for benchmarking checkers.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Instant;

use clap::Args;
use clap::builder::PossibleValuesParser;
use serde_json::json;
use stormglass_check::history::transactions::specimen::TransactionSpecimen;
use stormglass_check::history::transactions::{
    ReadFault, TransactionModel, read_transactions, read_transactions_file, write_transactions,
};
use stormglass_runner::check::cycles::{
    CycleReport, Level, TransactionAnomaly, TransactionVerdict, Verification, verify_transactions,
};

use crate::{Failed, failed_at, print};

const MODELS: [&str; 2] = ["list-append", "rw-register"];

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  \
    storm transactions check history.edn --model list-append --isolation strict-serializable\n\n\
    A history has two events per transaction, in time order, as Jepsen writes them:\n  \
    {:type :invoke, :f :txn, :value [[:append 1 2] [:r 3 nil]], :process 0}\n  \
    {:type :ok, :f :txn, :value [[:append 1 2] [:r 3 [4 5]]], :process 0}\n\
    JSON is also accepted, with one event per line or in one array. An event without a preceding :invoke is a complete \
    transaction. The operations are append and r for lists, and w and r for registers. No value may be written to a key \
    twice.\n\n\
    Exit codes: 0 the history satisfies the level; 1 it violates the level, or no read could have revealed a violation; 2 \
    the history cannot be read; 4 undecided: no anomaly was found, but the search was incomplete.")]
pub(crate) struct Check {
    /// The history file; `-` is standard input.
    #[arg(value_name = "HISTORY")]
    pub(crate) history: PathBuf,
    /// The data type of the keys [default: inferred from the operations].
    #[arg(long, value_parser = PossibleValuesParser::new(MODELS))]
    pub(crate) model: Option<String>,
    /// The isolation level to check.
    #[arg(long, default_value = "serializable", value_parser = PossibleValuesParser::new(Level::ALL.map(Level::name)))]
    pub(crate) isolation: String,
    /// Step limit of the search for a version order; beyond it the verdict is UNDECIDED [default: 200 million plus 1,000 per operation].
    #[arg(long, value_name = "N")]
    pub(crate) search_steps: Option<u64>,
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  storm transactions generate history.jsonl --transactions 100000")]
pub(crate) struct Generate {
    /// The output file, written as JSON lines.
    #[arg(value_name = "HISTORY")]
    pub(crate) history: PathBuf,
    /// The data type of the keys.
    #[arg(long, default_value = "list-append", value_parser = PossibleValuesParser::new(MODELS))]
    pub(crate) model: String,
    /// Total number of transactions, with four operations each on average.
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    pub(crate) transactions: u32,
    /// Number of clients, each with one transaction in flight.
    #[arg(long, value_name = "N", default_value_t = 16, value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) clients: u32,
    /// The seed.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(crate) seed: u64,
}

fn model_named(name: &str) -> TransactionModel {
    if name == TransactionModel::RwRegister.name() {
        TransactionModel::RwRegister
    } else {
        TransactionModel::ListAppend
    }
}

pub(crate) fn check(arguments: &Check, json: bool) -> Result<ExitCode, Failed> {
    let file = arguments.history.display();
    let level = Level::named(&arguments.isolation).expect("clap rejects other values");
    let jobs = crate::campaign::jobs(None);
    let started = Instant::now();
    let history = if arguments.history == Path::new("-") {
        read_transactions(std::io::stdin().lock())
    } else {
        read_transactions_file(&arguments.history, jobs)
    };
    let history = history.map_err(|error| match error.fault {
        ReadFault::Io(error) => Failed::usage(format!("{file}: {error}")),
        _ => Failed::usage(format!("{file}: {error}")),
    })?;
    let read_seconds = started.elapsed().as_secs_f64();
    if let (Some(wanted), Some(model)) = (arguments.model.as_deref().map(model_named), history.model())
        && wanted != model
    {
        let (wanted, model) = (wanted.name(), model.name());
        return Err(Failed::usage(format!(
            "{file}: the history has {model} operations, not {wanted}: use --model {model}"
        )));
    }
    let Verification { verdict, report, search_steps_max, .. } =
        verify_transactions(&history, level, arguments.search_steps);
    let seconds = started.elapsed().as_secs_f64();
    let is_complete = verdict != TransactionVerdict::Undecided;
    let (verdict, code) = match verdict {
        TransactionVerdict::Fails => ("fails", 1),
        TransactionVerdict::Holds if report.is_vacuous() => ("vacuous", 1),
        TransactionVerdict::Holds => ("holds", 0),
        _ => ("undecided", 4),
    };
    if json {
        let ruled_out: Vec<&str> = report.ruled_out().into_iter().map(Level::name).collect();
        let value = json!({
            "file": file.to_string(), "verdict": verdict, "level": level.name(), "ruled_out": ruled_out,
            "read_seconds": read_seconds, "seconds": seconds, "report": report,
            "search": { "complete": is_complete, "steps_max": search_steps_max },
        });
        print(&value.to_string());
    } else {
        show(&report, &file.to_string(), verdict);
        if !is_complete {
            print(&format!(
                "found no anomaly that {level} forbids, but the search was incomplete: it is limited to \
                 {search_steps_max} steps; raise --search-steps"
            ));
        }
        print(&format!("read in {read_seconds:.2} s, checked in {:.2} s", seconds - read_seconds));
    }
    Ok(ExitCode::from(code))
}

fn show(report: &CycleReport, file: &str, verdict: &str) {
    let CycleReport { level, examined, counts, anomalies } = report;
    print(&format!("{} {level}  {file}", verdict.to_uppercase()));
    print(&format!(
        "    {} committed, {} aborted, {} unknown ({} of them seen); {} operations, {} reads; {} ww, {} wr, {} rw",
        examined.committed,
        examined.aborted,
        examined.unknown,
        examined.unknown_seen,
        examined.operations,
        examined.reads,
        examined.write_write,
        examined.write_read,
        examined.read_write,
    ));
    for (kind, count) in counts {
        let is_forbidden = if level.forbids(*kind) { "forbidden" } else { "allowed" };
        print(&format!("    {count} {kind}, {is_forbidden}"));
    }
    for anomaly in anomalies {
        let TransactionAnomaly { kind, explanation, sub_history, .. } = anomaly;
        print(&format!("{kind}: {explanation}"));
        sub_history.iter().for_each(|line| print(&format!("    {line}")));
    }
    let ruled_out: Vec<&str> = report.ruled_out().into_iter().map(Level::name).collect();
    if !ruled_out.is_empty() {
        print(&format!("this rules out {}", ruled_out.join(", ")));
    }
    if report.is_vacuous() {
        print("no read could have revealed a violation");
    }
}

pub(crate) fn generate(arguments: &Generate) -> Result<ExitCode, Failed> {
    let Generate { history, model, transactions, clients, seed } = arguments;
    let specimen = TransactionSpecimen {
        seed: *seed,
        clients: *clients,
        ..TransactionSpecimen::new(model_named(model), *transactions)
    };
    let mut output = BufWriter::new(File::create(history).map_err(failed_at(history))?);
    write_transactions(&specimen.draw(), &mut output).map_err(failed_at(history))?;
    output.flush().map_err(failed_at(history))?;
    Ok(ExitCode::SUCCESS)
}
