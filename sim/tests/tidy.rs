//! Repository lints, as tests: layering, import cycles, file headers, file length and banned constructs.
//!
//! The first half checks the repository; each failure names the file, the line and the remedy. The second half tests each rule on a
//! violation and on similar valid code.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use crate::program::{cargo, exits, root};
use crate::tidy_rules::packages::{self, Package};
use crate::tidy_rules::source::Source;
use crate::tidy_rules::{Violation, files, layers, words};

#[test]
fn every_package_but_the_facades_can_be_published() {
    none(members().iter().flat_map(packages::publishing).collect());
}

#[test]
fn there_are_at_most_30_packages() {
    assert!(members().len() <= 30, "add a module to an existing package instead");
}

#[test]
fn no_package_exceeds_45000_lines() {
    none(folders().filter_map(|name| packages::size(&sources_of(&name))).collect());
}

#[test]
fn crates_depend_only_on_lower_layers() {
    let mut violations: Vec<Violation> = sources().iter().flat_map(layers::crates).collect();
    for name in folders() {
        let path = format!("{name}/Cargo.toml");
        if layers::layer(&name).is_none() {
            violations.push(Violation::new(&path, 1, "add the package to `LAYERS` in sim/tests/tidy_rules/layers.rs"));
            continue;
        }
        violations.extend(layers::manifest(&path, &read(&root().join(&path))));
    }
    none(violations);
}

#[test]
fn only_the_roots_name_the_real_world() {
    none(sources().iter().flat_map(layers::real_world).collect());
}

#[test]
fn top_level_modules_have_no_import_cycles() {
    // The runtime is one unit: each of its modules extends the same `State`.
    none(folders().filter(|name| name != "sim/runtime").flat_map(|name| layers::cycles(&sources_of(&name))).collect());
}

#[test]
fn ring_and_coordinator_name_no_data_model() {
    let mut violations = Vec::new();
    for folder in ["cluster/metadata/src/ring/", "cluster/node/src/coordinator/"] {
        let sources: Vec<&Source> = sources().iter().filter(|source| source.path.starts_with(folder)).collect();
        assert!(!sources.is_empty(), "no sources in {folder}");
        for source in &sources {
            for (line, code) in source.production_lines() {
                if ["cells::", "documents::", "kinds::", ".layout()"].iter().any(|name| code.contains(name)) {
                    violations.push(Violation::new(&source.path, line, "add a method to `DataModel` instead"));
                }
            }
        }
    }
    none(violations);
}

#[test]
fn every_file_opens_with_a_header() {
    none(sources().iter().filter_map(files::header).collect());
}

#[test]
fn no_file_is_longer_than_600_lines() {
    none(sources().iter().filter_map(files::length).collect());
}

#[test]
fn every_crate_opens_with_its_map() {
    none(sources().iter().filter_map(files::map).collect());
}

#[test]
fn production_code_has_no_banned_words() {
    none(sources().iter().flat_map(words::banned).collect());
}

#[test]
fn every_scenario_says_what_it_teaches() {
    let scenarios = files_below(&root().join("scenarios"), "yaml");
    none(scenarios.iter().filter_map(|path| files::about(&from_root(path), &read(path))).collect());
}

/// Cargo ignores a file that `main.rs` does not declare, and with it the file's tests.
#[test]
fn every_integration_test_is_a_module_of_its_program() {
    for package in ["cluster", "reports", "sim"] {
        let folder = root().join(package).join("tests");
        let main = read(&folder.join("main.rs"));
        for path in files_below(&folder, "rs") {
            let top = path.strip_prefix(&folder).unwrap().iter().next().unwrap().to_str().unwrap();
            let declaration = format!("mod {};", top.trim_end_matches(".rs"));
            let is_declared = top == "main.rs" || main.lines().any(|line| line == declaration);
            assert!(is_declared, "{package}/tests/main.rs lacks `{declaration}`");
        }
    }
}

#[test]
fn the_rules_find_the_sources_of_every_crate() {
    for name in folders() {
        let is_root =
            |source: &Source| ["lib", "main"].iter().any(|root| source.path == format!("{name}/src/{root}.rs"));
        assert!(sources_of(&name).iter().any(is_root), "no sources of {name}");
    }
}

fn members() -> &'static [Package] {
    static ALL: LazyLock<Vec<Package>> = LazyLock::new(|| {
        let mut metadata = exits(cargo().args(["metadata", "--offline", "--no-deps", "--format-version=1"]), 0).json();
        serde_json::from_value(metadata["packages"].take()).unwrap()
    });
    &ALL
}

/// The folders of the packages.
fn folders() -> impl Iterator<Item = String> {
    members().iter().map(|package| from_root(package.folder()))
}

/// Every Rust file of the workspace.
pub(crate) fn sources() -> &'static [Source] {
    static ALL: LazyLock<Vec<Source>> = LazyLock::new(|| folders().flat_map(|name| read_sources(&name)).collect());
    &ALL
}

fn sources_of(name: &str) -> Vec<Source> {
    sources().iter().filter(|source| source.package() == name).cloned().collect()
}

fn read_sources(name: &str) -> Vec<Source> {
    let folders = ["src", "tests", "benches", "examples"].map(|folder| root().join(name).join(folder));
    let paths = folders.iter().flat_map(|folder| files_below(folder, "rs"));
    paths.map(|path| Source::new(&from_root(&path), &read(&path))).collect()
}

/// The files with this extension in a folder and those below it, ordered by name; none when there is no such folder.
/// Skips cargo's `target` folders, such as the one in `engine/benches/peers`.
fn files_below(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(folder) else { return Vec::new() };
    let mut entries: Vec<PathBuf> = entries.map(|entry| entry.expect("the folder can be read").path()).collect();
    entries.sort();
    let mut found = Vec::new();
    for path in entries {
        if path.is_dir() && path.ends_with("target") {
            continue;
        }
        if path.is_dir() {
            found.extend(files_below(&path, extension));
        } else if path.extension().is_some_and(|found| found == extension) {
            found.push(path);
        }
    }
    found
}

fn from_root(path: &Path) -> String {
    path.strip_prefix(root()).expect("the file is in the repository").to_string_lossy().replace('\\', "/")
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("cannot read {}: {error}", path.display()))
}

#[track_caller]
fn none(violations: Vec<Violation>) {
    let messages: Vec<String> = violations.iter().map(Violation::to_string).collect();
    assert!(messages.is_empty(), "\n{}\n", messages.join("\n"));
}

const NO_LINES: [usize; 0] = [];

/// The lines at which a rule finds violations.
fn lines(violations: impl IntoIterator<Item = Violation>) -> Vec<usize> {
    violations.into_iter().map(|violation| violation.line).collect()
}

#[test]
fn a_crate_that_names_one_above_it_is_found_in_code_and_manifest() {
    let text = "//! The cluster:: is above.\nuse bytes::Bytes;\nuse {cluster::ring, madsim::task};\nlet x = reports::text(y);\n";
    assert_eq!(lines(layers::crates(&Source::new("engine/lsm/src/a.rs", text))), [3, 3, 4]);
    assert_eq!(lines(layers::crates(&Source::new("sim/src/a.rs", text))), NO_LINES);
    let own = "use crate::cluster::x;\nuse super::sim::y;\nlet z = \"cluster::ring\";\n";
    assert_eq!(lines(layers::crates(&Source::new("engine/lsm/src/a.rs", own))), NO_LINES);

    let manifest = "[package]\nname = \"cluster\"\n[dependencies]\nbytes = \"1\"\nmadsim.workspace = true\n[dev-dependencies.sim]\npath = \"x\"\n";
    assert_eq!(lines(layers::manifest("cluster/Cargo.toml", manifest)), [5, 6]);
    assert_eq!(lines(layers::manifest("sim/Cargo.toml", manifest)), NO_LINES);
}

#[test]
fn the_real_world_named_outside_the_roots_is_found() {
    let text = "use engine::world::{self, Disk, real::RealWorld};\nlet x = crate::world::real::RealDisk::new();\nuse engine::world::World;\n#[cfg(test)]\nmod tests {\n    use engine::world::real::RealWorld;\n}\n";
    assert_eq!(lines(layers::real_world(&Source::new("cluster/node/src/replica/mod.rs", text))), [1, 2]);
    assert_eq!(lines(layers::real_world(&Source::new("cluster/commands/src/lib.rs", text))), NO_LINES);
    assert_eq!(lines(layers::real_world(&Source::new("cluster/tests/real.rs", text))), NO_LINES);
}

#[test]
fn two_modules_that_import_each_other_are_reported_with_both_locations() {
    let wal = Source::new("engine/lsm/src/wal/mod.rs", "use crate::world::Disk;\nuse crate::{\n    Key,\n};\n");
    let format = Source::new("engine/lsm/src/format/key.rs", "fn a() {}\nuse super::super::wal::Wal;\n");
    let root = Source::new("engine/lsm/src/lib.rs", "pub mod wal;\npub use format::key::Key;\n");
    let violations = layers::cycles(&[wal, format, root]);
    assert_eq!(lines(violations.clone()), [2]);
    let message = violations[0].to_string();
    assert!(
        message.contains("engine/lsm/src/format/key.rs:2") && message.contains("engine/lsm/src/wal/mod.rs:2"),
        "{message}"
    );
}

#[test]
fn a_longer_cycle_is_reported_once_with_every_location() {
    let module = |name: &str, next: &str| {
        Source::new(&format!("cluster/commands/src/{name}/mod.rs"), &format!("use crate::{next}::X;\n"))
    };
    let violations = layers::cycles(&[module("a", "b"), module("b", "c"), module("c", "d"), module("d", "b")]);
    assert_eq!(violations.len(), 1, "{violations:?}");
    let message = violations[0].to_string();
    assert!(message.contains("b -> c -> d -> b"), "{message}");
    assert!(["b", "c", "d"].iter().all(|name| message.contains(&format!("src/{name}/mod.rs:1"))), "{message}");
}

#[test]
fn a_nested_package_that_depends_on_a_higher_one_is_found() {
    let manifest = "[dependencies]\nclap.workspace = true\nstormglass-commands.workspace = true\nstormglass-server.workspace = true\n";
    assert_eq!(lines(layers::manifest("cluster/node/Cargo.toml", manifest)), [2, 3, 4]);
    assert_eq!(lines(layers::manifest("cluster/server/Cargo.toml", manifest)), [3]);
    assert_eq!(lines(layers::manifest("cluster/commands/Cargo.toml", manifest)), NO_LINES);
    assert_eq!(lines(layers::crates(&Source::new("cluster/server/src/a.rs", "use stormglass_commands::main;\n"))), [1]);
}

#[test]
fn modules_that_import_one_way_or_only_in_tests_are_no_cycle() {
    let wal = Source::new(
        "engine/lsm/src/wal/mod.rs",
        "use crate::format::Key;\nuse super::format::Block;\nuse self::part::Part;\n",
    );
    let format = Source::new(
        "engine/lsm/src/format/mod.rs",
        "use super::key;\n#[cfg(test)]\nmod tests {\n    use crate::wal::Wal;\n}\n",
    );
    let inner = Source::new("engine/lsm/src/format/key.rs", "use super::block;\nuse crate::format::wal;\n");
    assert_eq!(layers::cycles(&[wal, format, inner]), []);
}

#[test]
fn a_file_without_a_header_or_with_too_short_a_one_is_found() {
    let found = |path: &str, text: &str| files::header(&Source::new(path, text)).is_some();
    assert!(found("engine/lsm/src/a.rs", "use x;\n//! Late.\n//! Too late.\n"));
    assert!(found("engine/lsm/src/a.rs", "//! One line.\n//!\nuse x;\n"));
    assert!(!found("engine/lsm/src/a.rs", "//! One line.\n//!\n//! And another.\nuse x;\n"));
    assert!(found("engine/tests/a.rs", "use x;\n"));
    assert!(!found("engine/lsm/src/format/record_tests.rs", "//! One line.\nuse x;\n"));
    assert!(!found("engine/tests/a.rs", "//! One line.\nuse x;\n"));
}

#[test]
fn a_file_of_601_lines_is_found() {
    assert_eq!(lines(files::length(&Source::new("engine/lsm/src/a.rs", &"x\n".repeat(601)))), [601]);
    assert_eq!(lines(files::length(&Source::new("engine/lsm/src/a.rs", &"x\n".repeat(600)))), NO_LINES);
}

#[test]
fn a_library_without_its_map_is_found() {
    let found = |path: &str, text: &str| files::map(&Source::new(path, text)).is_some();
    assert!(found("engine/lsm/src/lib.rs", "//! The engine.\n\n// the path of one write\n"));
    assert!(!found("engine/lsm/src/lib.rs", "//! The engine.\n//! ## Path of\n//! one write\n"));
    assert!(found("cluster/node/src/lib.rs", "//! The node, and its modules.\n"));
    assert!(!found("cluster/commands/src/lib.rs", "//! The commands, and their modules.\n"));
    assert!(found("reports/src/lib.rs", "//! Reports.\n"));
    assert!(!found("reports/src/lib.rs", "//! Reports, and its modules.\n"));
    assert!(!found("engine/lsm/src/wal/mod.rs", "//! No map is needed.\n"));
}

#[test]
fn banned_words_are_found_in_production_code_only() {
    let text = "a.unwrap();\nb.unwrap ( );\ntodo!();\nmy_todo!();\nlet c = \"dbg!\"; // unimplemented!()\ndbg!(d);\n#[cfg(test)]\nmod tests {\n    fn e() { f.unwrap(); todo!() }\n}\ng.unwrap_or(h);\n";
    assert_eq!(lines(words::banned(&Source::new("engine/lsm/src/a.rs", text))), [1, 2, 3, 6]);
    assert_eq!(lines(words::banned(&Source::new("engine/benches/a.rs", text))), NO_LINES);
}

#[test]
fn a_test_switch_on_anything_but_a_module_is_found() {
    let text = "#[cfg(test)]\nuse a;\nif cfg!(test) { b(); }\n#[cfg(any(test, feature = \"c\"))]\nfn d() {}\n#[cfg_attr(test, e)]\nfn f() {}\n#[cfg(test)]\n#[path = \"x.rs\"]\npub(crate) mod tests;\n#[cfg(madsim)]\nfn latest() {}\n";
    let mut found = lines(words::banned(&Source::new("engine/lsm/src/a.rs", text)));
    found.sort_unstable();
    assert_eq!(found, [1, 3, 4, 6]);
}

#[test]
fn a_select_that_is_not_biased_is_found() {
    let text =
        "tokio::select! {\n    biased;\n    x = y => {}\n}\ntokio::select! {\n    x = y => {}\n}\n// select! { }\n";
    assert_eq!(lines(words::banned(&Source::new("cluster/node/src/a.rs", text))), [5]);
}

#[test]
fn a_scenario_that_does_not_say_what_it_teaches_is_found() {
    let found = |text: &str| files::about("scenarios/a.yaml", text).is_some();
    assert!(found("name: a\n"));
    assert!(found("name: a\nabout:\nseed: 7\n"));
    assert!(found("name: a\nfaults:\n  about: no\n"));
    assert!(!found("name: a\nabout: b\n"));
    assert!(!found("name: a\nabout: >\n  b\nseed: 7\n"));
}
