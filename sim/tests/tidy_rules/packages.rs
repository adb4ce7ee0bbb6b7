//! Every package can be published under a name that begins with `stormglass`, and is small enough to compile beside others.
//!
//! The exceptions are the facades, whose names belong to others on crates.io, and `mutants`, which needs a checkout.

use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::Violation;
use super::source::Source;

const FACADES: [&str; 3] = ["cluster", "engine", "sim"];

/// The maximum size of a package, with its tests.
const LINES_MAX: usize = 45_000;

/// A member of the workspace, as `cargo metadata` describes it.
#[derive(Deserialize)]
pub(crate) struct Package {
    name: String,
    manifest_path: PathBuf,
    /// The permitted registries; `None` permits all.
    publish: Option<Vec<String>>,
    dependencies: Vec<Dependency>,
}

#[derive(Deserialize)]
struct Dependency {
    /// The name of the package, not its alias.
    name: String,
}

impl Package {
    pub(crate) fn folder(&self) -> &Path {
        self.manifest_path.parent().unwrap()
    }
}

/// What keeps a package from being published, or would publish it by mistake.
pub(crate) fn publishing(package: &Package) -> Vec<Violation> {
    let mut remedies = Vec::new();
    if FACADES.contains(&package.name.as_str()) || package.name == "mutants" {
        if package.publish.is_none() {
            remedies.push("this package is not published; add `publish = false`".to_string());
        }
    } else {
        if package.publish.is_some() {
            remedies.push("only the facades and `mutants` are unpublished; remove `publish`".to_string());
        }
        if !package.name.starts_with("stormglass") {
            remedies.push(format!("name the package `stormglass-{}`", package.name));
        }
        for facade in package.dependencies.iter().filter(|dependency| FACADES.contains(&dependency.name.as_str())) {
            remedies.push(format!("`{}` is a facade; depend on the package that it re-exports", facade.name));
        }
    }
    remedies.into_iter().map(|remedy| Violation::new(&package.manifest_path.to_string_lossy(), 1, remedy)).collect()
}

/// A package that is too large. `sources` are its files.
pub(crate) fn size(sources: &[Source]) -> Option<Violation> {
    let lines: usize = sources.iter().map(|source| source.text.lines().count()).sum();
    (lines > LINES_MAX).then(|| {
        let remedy = format!("the package has {lines} lines, and the limit is {LINES_MAX}; split it by responsibility");
        Violation::new(&format!("{}/Cargo.toml", sources[0].package()), 1, remedy)
    })
}

#[test]
fn a_wrong_name_a_published_facade_and_a_dependency_on_one_are_found() {
    let found = |name: &str, is_published: bool, dependency: &str| {
        let package = Package {
            name: name.to_string(),
            manifest_path: PathBuf::new(),
            publish: (!is_published).then(Vec::new),
            dependencies: vec![Dependency { name: dependency.to_string() }],
        };
        publishing(&package).len()
    };
    assert_eq!(found("stormglass-raft", true, "stormglass-engine"), 0);
    assert_eq!(found("sim", false, "engine"), 0);
    assert_eq!(found("stormglass-raft", true, "engine"), 1);
    assert_eq!(found("stormglass-raft", false, "bytes"), 1);
    assert_eq!(found("raft", true, "bytes"), 1);
    assert_eq!(found("sim", true, "bytes"), 1);
}

#[test]
fn a_package_of_45001_lines_is_found() {
    let file = |lines: usize| Source::new("engine/lsm/src/a.rs", &"\n".repeat(lines));
    assert_eq!(size(&[file(25_000), file(20_000)]), None);
    assert_eq!(size(&[file(25_000), file(20_001)]).unwrap().path, "engine/lsm/Cargo.toml");
}
