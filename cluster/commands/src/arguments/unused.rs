//! Finds options that were given, but do not apply to what the command runs on.
//!
//! They get a warning instead of an error, because released versions accept them. Clap's `requires` does not catch them: it is waived
//! when the required option conflicts with another that is present, as `--data` does with `--node`.

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command};

/// For each mode of `bench`, the options that it does not use.
const OF_BENCH: [(&str, &[&str]); 2] = [
    ("data", &["clients", "consistency", "timeout"]),
    ("verify", &["operations", "clients", "keys", "value_bytes", "reads"]),
];

/// One warning for each such option.
pub(crate) fn warnings(command: &Command, matches: &ArgMatches) -> Vec<String> {
    if let Some((name, matches)) = matches.subcommand() {
        return command.find_subcommand(name).map(|command| warnings(command, matches)).unwrap_or_default();
    }
    let is_given = |option: &&Arg| matches.value_source(option.get_id().as_str()) == Some(ValueSource::CommandLine);
    let given: Vec<&Arg> = command.get_arguments().filter(is_given).collect();
    let has = |id: &str| given.iter().any(|option| option.get_id() == id);
    let warning = |option: &&Arg| {
        let id = option.get_id().as_str();
        let name = option.get_long()?;
        if !has("data") && option.get_help_heading().is_some_and(|it| it.ends_with("with --data")) {
            return Some(format!("--{name} has no effect without --data"));
        }
        let (mode, _) = OF_BENCH.iter().find(|(mode, unused)| has(mode) && unused.contains(&id))?;
        (command.get_name() == "bench").then(|| format!("--{name} has no effect with --{mode}"))
    };
    given.iter().filter_map(warning).collect()
}
