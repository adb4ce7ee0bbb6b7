//! Finds a failing case for a mutant that the search missed, by running what is known to trigger it.
//!
//! Such a case shows that a check detects the bug, and gives `--replay` something to run. It does not count in the score.

use std::time::Duration;

use super::finder::{Finder, Finders, Finding};
use super::mutant::Mutant;
use crate::Failed;

/// Tries the previously recorded case. Then [searches](search).
pub(super) fn find(
    finders: &Finders,
    mutant: &Mutant,
    earlier: Option<&Finding>,
    time: Duration,
) -> Result<Option<Finding>, Failed> {
    if let Some(earlier) = earlier.filter(|earlier| !earlier.replay.is_empty())
        && finders.fails_again(earlier)?
    {
        return Ok(Some(earlier.clone()));
    }
    search(finders, mutant, earlier, time)
}

/// Runs the campaigns that the mutant or its earlier case names, for `time` in total.
pub(super) fn search(
    finders: &Finders,
    mutant: &Mutant,
    earlier: Option<&Finding>,
    time: Duration,
) -> Result<Option<Finding>, Failed> {
    let campaign = &mutant.definition.campaign;
    let mut scenarios = named_in(campaign, finders.scenarios());
    if let Some(failing) = earlier.and_then(|earlier| earlier.failing.as_ref()) {
        scenarios.extend(named_in(&failing.scenario, finders.scenarios()));
    }
    scenarios.sort();
    scenarios.dedup();
    match earlier.map(|earlier| earlier.finder).or_else(|| finder_of(campaign)) {
        _ if !scenarios.is_empty() => finders.only_scenarios(scenarios).look_with(vec![Finder::Library], time),
        // `storm crashes` runs both.
        Some(Finder::Crashes) => finders.look_with(vec![Finder::Crashes, Finder::Faults], time),
        Some(finder) => finders.look_with(vec![finder], time),
        None => Ok(None),
    }
}

/// The library scenarios that a text names, with or without their folder and extension.
fn named_in(text: &str, library: &[String]) -> Vec<String> {
    let stem = |word: &str| word.rsplit('/').next().unwrap_or(word).trim_end_matches(".yaml").to_string();
    let words: Vec<String> = text.split([' ', ',', ';', '`']).map(stem).collect();
    library.iter().filter(|scenario| words.contains(&stem(scenario))).cloned().collect()
}

fn finder_of(campaign: &str) -> Option<Finder> {
    campaign.split([' ', ';']).find_map(|word| match word {
        "swarm" => Some(Finder::Swarm),
        "crashes" => Some(Finder::Crashes),
        "consensus" => Some(Finder::Consensus),
        "transactions" => Some(Finder::Transactions),
        "threads" => Some(Finder::Threads),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_campaign_names_scenarios_or_a_finder() {
        let library = ["scenarios/a-b.yaml", "scenarios/a-b-c.yaml", "scenarios/d.yaml"].map(String::from);
        assert_eq!(
            named_in("storm fuzz scenarios/a-b.yaml; storm run d", &library),
            ["scenarios/a-b.yaml", "scenarios/d.yaml"]
        );
        assert_eq!(named_in("storm fuzz swarm", &library), [""; 0]);
        assert_eq!((finder_of("storm fuzz swarm"), finder_of("not known")), (Some(Finder::Swarm), None));
    }
}
