//! `storm dynamodb --plugin`: the endpoint that a test runner's plugin starts.
//! It prints its address, serves until its standard input closes, and then reports the findings. So it never outlives the runner.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use stormglass_sim_dynamodb::{Accepted, Faults, Report};

use super::Setting;
use crate::{Failed, exit_code, failed_at, print_as, results};

const ACCEPTED_FILE: &str = "storm-accepted.txt";
const ACCEPTED_BYTES_MAX: u64 = 1 << 20;

pub(super) fn serve(setting: &Setting<'_>) -> Result<ExitCode, Failed> {
    let arguments = setting.arguments;
    if let Some(fault) = arguments.faults.single().first() {
        return Err(Failed::usage(format!("a search takes kinds of faults; to inject `{fault}`, replay it")));
    }
    let path = arguments.accepted.as_deref().unwrap_or(Path::new(ACCEPTED_FILE));
    let is_optional = arguments.accept || arguments.accepted.is_none();
    let invalid = |reason: String| Failed::usage(format!("{}: {reason}", path.display()));
    let known = match read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound && is_optional => String::new(),
        text => text.map_err(|error| invalid(error.to_string()))?,
    };
    let mut accepted: Accepted = known.parse().map_err(invalid)?;
    accepted.takes_all = arguments.accept;
    if arguments.accept {
        results::file(path)?;
    }
    arguments.out.as_deref().map(results::folder).transpose()?;

    let listener = setting.listen(arguments.seed(), Faults::default(), accepted, Arc::new(|_| ()))?;
    let service = listener.service.clone();
    let input = std::thread::spawn(|| io::copy(&mut io::stdin(), &mut io::sink()));
    setting.serve_until(listener, || input.is_finished())?;

    let report = service.report();
    if arguments.accept {
        let lines = known.lines().map(String::from).chain(report.new_ids());
        fs::write(path, lines.map(|line| line + "\n").collect::<String>()).map_err(failed_at(path))?;
    }
    if let Some(folder) = &arguments.out {
        store(&report, folder).map_err(failed_at(folder))?;
    }
    print_as(setting.json, report.json(), &report.text());
    Ok(ExitCode::from(exit_code(report.verdict())))
}

fn read(path: &Path) -> io::Result<String> {
    let mut text = String::new();
    if File::open(path)?.take(ACCEPTED_BYTES_MAX + 1).read_to_string(&mut text)? as u64 > ACCEPTED_BYTES_MAX {
        return Err(io::Error::other("the file is larger than 1 MiB"));
    }
    Ok(text)
}

fn store(report: &Report, folder: &Path) -> io::Result<()> {
    fs::write(folder.join("junit.xml"), report.junit())?;
    fs::write(folder.join("findings.json"), format!("{:#}\n", report.json()))
}
