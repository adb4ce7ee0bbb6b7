//! One run of the test command, against a fresh simulated cluster.
//! The command gets dummy credentials, so that a client that ignores the endpoint cannot change real tables.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::process::{Command, Stdio};
use std::sync::Arc;

use parking_lot::Mutex;
use stormglass_sim_dynamodb::{Accepted, Exchange, Fault, Faults};
use stormglass_syscalls::supervise;

use super::Setting;
use super::report::{Hit, hits};
use super::symptoms::symptoms;
use crate::Failed;

/// How much of the end of the output is searched for failed tests.
const OUTPUT_BYTES_READ: u64 = 4 << 20;

/// How a fault names its request.
#[derive(Clone, Copy)]
pub(super) enum Naming {
    ByKey,
    ByArrival,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Trial {
    /// How the command has failed.
    pub(super) failure: Option<String>,
    pub(super) symptoms: BTreeSet<String>,
    /// The end of what it has printed.
    pub(super) output: String,
    pub(super) requests: u64,
    /// The consistent reads that would otherwise have been stale.
    pub(super) withstood: u64,
    pub(super) virtual_micros: u64,
    pub(super) hits: Vec<Hit>,
}

impl Trial {
    pub(super) fn run(setting: &Setting<'_>, seed: u64, faults: Faults) -> Result<Self, Failed> {
        let arguments = setting.arguments;
        let observed = Arc::new(Mutex::new(Self::default()));
        let shared = observed.clone();
        let record = move |exchange: &Exchange| {
            let mut trial = shared.lock();
            trial.requests += 1;
            trial.withstood += u64::from(exchange.has_withstood());
            trial.virtual_micros = trial.virtual_micros.max(exchange.virtual_micros);
            trial.hits.extend(hits(exchange));
        };
        let listener = setting.listen(seed, faults, Accepted::default(), Arc::new(record))?;
        let mut program = Command::new(&arguments.command[0]);
        program.args(&arguments.command[1..]);
        let mut command = supervise::command(&program);
        point_at(&mut command, &listener.url, seed);
        command.stdin(Stdio::null());
        let is_shown = arguments.seeds.is_none() && !setting.json;
        let ended = supervise::run_logged(&mut command, !is_shown, arguments.timeout, &setting.cancel);
        listener.finish(&setting.runtime)?;
        let (failure, output, log) = ended.map_err(Failed::environment)?;
        let symptoms = match &failure {
            Some(outcome) => symptoms(outcome, &read_end(log).map_err(Failed::environment)?),
            None => BTreeSet::new(),
        };
        let observed = std::mem::take(&mut *observed.lock());
        Ok(Self { failure, symptoms, output, ..observed })
    }

    /// The faults that have struck. One that hit both a request and its retry is named once.
    pub(super) fn faults(&self, naming: Naming) -> Vec<Fault> {
        let names = self.hits.iter().map(|hit| match naming {
            Naming::ByKey => &hit.fault_by_key,
            Naming::ByArrival => &hit.fault,
        });
        let mut seen = BTreeSet::new();
        names.filter(|name| seen.insert(*name)).map(|name| name.parse().expect("a fault's name parses")).collect()
    }
}

fn read_end(mut log: File) -> io::Result<String> {
    log.seek(SeekFrom::Start(log.metadata()?.len().saturating_sub(OUTPUT_BYTES_READ)))?;
    let mut bytes = Vec::new();
    log.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

fn point_at(command: &mut Command, url: &str, seed: u64) {
    command.env("AWS_ENDPOINT_URL_DYNAMODB", url).env("AWS_ENDPOINT_URL_DYNAMODB_STREAMS", url);
    command.env("AWS_ACCESS_KEY_ID", "storm").env("AWS_SECRET_ACCESS_KEY", "storm");
    command.env("AWS_EC2_METADATA_DISABLED", "true").env("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "false");
    command.env("STORM_SEED", seed.to_string());
    for name in ["AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_SESSION_TOKEN"] {
        command.env_remove(name);
    }
    let names = ["AWS_REGION", "AWS_DEFAULT_REGION"];
    let region = names.iter().find_map(std::env::var_os).unwrap_or_else(|| "us-east-1".into());
    command.envs(names.map(|name| (name, &region)));
}
