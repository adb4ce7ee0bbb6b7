//! Finds options that were given, but do not apply to what the command runs on.
//!
//! Clap's `requires` does not catch them: it is waived when
//! the required option conflicts with another that is present, as `--data` does with `--node`.

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command};

/// For each mode of `bench`, the options that it does not use.
const OF_BENCH: [(&str, &[&str]); 2] = [
    ("data", &["clients", "consistency", "timeout"]),
    ("verify", &["operations", "clients", "keys", "value_bytes", "reads"]),
];

/// The complaint about the first such option.
pub(crate) fn find(command: &Command, matches: &ArgMatches) -> Option<String> {
    if let Some((name, matches)) = matches.subcommand() {
        return find(command.find_subcommand(name)?, matches);
    }
    let is_given = |option: &&Arg| matches.value_source(option.get_id().as_str()) == Some(ValueSource::CommandLine);
    let given: Vec<&Arg> = command.get_arguments().filter(is_given).collect();
    let has = |id: &str| given.iter().any(|option| option.get_id() == id);
    let complaint = |option: &&Arg| {
        let id = option.get_id().as_str();
        let name = option.get_long()?;
        if !has("data") && option.get_help_heading().is_some_and(|heading| heading.ends_with("with --data")) {
            return Some(format!("--{name} has no effect without --data; leave it out"));
        }
        let (mode, _) = OF_BENCH.iter().find(|(mode, unused)| has(mode) && unused.contains(&id))?;
        (command.get_name() == "bench").then(|| format!("--{name} has no effect with --{mode}; leave it out"))
    };
    given.iter().find_map(complaint)
}
