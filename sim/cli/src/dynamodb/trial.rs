//! One run of the test command, against a fresh simulated cluster.
//! The command gets dummy credentials, so that a client that ignores the endpoint cannot change real tables.

use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};

use stormglass_runner::scenario::Scenario;
use stormglass_sim_dynamodb::{Exchange, Faults, Session};
use stormglass_syscalls::supervise;

use super::Setting;
use super::listener::Listener;
use super::report::{Hit, hits};
use crate::Failed;

#[derive(Debug, Default)]
pub(super) struct Trial {
    /// How the command has failed.
    pub(super) failure: Option<String>,
    /// The end of what it has printed.
    pub(super) output: String,
    pub(super) requests: u64,
    pub(super) virtual_micros: u64,
    pub(super) hits: Vec<Hit>,
}

impl Trial {
    pub(super) fn run(setting: &Setting<'_>, plan: &Scenario, seed: u64, faults: Faults) -> Result<Self, Failed> {
        let arguments = setting.arguments;
        let observed = Arc::new(Mutex::new(Self::default()));
        let shared = observed.clone();
        let record = move |exchange: &Exchange| {
            let mut trial = shared.lock().unwrap_or_else(PoisonError::into_inner);
            trial.requests += 1;
            trial.virtual_micros = trial.virtual_micros.max(exchange.virtual_micros);
            trial.hits.extend(hits(exchange));
        };
        let listener =
            Listener::start(&setting.runtime, arguments.port.unwrap_or(0), Session::start(plan, seed, faults), record)?;
        let mut program = Command::new(&arguments.command[0]);
        program.args(&arguments.command[1..]);
        let mut command = supervise::command(&program);
        point_at(&mut command, &listener.url, seed);
        command.stdin(Stdio::null());
        let is_shown = arguments.seeds.is_none() && !setting.json;
        let ended = supervise::run(&mut command, !is_shown, arguments.timeout, &setting.cancel);
        listener.finish(&setting.runtime)?;
        let (failure, output) = ended.map_err(Failed::environment)?;
        let observed = std::mem::take(&mut *observed.lock().unwrap_or_else(PoisonError::into_inner));
        Ok(Self { failure, output, ..observed })
    }

    pub(super) fn has_failed(&self) -> bool {
        self.failure.is_some()
    }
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
