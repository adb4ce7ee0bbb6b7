//! `files` has a link to each scenario of the folder above, and to no other. `UPDATE_TESTDATA=1` rewrites the links.
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

fn scenarios_in(folder: &Path) -> BTreeSet<String> {
    let names = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    names.filter(|name| name.ends_with(".yaml")).collect()
}

#[test]
fn the_library_links_to_every_scenario() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let links = folder.join("library/files");
    let scenarios = scenarios_in(folder);
    for name in scenarios.union(&scenarios_in(&links)) {
        let link = links.join(name);
        let expected = scenarios.contains(name).then(|| Path::new("../..").join(name));
        if std::env::var_os("UPDATE_TESTDATA").is_some() && link.read_link().ok() != expected {
            match &expected {
                Some(target) => symlink(target, &link).unwrap(),
                None => fs::remove_file(&link).unwrap(),
            }
        }
        assert_eq!(link.read_link().ok(), expected, "run `UPDATE_TESTDATA=1 cargo test -p stormglass-scenarios`");
        assert_eq!(link.exists(), expected.is_some(), "move {} to scenarios/", link.display());
    }
}
