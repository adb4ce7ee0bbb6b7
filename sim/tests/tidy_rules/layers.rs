//! Dependencies point one way: `engine <- cluster <- sim -> reports`, and from package to package as in `LAYERS`.
//!
//! ```text
//!   engine    uses no cluster, sim, reports, madsim       cluster   uses no sim, reports, madsim
//!   reports   uses no other workspace crate, no madsim    sim       may use them all
//!   world, schema, text, runtime, check, harness          use neither the database nor sim
//!   world::real   is used only in tests and where a program chooses its world; see `real_world`
//!   crate::a -> crate::b -> ... -> crate::a               an import cycle: every location is reported
//! ```
//!
//! Cycles are checked between the top-level modules of a crate. A re-export in `lib.rs` counts as the module that it comes from.

use std::collections::{BTreeMap, VecDeque};

use super::Violation;
use super::source::{Source, package_of, paths};

/// The folder of each package, lowest first, with the names that the packages before it must not use.
const LAYERS: &[(&str, &[&str])] = &[
    ("engine/features", &["stormglass_features"]),
    ("engine/world", &["stormglass_world"]),
    ("cluster/text", &["stormglass_text"]),
    ("reports", &["stormglass_reports", "reports"]),
    ("scenarios/library", &["stormglass_scenarios"]),
    ("sim/runtime", &["stormglass_runtime"]),
    ("sim/check", &["stormglass_check"]),
    ("sim/syscalls", &["stormglass_syscalls"]),
    ("sim/harness", &["stormglass_harness"]),
    ("cluster/model", &["stormglass_model"]),
    ("cluster/raft", &["stormglass_raft"]),
    ("cluster/metadata", &["stormglass_metadata"]),
    ("cluster/protocol", &["stormglass_protocol"]),
    ("cluster/client", &["stormglass_client"]),
    ("cluster/schema", &["stormglass_schema", "jsonschema"]),
    ("engine/lsm", &["stormglass_engine", "engine"]),
    ("engine", &[]),
    ("cluster/group", &["stormglass_group"]),
    ("cluster/node", &["stormglass_node", "cluster"]),
    ("cluster/dynamodb", &["stormglass_dynamodb"]),
    ("cluster/server", &["stormglass_server"]),
    ("cluster/commands", &["stormglass_commands"]),
    ("cluster", &[]),
    ("sim/runner", &["stormglass_runner"]),
    ("sim/dynamodb", &["stormglass_sim_dynamodb"]),
    ("sim/tools", &["stormglass_tools"]),
    ("sim/planning", &["stormglass_planning"]),
    ("sim/cli", &["stormglass_sim_cli"]),
    ("sim/mutants", &[]),
    ("sim", &["sim"]),
];

/// The position of a package in `LAYERS`.
pub(crate) fn layer(package: &str) -> Option<usize> {
    LAYERS.iter().position(|(folder, _)| *folder == package)
}

/// Whether `package` must not name the crate `name`.
fn is_forbidden(package: &str, name: &str) -> bool {
    let Some((owner, _)) = LAYERS.iter().find(|(_, names)| names.contains(&name)) else {
        return match name {
            "madsim" => !package.starts_with("sim"),
            "clap" => {
                package.starts_with("cluster")
                    && (layer("cluster/model")..layer("cluster/server")).contains(&layer(package))
            }
            _ => false,
        };
    };
    let usable: &[&str] = match package.split('/').next() {
        Some("engine") => &["engine"],
        Some("cluster") => &["engine", "cluster"],
        Some("reports") => &["engine/features", "reports"],
        _ => &["engine", "cluster", "reports", "scenarios", "sim"],
    };
    layer(owner) > layer(package) || !usable.iter().any(|folder| owner.starts_with(folder))
}

/// Code that names a crate above its own.
pub(crate) fn crates(source: &Source) -> Vec<Violation> {
    let lines: Vec<(usize, &str)> = source.code.lines().enumerate().map(|(index, line)| (index + 1, line)).collect();
    let mut violations = Vec::new();
    for (line, path) in paths(&lines) {
        let first = path.split("::").next().unwrap_or_default().trim();
        if is_forbidden(source.package(), first) {
            violations.push(upward(&source.path, line, source.package(), first));
        }
    }
    violations
}

/// A manifest that depends on a crate above its own, in any kind of dependency.
pub(crate) fn manifest(path: &str, text: &str) -> Vec<Violation> {
    let package = package_of(path);
    let (mut violations, mut in_dependencies) = (Vec::new(), false);
    for (index, line) in text.lines().enumerate() {
        let line = line.trim();
        let mut names = line.split(['=', '.', ' ']).take(1).collect::<Vec<_>>();
        if let Some(section) = line.strip_prefix('[') {
            let section = section.trim_end_matches(']');
            in_dependencies = section.split('.').any(|part| part.ends_with("dependencies"));
            names = section.rsplit('.').take(1).collect();
        }
        for name in names {
            let name = name.trim_matches('"');
            if in_dependencies && is_forbidden(package, &name.replace('-', "_")) {
                violations.push(upward(path, index + 1, package, name));
            }
        }
    }
    violations
}

fn upward(path: &str, line: usize, package: &str, named: &str) -> Violation {
    let remedy = format!(
        "`{package}` must not depend on `{named}`, which belongs to a higher layer; move the code that needs it up, or pass it in \
         through a trait"
    );
    Violation::new(path, line, remedy)
}

/// Code that names the real world anywhere but where a program is wired.
pub(crate) fn real_world(source: &Source) -> Vec<Violation> {
    let roots = [
        "engine/lsm/src/world.rs",
        "engine/lsm/src/open.rs",
        "cluster/protocol/src/network/",
        "cluster/node/src/world.rs",
        "cluster/client/src/seeds.rs",
        "cluster/client/src/builder.rs",
        "cluster/client/src/lib.rs",
        "cluster/client/src/tls/",
        "cluster/server/",
        "cluster/commands/",
        "sim/cli/src/syscalls.rs",
        "sim/cli/src/amplify.rs",
        "sim/tools/src/real/",
        "sim/tools/src/syscalls/real.rs",
        "sim/tools/src/threads/",
    ];
    if roots.iter().any(|root| source.path.starts_with(root)) {
        return Vec::new();
    }
    let named = paths(&source.production_lines()).into_iter().filter(|(_, path)| {
        let segments: Vec<&str> = path.split("::").map(str::trim).collect();
        segments
            .windows(2)
            .any(|pair| matches!(pair, ["world" | "stormglass_world", "real"] | ["stormglass_protocol", "network"]))
    });
    let remedy = "only a program may use `world::real`; make this code generic over `World`, or over the part of it that it needs";
    named.map(|(line, _)| Violation::new(&source.path, line, remedy)).collect()
}

/// Import cycles between the top-level modules of one crate. `sources` are the files of that crate.
pub(crate) fn cycles(sources: &[Source]) -> Vec<Violation> {
    let reexports = reexports(sources);
    // (importer, imported) -> the location of the first such import
    let mut imports: BTreeMap<(String, String), (String, usize)> = BTreeMap::new();
    for source in sources {
        let Some(module) = module_of(&source.path) else { continue };
        let Some(top) = module.first().cloned() else { continue };
        for (line, path) in paths(&source.production_lines()) {
            let Some(name) = name_at_root(&module, &path) else { continue };
            let imported = reexports.get(&name).cloned().unwrap_or(name);
            // The node's context holds the coordinator, whose protocols take the context as an argument.
            let is_owner = source.package() == "cluster/node" && top == "context" && imported == "coordinator";
            if imported != top && !is_owner {
                imports.entry((top.clone(), imported)).or_insert_with(|| (source.path.clone(), line));
            }
        }
    }
    let mut starts: Vec<&str> = imports.keys().map(|(from, _)| from.as_str()).collect();
    starts.dedup();
    let report = |cycle: Vec<&str>| {
        let locations: Vec<_> =
            cycle.windows(2).map(|pair| &imports[&(pair[0].to_string(), pair[1].to_string())]).collect();
        let others: Vec<String> = locations[1..].iter().map(|(path, line)| format!("{path}:{line}")).collect();
        let remedy = format!(
            "import cycle {} (here, and at {}); move the shared code into one of these modules, or into a new one",
            cycle.join(" -> "),
            others.join(", ")
        );
        Violation::new(&locations[0].0, locations[0].1, remedy)
    };
    starts.into_iter().filter_map(|start| shortest_cycle(start, &imports)).map(report).collect()
}

/// The shortest cycle through `start` and modules that sort after it, so that no cycle is reported twice.
fn shortest_cycle<'a, T>(start: &'a str, imports: &'a BTreeMap<(String, String), T>) -> Option<Vec<&'a str>> {
    let (mut queue, mut visited) = (VecDeque::from([vec![start]]), Vec::new());
    while let Some(route) = queue.pop_front() {
        for (_, to) in imports.keys().filter(|(from, to)| route.last() == Some(&from.as_str()) && to.as_str() >= start)
        {
            let longer = [&route[..], &[to.as_str()]].concat();
            if to == start {
                return Some(longer);
            }
            if !visited.contains(&to) {
                visited.push(to);
                queue.push_back(longer);
            }
        }
    }
    None
}

/// The re-exports of `lib.rs`: name -> top-level module.
fn reexports(sources: &[Source]) -> BTreeMap<String, String> {
    let mut names = BTreeMap::new();
    for source in sources.iter().filter(|source| source.path.ends_with("/src/lib.rs")) {
        for (_, path) in paths(&source.production_lines()) {
            let segments: Vec<&str> = path.trim_start_matches("crate::").split("::").collect();
            if let [top, .., name] = segments[..] {
                names.insert(name.to_string(), top.to_string());
            }
        }
    }
    names
}

/// The module path of a library's file: `engine/src/wal/recovery.rs` is `wal::recovery`; `None` for roots and binaries.
fn module_of(path: &str) -> Option<Vec<String>> {
    let (_, inside) = path.split_once("/src/")?;
    if inside == "lib.rs" || inside.starts_with("bin/") || inside == "main.rs" {
        return None;
    }
    let inside = inside.trim_end_matches(".rs").trim_end_matches("/mod");
    Some(inside.split('/').map(str::to_string).collect())
}

/// The first name below the crate's root that a path leads to, seen from a module; `None` when it does not go there.
fn name_at_root(module: &[String], path: &str) -> Option<String> {
    let mut segments = path.split("::").map(str::trim).peekable();
    if segments.next_if_eq(&"crate").is_none() {
        let mut depth = module.len();
        while segments.next_if_eq(&"super").is_some() {
            depth = depth.checked_sub(1)?;
        }
        // Without a single `super` the path begins here or with another crate.
        if depth > 0 {
            return None;
        }
    }
    segments.next().filter(|name| *name != "self" && *name != "*").map(str::to_string)
}
