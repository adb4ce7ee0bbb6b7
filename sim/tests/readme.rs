//! Checks the documentation: the example scenario passes, the trace hash shown is current, and no link is broken.

use std::fs;
use std::path::{Path, PathBuf};

use reports::facts::Verdict;
use sim::scenario::Scenario;

use crate::program::root;

/// Every Markdown file of the manuals, by its path from the root.
fn pages() -> Vec<String> {
    let folders = "./ .github/ cluster/ cluster/docs/ cluster/docs/recipes/ engine/ engine/docs/ scenarios/ scenarios/campaigns/ \
                   sim/ sim/docs/ sim/museum/";
    let files_of = |folder: &'static str| {
        let entries = fs::read_dir(root().join(folder)).unwrap();
        entries.map(move |entry| format!("{folder}{}", entry.unwrap().file_name().to_string_lossy()))
    };
    folders.split(' ').flat_map(files_of).filter(|name| name.ends_with(".md")).collect()
}

fn page(name: &str) -> String {
    fs::read_to_string(root().join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

#[test]
fn the_example_scenario_holds() {
    let page = page("scenarios/README.md");
    let example = page.split("```yaml\n").find(|block| block.starts_with("name:")).unwrap();
    let example = example.split("```").next().unwrap();
    let plan = Scenario::parse("scenarios/README.md", example).unwrap_or_else(|error| panic!("{error}"));
    for seed in 1..=5 {
        let facts = plan.run(seed).facts;
        assert_eq!(facts.verdict, Verdict::Holds, "seed {seed}: {:?}", facts.expectations);
    }
}

#[test]
fn the_first_command_gives_the_trace_that_is_shown() {
    let page = page("README.md");
    let command = page.lines().find(|line| line.starts_with("cargo replay ")).unwrap();
    let [name, "--seed", seed] = command.split_whitespace().skip(2).take(3).collect::<Vec<_>>()[..] else {
        panic!("the first command names a scenario and a seed: {command}");
    };
    let shown = page.lines().find_map(|line| line.strip_prefix("trace ")).unwrap();
    let plan = Scenario::find(Path::new(name)).unwrap_or_else(|error| panic!("{error}"));
    let trace = plan.run(seed.parse().unwrap()).trace.to_string();
    assert_eq!(trace, shown, "README.md is out of date: paste the current output of `{command}`");
}

#[test]
fn no_link_is_broken() {
    let mut dead = Vec::new();
    for name in &pages() {
        let text = page(name);
        for link in text.split("](").skip(1).filter_map(|rest| rest.split(')').next()) {
            if link.contains("://") {
                continue;
            }
            let (file, heading) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { PathBuf::from(name) } else { Path::new(name).with_file_name(file) };
            let found = root().join(&target).exists()
                && (heading.is_empty()
                    || headings(&fs::read_to_string(root().join(&target)).unwrap()).contains(&heading.to_string()));
            if !found {
                dead.push(format!("{name}: {link}"));
            }
        }
    }
    assert!(dead.is_empty(), "broken links:\n{}", dead.join("\n"));
}

/// The anchors of a page's headings, as GitHub makes them.
fn headings(text: &str) -> Vec<String> {
    let titles = text.lines().filter_map(|line| line.strip_prefix('#').map(|rest| rest.trim_start_matches('#').trim()));
    let kept = |title: &str| {
        title
            .to_lowercase()
            .chars()
            .filter(|letter| letter.is_alphanumeric() || " -_".contains(*letter))
            .collect::<String>()
    };
    titles.map(|title| kept(title).replace(' ', "-")).collect()
}
