//! Former scenario names, which scripts and saved replay commands may still use.
//! The table is `aliases.txt`.

const TABLE: &str = include_str!("../files/aliases.txt");

/// The current name of the scenario that was called `former`; `None` for any other name.
///
/// It also covers the scenarios in `real/`, which are not in the library.
pub fn renamed(former: &str) -> Option<&'static str> {
    aliases().find(|(_, alias)| *alias == former).map(|(current, _)| current)
}

/// Each current name with a former one.
fn aliases() -> impl Iterator<Item = (&'static str, &'static str)> {
    TABLE.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).map(|line| {
        let (current, former) =
            line.split_once(' ').expect("a test checks that each line of aliases.txt has two names");
        (current, former.trim())
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::*;
    use crate::{LIBRARY, named};

    fn is_in_real_folder(name: &str) -> bool {
        Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../real/{name}.yaml")).exists()
    }

    #[test]
    fn every_alias_resolves() {
        for (current, former) in aliases() {
            assert!(!former.is_empty() && !former.contains(' '), "aliases.txt: expected one name after `{current}`");
            let resolves = named(former).is_some_and(|scenario| scenario.name == current);
            assert!(resolves || is_in_real_folder(current), "aliases.txt: there is no scenario `{current}`");
        }
        assert_eq!(renamed("a-cut-off-minority-refuses"), Some("network-minority-partition"));
    }

    #[test]
    fn no_alias_shadows_a_name_or_another_alias() {
        let mut taken: BTreeSet<&str> = LIBRARY.iter().map(|scenario| scenario.name).collect();
        for (_, former) in aliases() {
            assert!(taken.insert(former) && !is_in_real_folder(former), "aliases.txt: the name `{former}` is taken");
        }
    }

    #[test]
    fn every_current_name_resolves_to_itself() {
        for scenario in LIBRARY {
            assert_eq!(named(scenario.name), Some(scenario));
        }
        assert_eq!(named("no-such-scenario"), None);
    }
}
