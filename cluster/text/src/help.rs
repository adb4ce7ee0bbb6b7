//! The help of `stormglass` and `storm`: their commands in groups, and examples that can be pasted from a terminal of 80 columns.
//! clap does neither.

const COLUMNS: usize = 80;
const CONTINUED: &str = " \\";

/// Lists the commands under the headings of `groups`, which clap cannot do.
pub fn with_groups(command: clap::Command, groups: &[(&str, &[&str])]) -> clap::Command {
    let header = command.get_styles().get_header();
    let literal = command.get_styles().get_literal();
    let width = groups.iter().flat_map(|(_, names)| *names).map(|name| name.len() + 1).max().unwrap_or(0);
    let indent = width + 2;
    let mut list = String::new();
    for (heading, names) in groups {
        list += &format!("{header}{heading}:{header:#}\n");
        for subcommand in names.iter().filter_map(|name| command.find_subcommand(name)) {
            let mut about = subcommand.get_about().map(ToString::to_string).unwrap_or_default();
            about.extend(subcommand.get_visible_aliases().map(|alias| format!(" [alias: {alias}]")));
            let about = wrapped_at(&about, COLUMNS - indent).join(&format!("\n{:indent$}", ""));
            list += &format!("  {literal}{:width$}{literal:#}{about}\n", subcommand.get_name());
        }
        list.push('\n');
    }
    let template = format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{list}{header}Options:{header:#}\n{{options}}{{after-help}}"
    );
    command.help_template(template)
}

/// Wraps text at `width` columns.
pub fn wrapped_at(text: &str, width: usize) -> Vec<String> {
    let mut lines = vec![String::new()];
    for word in text.split(' ') {
        let last = lines.last_mut().expect("`lines` is never empty");
        if last.len() + word.len() >= width {
            lines.push(word.to_string());
        } else {
            last.push_str(if last.is_empty() { "" } else { " " });
            last.push_str(word);
        }
    }
    lines
}

/// Breaks the long examples of a command and its subcommands with backslashes. clap would wrap them like prose, and their first
/// line would then run alone.
pub fn with_pastable_examples(command: clap::Command) -> clap::Command {
    let command = match command.get_after_help().map(ToString::to_string) {
        Some(help) => command.after_help(help.lines().map(pastable).collect::<Vec<_>>().join("\n")),
        None => command,
    };
    command.mut_subcommands(with_pastable_examples)
}

fn pastable(line: &str) -> String {
    let command = line.trim_start();
    let indent = &line[..line.len() - command.len()];
    let starts_program = |text: &str| text.starts_with("stormglass ") || text.starts_with("storm ");
    let is_example = !indent.is_empty() && command.split("| ").any(starts_program);
    if !is_example || line.chars().count() <= COLUMNS {
        return line.to_string();
    }
    let mut words = words(command);
    let mut lines = Vec::new();
    // Nothing can follow a comment on its line.
    if let Some(comment) = words.iter().position(|word| word.starts_with('#')) {
        lines.push(format!("{indent}{}", words.split_off(comment).join(" ")));
    }
    let mut current = format!("{indent}{}", words[0]);
    for word in &words[1..] {
        if current.chars().count() + 1 + word.chars().count() + CONTINUED.len() > COLUMNS {
            lines.push(current + CONTINUED);
            current = format!("{indent} ");
        }
        current = format!("{current} {word}");
    }
    lines.push(current);
    lines.join("\n")
}

/// Splits at the spaces outside quotes.
fn words(command: &str) -> Vec<&str> {
    let mut quote = None;
    let is_gap = |character: char| {
        match (quote, character) {
            (None, '\'' | '"') => quote = Some(character),
            (Some(open), _) if open == character => quote = None,
            _ => {}
        }
        character == ' ' && quote.is_none()
    };
    command.split(is_gap).filter(|word| !word.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_example_is_continued_outside_its_quotes_and_before_its_comment() {
        let long = "x".repeat(50);
        let example = format!("  stormglass put {long} '{{\"a\": \"b c\"}}' --json  # the comment");
        let expected = format!("  # the comment\n  stormglass put {long} \\\n    '{{\"a\": \"b c\"}}' --json");
        assert_eq!(pastable(&example), expected);
        for unchanged in [format!("stormglass is prose: {long} {long}"), "  storm list  # short".to_string()] {
            assert_eq!(pastable(&unchanged), unchanged);
        }
    }
}
