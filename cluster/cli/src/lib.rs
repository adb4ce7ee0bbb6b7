//! `stormglass`: the production node and the operator's command line.
//! It has no modules: it joins the commands of the packages `stormglass-commands` and `stormglass-bench`.

use std::process::ExitCode;

/// Runs the command given on the command line, and returns its exit code.
pub fn main() -> ExitCode {
    stormglass_commands::main(&stormglass_bench::COMMANDS)
}

#[cfg(test)]
mod tests {
    use stormglass_bench::COMMANDS;
    use stormglass_commands::command_line::{GROUPS, declaration, with_groups};

    #[test]
    fn every_command_is_in_exactly_one_group() {
        let command = declaration(&COMMANDS);
        let mut declared: Vec<&str> = command.get_subcommands().map(|command| command.get_name()).collect();
        let mut grouped: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| names.iter().copied()).collect();
        declared.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, declared, "update GROUPS");
    }

    #[test]
    fn the_help_fits_80_columns_and_only_the_top_level_has_groups() {
        let mut command = with_groups(declaration(&COMMANDS));
        let help = command.render_help().to_string();
        assert!(help.lines().all(|line| line.chars().count() <= 80), "{help}");
        assert!(
            help.contains("Read and write data:\n  get         Read a key's value\n") && help.contains("--json"),
            "{help}"
        );
        assert!(!command.find_subcommand_mut("cluster").unwrap().render_help().to_string().contains("Run a node:"));
    }
}
