//! Every selection of packages enables the same features, so that switching between `-p` options recompiles nothing.

use std::collections::{BTreeMap, BTreeSet};

use crate::program::{cargo, exits};

/// The features of each package, by its name and version and by whether it is built for a build script or a macro.
type Features = BTreeMap<(String, bool), BTreeSet<String>>;

fn tree(arguments: &[&str]) -> String {
    exits(cargo().args(["tree", "--offline", "--locked"]).args(arguments), 0).stdout
}

fn features(selection: &[&str]) -> Features {
    let tree = tree(&[selection, &["--charset", "ascii", "--format", "@{p}@{f}"]].concat());
    let mut found = Features::new();
    // The levels of the enclosing entries, and whether what follows below each is built for the host.
    let mut above: Vec<(usize, bool)> = Vec::new();
    for line in tree.lines().filter(|line| !line.is_empty()) {
        let column = line.find(['@', '[']).unwrap();
        // A heading such as `[dev-dependencies]` has the column of its package, and ends the heading before it.
        let is_heading = line[column..].starts_with('[');
        let level = 2 * column + usize::from(is_heading);
        above.retain(|(outer, _)| *outer < level);
        let is_host = line.contains("(proc-macro)") || line.ends_with("[build-dependencies]");
        above.push((level, is_host || above.last().is_some_and(|(_, is_host)| *is_host)));
        if let Some((package, list)) = line[column + 1..].trim_end_matches(" (*)").rsplit_once('@') {
            let package = package.split(" (").next().unwrap().to_string();
            let list = list.split(',').filter(|name| !name.is_empty()).map(str::to_string);
            found.entry((package, above.last().unwrap().1)).or_default().extend(list);
        }
    }
    found
}

#[test]
fn every_package_builds_with_the_features_of_the_whole_workspace() {
    if !cfg!(stormglass_checkout) {
        return crate::skip("the features of the workspace were not compared: RUSTFLAGS overrides .cargo/config.toml");
    }
    let all = features(&["--workspace"]);
    assert!(all.keys().any(|(package, is_host)| package.starts_with("syn ") && *is_host), "{all:?}");
    let members = tree(&["--workspace", "--depth", "0"]);
    let mut lacking = BTreeSet::new();
    for member in members.lines().filter_map(|line| line.split_once(' ')).map(|(name, _)| name) {
        // Without development dependencies, a selection has the fewest features.
        for (key, enabled) in features(&["--package", member, "--edges", "no-dev"]) {
            // `cargo replay` leaves out TLS, and has a profile of its own. `.ci/run selections` checks our packages by building them.
            if key.0.starts_with("stormglass-") {
                continue;
            }
            let section = if key.1 { "build-dependencies" } else { "dependencies" };
            // The dependencies of a package that macros and programs share may be printed for only one of them.
            let wanted = all.get(&key).unwrap_or_else(|| &all[&(key.0.clone(), !key.1)]);
            lacking.extend(wanted.difference(&enabled).map(|feature| format!("[{section}] {}: {feature}", key.0)));
        }
    }
    assert!(lacking.is_empty(), "add these features to engine/features/Cargo.toml: {lacking:#?}");
}
