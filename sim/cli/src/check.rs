//! `storm check`: checks a history from any database for linearizability. Parsing and checking are timed separately.
//! Exit codes: 0 linearizable; 1 not linearizable, or vacuous; 2 unreadable; 4 undecided within the memory and time limits.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::thread;
use std::time::{Duration, Instant};

use clap::{Args, ValueEnum};
use cluster::config::parse_duration;
use reports::history::{BarFacts, HistoryFacts, Remarks, UndecidedFacts, ViolationFacts, history_page_with};
use serde::Serialize;
use stormglass_check::journal::{
    self, Call, Details, Journal, KeyStyle, ModelName, NEVER, NilReads, Options, ReadError, Reading,
};
use stormglass_runner::check::order::{self, Bounds, Judgement, OtherReading, Violation};

use crate::{Failed, failed_at, print, progress, results};

/// The most calls printed from a minimal sub-history.
const PRINTED_MAX: usize = 24;

#[derive(Debug, Args)]
#[command(
    after_help = "A history has one event per line, or is a list of events. It can be EDN as Jepsen writes it,\n  \
    {:process 9, :type :invoke, :f :append, :key \"0\", :value \"x\"}\n\
    or JSON,\n  \
    {\"process\":3,\"type\":\"ok\",\"f\":\"write\",\"key\":\"k1\",\"value\":17,\"time_micros\":340}\n\
    or Jepsen's history.txt, or the operations of Porcupine and of etcd's tests,\n  \
    {\"ClientId\":0,\"Input\":{\"Op\":\"put\",\"Key\":\"a\",\"Value\":\"1\"},\"Call\":0,\"Output\":{},\"Return\":10}\n\
    `:type` is invoke, followed by ok, fail (not applied) or info (outcome unknown, as for an invocation that never \
    completes). A process is a number or a client name, and has one call in flight. The nemesis and all other fields are \
    ignored. The key is in :key, or in the value as [k v], like Jepsen's independent keys; without keys there is one \
    object. Each key is checked independently. Files concatenated client by client are sorted by time.\n\n\
    Models and their operations:\n  \
    register        read, write, delete\n  \
    cas-register    also cas, with the value [old new]\n  \
    multi-register  txn, with reads and writes of several keys: [[:read :x nil] [:write :y 1]]\n  \
    kv              read (get), write (put), append, delete; values are strings, read in full\n  \
    set             read (returns all elements), add, remove\n  \
    counter         read, add (increment, decrement)\n  \
    queue           enqueue, dequeue (returns nil if the queue is empty), drain\n  \
    lock            acquire, release by the process that holds it\n  \
    mutex           acquire, release by any process\n\n\
    Exit codes: 0 linearizable; 1 not linearizable, or no call returned anything that could reveal a violation; 2 the \
    history cannot be read; 4 undecided within the memory and time limits.\n\n\
    Examples:\n  \
    storm check history.edn --model cas-register --initial 0\n  \
    storm check history.jsonl --model register --out verdict\n  \
    storm generate --model kv --operations 100000 --keys 100 | storm check - --model kv"
)]
pub(crate) struct Check {
    /// The history file; `-` is standard input.
    #[arg(value_name = "HISTORY")]
    history: PathBuf,
    /// The data type to check against: register, cas-register, multi-register, kv, set, counter, queue, lock or mutex.
    #[arg(long, value_enum, value_name = "MODEL", hide_possible_values = true)]
    model: ModelArgument,
    /// Where to find the key of each call.
    #[arg(long, value_enum, value_name = "WHERE", default_value = "auto")]
    keys: KeysArgument,
    /// The initial value of each object, in the history's syntax: 0, '"a"', or '{:x 0 :y 0}' for several registers.
    #[arg(long, value_name = "VALUE", allow_hyphen_values = true)]
    initial: Option<String>,
    /// How to interpret a register read that returns nil.
    #[arg(long, value_enum, value_name = "WHAT", default_value = "auto")]
    nil_reads: NilArgument,
    /// Treat a failed cas as evidence that the register held another value, not just as a no-op.
    #[arg(long)]
    failed_cas_differed: bool,
    /// Memory limit of the search, such as 512MiB or 2GiB; beyond it the verdict is undecided.
    #[arg(long, value_name = "SIZE", default_value = "1GiB", value_parser = stormglass_tools::quantity::parse)]
    memory: u64,
    /// Time limit of the search, such as 30s or 5m; beyond it the verdict is undecided [default: none].
    #[arg(long, value_name = "TIME", value_parser = parse_duration)]
    time: Option<Duration>,
    /// Keys to check in parallel [default: one per CPU].
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
    /// Write verdict.html, with a diagram of each violation, and verdict.json to this directory.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Write only the HTML report, to this file.
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum ModelArgument {
    Register,
    CasRegister,
    Kv,
    Set,
    Counter,
    Queue,
    Lock,
    /// A lock that any process may release.
    #[value(hide = true)]
    Mutex,
    /// Several registers that change together.
    #[value(hide = true)]
    MultiRegister,
}

impl ModelArgument {
    pub(crate) fn name(self) -> ModelName {
        match self {
            Self::Register | Self::MultiRegister => ModelName::Register,
            Self::CasRegister => ModelName::CasRegister,
            Self::Kv => ModelName::Kv,
            Self::Set => ModelName::Set,
            Self::Counter => ModelName::Counter,
            Self::Queue => ModelName::Queue,
            Self::Lock | Self::Mutex => ModelName::Lock,
        }
    }
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum KeysArgument {
    /// Detect from the first event.
    Auto,
    /// In the field `key`.
    Field,
    /// In the value: [key value].
    Tuple,
    /// No keys: there is a single object.
    None,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum NilArgument {
    /// `absent` for JSON, and for EDN with deletes. Other EDN is undecided if only `unknown` makes it linearizable.
    Auto,
    /// The key was absent.
    Absent,
    /// The client did not learn the value.
    Unknown,
}

/// The JSON output.
#[derive(Serialize)]
struct JsonOutput<'f> {
    #[serde(flatten)]
    facts: &'f HistoryFacts,
    #[serde(flatten)]
    remarks: &'f Remarks,
}

pub(crate) fn check(arguments: &Check, json: bool) -> Result<ExitCode, Failed> {
    let jobs = crate::campaign::jobs(arguments.jobs);
    arguments.out.as_deref().map_or(Ok(()), results::folder)?;
    arguments.html.as_deref().map_or(Ok(()), results::file)?;
    let bar = progress::spinner(json, "{spinner} {msg}");
    bar.set_message("reading");
    let started = Instant::now();
    let Reading { mut journal, bytes } = read(arguments, jobs)?;
    let read_in = started.elapsed();
    bar.set_message(format!("checking {} calls", journal.calls.len()));
    let started = Instant::now();
    let (bounds, stop) = (Bounds { memory_bytes: arguments.memory, jobs }, stop_after(arguments.time));
    let judgement = order::judge_until(&journal, &bounds, &stop);
    let holds = judgement.failed_keys.is_empty();
    let is_vacuous = holds && judgement.undecided.is_empty() && !order::is_observed(&journal);
    let readings = match judgement.undecided.is_empty() {
        true => order::other_readings(&mut journal, holds, &bounds, &stop),
        false => Vec::new(),
    };
    let checked_in = started.elapsed();
    bar.finish_and_clear();
    let mut facts = facts(arguments, &journal, &judgement, bytes, (read_in, checked_in));
    if matches!(arguments.nil_reads, NilArgument::Auto) && readings.contains(&OtherReading::NilIsAbsence) {
        let reason = "it is linearizable only if its nil reads are ignored; say what nil means with --nil-reads absent \
                      (the key had no value) or --nil-reads unknown (as in Knossos)";
        facts.undecided.push(UndecidedFacts {
            key: "the history".to_string(),
            calls: facts.calls,
            reason: reason.to_string(),
        });
    }
    let (verdict, code) = match (holds, facts.undecided.is_empty()) {
        _ if is_vacuous => ("nothing judged", 1),
        (true, true) => ("linearizable", 0),
        (true, false) => ("undecided", 4),
        (false, _) => ("not linearizable", 1),
    };
    let mut remarks = remarks(&journal, &facts, is_vacuous, &readings);
    remarks.verdict = verdict.to_string();
    write(arguments, &facts, &remarks)?;
    match json {
        true => print(
            &serde_json::to_string(&JsonOutput { facts: &facts, remarks: &remarks }).expect("facts serialize to JSON"),
        ),
        false => tell(&facts, &remarks),
    }
    Ok(ExitCode::from(code))
}

/// A flag that is set when the time limit expires.
fn stop_after(time: Option<Duration>) -> Arc<AtomicBool> {
    let stop = Arc::new(AtomicBool::new(false));
    if let Some(time) = time {
        let stop = Arc::clone(&stop);
        thread::spawn(move || {
            thread::sleep(time);
            stop.store(true, std::sync::atomic::Ordering::Relaxed);
        });
    }
    stop
}

fn remarks(journal: &Journal, facts: &HistoryFacts, is_vacuous: bool, readings: &[OtherReading]) -> Remarks {
    let mut remarks = Remarks::default();
    let note = |reading: &OtherReading| match reading {
        OtherReading::NilIsAbsence => {
            "nil reads were treated as unknown values; if nil means that the key was absent, the history is not \
             linearizable: use --nil-reads absent"
        }
        OtherReading::NilIsUnknown => {
            "nil reads were treated as reads of an absent key; if nil means unknown, as in Knossos, the history is \
             linearizable: use --nil-reads unknown"
        }
        OtherReading::FailedCasDiffered => {
            "a failed cas was treated as a no-op; if it means that the register held a different value, the history \
             is not linearizable: use --failed-cas-differed"
        }
    };
    remarks.notes = readings.iter().map(note).map(str::to_string).collect();
    if is_vacuous {
        let acknowledged = "no acknowledged call returned a result that could reveal a violation";
        let why =
            if facts.calls == 0 { "the file has no client call that may have taken effect" } else { acknowledged };
        remarks.notes.push(why.to_string());
    }
    remarks.clients = journal.client_names().map(|(number, name)| (number, name.to_string())).collect();
    remarks
}

fn read(arguments: &Check, jobs: usize) -> Result<Reading, Failed> {
    let keys = match arguments.keys {
        KeysArgument::Auto => KeyStyle::Auto,
        KeysArgument::Field => KeyStyle::Field,
        KeysArgument::Tuple => KeyStyle::Tuple,
        KeysArgument::None => KeyStyle::None,
    };
    let model = arguments.model.name();
    let options = Options { model, keys, failed_cas_differed: arguments.failed_cas_differed, jobs };
    let mut details = Details::default();
    details.initial.clone_from(&arguments.initial);
    details.nil_reads = match arguments.nil_reads {
        NilArgument::Auto => NilReads::Auto,
        NilArgument::Absent => NilReads::Absent,
        NilArgument::Unknown => NilReads::Unknown,
    };
    details.has_no_owner = matches!(arguments.model, ModelArgument::Mutex);
    details.spans_keys = matches!(arguments.model, ModelArgument::MultiRegister);
    let is_piped = arguments.history == Path::new("-");
    let read = if is_piped {
        journal::read_with(std::io::stdin().lock(), &options, &details)
    } else {
        journal::read_file_with(&arguments.history, &options, &details)
    };
    let name = arguments.history.display();
    read.map_err(|error| match error {
        ReadError::Io(error) => Failed::usage(format!("{name}: {error}")),
        at @ ReadError::At { .. } => Failed::usage(format!("{name}:{at}")),
    })
}

fn facts(
    arguments: &Check,
    journal: &Journal,
    judgement: &Judgement,
    bytes: u64,
    (read_in, checked_in): (Duration, Duration),
) -> HistoryFacts {
    let undecided = judgement.undecided.iter().map(|undecided| UndecidedFacts {
        key: journal.show_key(undecided.key),
        calls: undecided.calls as u64,
        reason: undecided.reason.clone(),
    });
    HistoryFacts {
        file: arguments.history.display().to_string(),
        model: journal.object().to_string(),
        keys: judgement.keys as u64,
        calls: judgement.calls,
        failed_keys: judgement.failed_keys.len() as u64,
        undecided: undecided.collect(),
        violations: judgement.violations.iter().map(|violation| violation_facts(journal, violation)).collect(),
        bytes,
        read_seconds: read_in.as_secs_f64(),
        check_seconds: checked_in.as_secs_f64(),
    }
}

fn violation_facts(journal: &Journal, violation: &Violation) -> ViolationFacts {
    let bar = |call: &Call, point: Option<f64>, is_needed: bool| BarFacts {
        process: journal.processes[call.process as usize],
        label: journal.show_call(call),
        place: order::place(journal, call),
        from: call.invoked,
        until: (call.completed != NEVER).then_some(call.completed),
        point,
        is_needed,
        is_culprit: call.invoked == violation.culprit.invoked,
    };
    ViolationFacts {
        key: journal.show_key(violation.key),
        sentence: violation.sentence.clone(),
        prefix_calls: violation.prefix_calls as u64,
        completed_calls: violation.completed_calls as u64,
        states: violation.states.clone(),
        more_states: violation.more_states,
        needed: violation.needed.iter().map(|call| bar(call, None, true)).collect(),
        bars: violation.bars.iter().map(|drawn| bar(&drawn.call, drawn.point, drawn.is_needed)).collect(),
    }
}

fn write(arguments: &Check, facts: &HistoryFacts, remarks: &Remarks) -> Result<(), Failed> {
    if let Some(directory) = &arguments.out {
        fs::create_dir_all(directory).map_err(failed_at(directory))?;
        let (page, data) = (directory.join("verdict.html"), directory.join("verdict.json"));
        fs::write(&page, history_page_with(facts, remarks)).map_err(failed_at(&page))?;
        let json = serde_json::to_string_pretty(&JsonOutput { facts, remarks }).expect("facts serialize to JSON");
        fs::write(&data, json + "\n").map_err(failed_at(&data))?;
    }
    if let Some(page) = &arguments.html {
        fs::write(page, history_page_with(facts, remarks)).map_err(failed_at(page))?;
    }
    Ok(())
}

fn tell(facts: &HistoryFacts, remarks: &Remarks) {
    let HistoryFacts { file, model, keys, calls, failed_keys, undecided, violations, .. } = facts;
    let verdict = remarks.verdict.to_uppercase();
    print(&format!("{verdict}  {file}  {calls} calls on {keys} keys, each checked as a {model}"));
    for violation in violations {
        print(&format!("\n{}.", violation.sentence));
        let (prefix, completed) = (violation.prefix_calls, violation.completed_calls);
        print(&format!("  longest linearizable prefix: {prefix} of {completed} acknowledged calls"));
        let shown = &violation.needed[violation.needed.len().saturating_sub(PRINTED_MAX)..];
        let left_out = violation.needed.len() - shown.len();
        let before = if left_out > 0 { format!(" (and {left_out} earlier ones)") } else { String::new() };
        print(&format!("  smallest counterexample found{before}:"));
        for call in shown {
            let mark = if call.is_culprit { "✗" } else { " " };
            print(&format!("  {mark} {:<12} {:<24} {}", remarks.process(call.process), call.label, call.place));
        }
    }
    let told = violations.len() as u64;
    if *failed_keys > told {
        print(&format!("\n{} more keys are not linearizable", failed_keys - told));
    }
    for undecided in undecided {
        print(&format!("\n{} ({} calls) is undecided: {}", undecided.key, undecided.calls, undecided.reason));
    }
    for note in &remarks.notes {
        print(&format!("\nnote: {note}"));
    }
    let megabytes = facts.bytes as f64 / 1e6;
    print(&format!("read {megabytes:.1} MB in {:.3} s, checked in {:.3} s", facts.read_seconds, facts.check_seconds));
}
