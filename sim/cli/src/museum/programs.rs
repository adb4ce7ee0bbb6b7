//! Decides which program runs a mutant, and builds it on first use.
//!
//! All mutants that fit behind the switch share one program. Each other mutant gets its own.

use std::collections::BTreeMap;
use std::path::Path;

use indicatif::ProgressBar;

use super::MUSEUM;
use super::anchor::{Anchors, Files, Site};
use super::finder::Finders;
use super::mutant::Mutant;
use super::scratch::{Built, Scratch};
use super::switch;
use crate::Failed;

/// The source tree and the sites of mutants in it, by number.
pub(super) struct Mutations {
    files: Files,
    switched: BTreeMap<u32, Vec<Site>>,
    separate: BTreeMap<u32, Vec<Site>>,
}

impl Mutations {
    /// Fails with a list of all mutants that no longer apply.
    pub(super) fn locate(files: Files, mutants: &[Mutant]) -> Result<Self, Failed> {
        let anchors = Anchors::of(&files).map_err(Failed::usage)?;
        let (mut switched, mut separate, mut stale) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
        for mutant in mutants {
            match anchors.sites(mutant) {
                Ok(sites) => {
                    let is_separate = mutant.definition.own_build || sites.iter().any(|site| site.block.is_none());
                    if is_separate { &mut separate } else { &mut switched }.insert(mutant.number, sites);
                }
                Err(why) => stale.push(format!("{MUSEUM}/{}.yaml no longer applies: {why}", mutant.name)),
            }
        }
        if !stale.is_empty() {
            return Err(Failed::usage(format!("{}\nUpdate each edit to the current code.", stale.join("\n"))));
        }
        Ok(Self { files, switched, separate })
    }

    pub(super) fn own_builds(&self) -> usize {
        self.separate.len()
    }

    pub(super) fn needs_own_build(&self, mutant: &Mutant) -> bool {
        self.separate.contains_key(&mutant.number)
    }

    fn all_switched(&self) -> Files {
        let sites = self.switched.iter().flat_map(|(number, sites)| sites.iter().map(|site| (*number, site)));
        switch::switched(&self.files, sites)
    }
}

/// See the module.
pub(super) struct Programs {
    scratch: Scratch,
    mutations: Mutations,
    source_hash: String,
    shared: Option<Built>,
}

impl Programs {
    pub(super) fn new(scratch: Scratch, mutations: Mutations) -> Result<Self, Failed> {
        Ok(Self { source_hash: scratch.hash()?, scratch, mutations, shared: None })
    }

    pub(super) fn source_hash(&self) -> &str {
        &self.source_hash
    }

    pub(super) fn out(&self) -> &Path {
        self.scratch.out()
    }

    /// Whether a mutant is behind the switch of the shared program.
    pub(super) fn is_switched(&self, mutant: &Mutant) -> bool {
        !self.mutations.needs_own_build(mutant)
    }

    /// The campaigns of a program with this mutant active, and the seconds that its build took. The inner error is the compiler's output
    /// for a mutant with its own build.
    pub(super) fn finders(
        &mut self,
        mutant: &Mutant,
        bar: &ProgressBar,
    ) -> Result<Result<(Finders, f64), String>, Failed> {
        bar.set_message("building");
        let built = match self.mutations.separate.get(&mutant.number) {
            Some(sites) => self.build(&switch::applied(&self.mutations.files, sites), mutant.number)?,
            None => Ok(self.shared()?),
        };
        bar.set_message(mutant.name.clone());
        match built {
            Ok(Built { storm, seconds }) => {
                let finders = Finders::of(storm, mutant.number, self.scratch.source())?;
                let Mutations { switched, separate, .. } = &self.mutations;
                let sites =
                    switched.get(&mutant.number).or(separate.get(&mutant.number)).filter(|sites| !sites.is_empty());
                // The control has no sites, and meets every finder.
                let finders = match sites {
                    Some(sites) => finders.reaching(sites.iter().map(|site| &site.file[..])),
                    None => finders,
                };
                Ok(Ok((finders, seconds)))
            }
            Err(why) => Ok(Err(why)),
        }
    }

    fn shared(&mut self) -> Result<Built, Failed> {
        if let Some(built) = &self.shared {
            return Ok(Built { seconds: 0.0, ..built.clone() });
        }
        let built = self.build(&self.mutations.all_switched(), 0)?.map_err(|why| {
            Failed::usage(format!(
                "the mutants do not compile; `active_mutant(..) == N` above an error names its mutant:\n{why}"
            ))
        })?;
        Ok(self.shared.insert(built).clone())
    }

    fn build(&self, mutated: &Files, number: u32) -> Result<Result<Built, String>, Failed> {
        // Results from different sources are not comparable.
        if self.scratch.hash()? != self.source_hash {
            return Err(Failed::usage("the source tree changed during the run: run the command again"));
        }
        self.scratch.build(mutated, number)
    }
}
