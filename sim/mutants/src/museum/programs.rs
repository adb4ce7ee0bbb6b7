//! Builds the programs that run the mutants.
//!
//! All mutants that fit behind the switch share one program, which is kept for as long as it has those that a command asks for. Mutants
//! that the compiler rejects are taken out, and the build goes on from that package. Each mutant without a switch gets its own program.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use indicatif::ProgressBar;
use serde::{Deserialize, Serialize};
use serde_json::json;
use xxhash_rust::xxh3::xxh3_64;

use super::anchor::{Anchors, Files, Site};
use super::finder::Finders;
use super::mutant::Mutant;
use super::scratch::{Diagnostic, Scratch};
use super::switch::{self, Branch};
use super::{MUSEUM, failed_at, journal};
use crate::{Failed, print, progress};

/// The source tree and the mutants in it, by number.
#[derive(Default)]
pub(super) struct Mutations {
    files: Files,
    branches: Vec<Branch>,
    separate: BTreeMap<u32, Vec<Site>>,
    hashes: BTreeMap<u32, String>,
}

impl Mutations {
    /// Leaves out the mutants that no longer apply, and fails with a list of those among `needed`.
    pub(super) fn locate(files: Files, mutants: &[Mutant], needed: &[Mutant]) -> Result<Self, Failed> {
        let anchors = Anchors::of(&files).map_err(Failed::usage)?;
        let mut found = Self::default();
        let mut stale = String::new();
        for mutant @ Mutant { name, number, .. } in mutants {
            match anchors.sites(mutant) {
                Ok(sites) if mutant.definition.own_build || sites.iter().any(|site| site.block.is_none()) => {
                    found.separate.insert(*number, sites);
                }
                Ok(sites) => {
                    found.branches.extend(sites.iter().filter_map(|site| Branch::of_site(&files, *number, site)));
                    found.branches.extend(mutant.mechanical.clone());
                    found.hashes.insert(*number, mutant.hash());
                }
                Err(why) if needed.iter().any(|needed| needed.number == *number) => {
                    stale += &format!("{MUSEUM}/{name}.yaml no longer applies: {why}\n");
                }
                Err(_) => {}
            }
        }
        if !stale.is_empty() {
            return Err(Failed::usage(stale + "Update each edit to the current code."));
        }
        Ok(Self { files, ..found })
    }

    pub(super) fn needs_own_build(&self, mutant: &Mutant) -> bool {
        self.separate.contains_key(&mutant.number)
    }
}

/// What the shared program was built from: `OUT/program.json`.
#[derive(Default, Serialize, Deserialize)]
struct Contents {
    source: String,
    profile: String,
    /// The hashes of its mutants, and the errors of those among them that were taken out.
    mutants: BTreeMap<u32, String>,
    rejected: BTreeMap<u32, String>,
    /// A hash of the database's files with all those mutants.
    switched: u64,
}

/// The built programs.
pub(super) struct Programs {
    scratch: Scratch,
    mutations: Mutations,
    contents: Contents,
    /// The compiler's errors for each mutant with its own build.
    own_errors: BTreeMap<u32, String>,
    pub(super) build_seconds: f64,
}

impl Programs {
    pub(super) fn build(
        scratch: Scratch,
        mutations: Mutations,
        profile: &str,
        needed: &[Mutant],
        is_json: bool,
    ) -> Result<Self, Failed> {
        let started = Instant::now();
        let bar = progress::bar(is_json, None, "{spinner} {elapsed} building {wide_msg}");
        bar.enable_steady_tick(Duration::from_secs(1));
        let source = scratch.hash(&mutations.files);
        let path = scratch.out().join("program.json");
        let mut contents: Contents = journal::read(&[&path])?.pop().unwrap_or_default();
        let has = |mutant: &Mutant| contents.mutants.get(&mutant.number) == mutations.hashes.get(&mutant.number);
        if !(contents.source == source
            && contents.profile == profile
            && needed.iter().all(has)
            && scratch.program(0).exists())
        {
            std::fs::write(&path, "").map_err(failed_at(&path))?;
            let switched = hash(&switch::switched(&mutations.files, &mutations.branches));
            // Trying the rejected mutants again would recompile the database after each change to the simulator.
            let rejected = if contents.switched == switched { contents.rejected } else { BTreeMap::new() };
            contents =
                Contents { source, profile: profile.into(), mutants: mutations.hashes.clone(), rejected, switched };
            build_shared(&scratch, &mutations, &mut contents, &bar)?;
            journal::append(&path, [&contents])?;
        }
        let mut own_errors = BTreeMap::new();
        for Mutant { name, number, .. } in needed.iter().filter(|mutant| mutations.needs_own_build(mutant)) {
            bar.set_message(name.clone());
            let mutated = switch::applied(&mutations.files, &mutations.separate[number]);
            for error in scratch.build(&mutated, *number, profile)? {
                own_errors.entry(*number).or_insert(error.text);
            }
        }
        bar.finish_and_clear();
        Ok(Self { scratch, mutations, contents, own_errors, build_seconds: started.elapsed().as_secs_f64() })
    }

    pub(super) fn source_hash(&self) -> &str {
        &self.contents.source
    }

    /// Identifies the shared program. Its times and its counts of switches hold for no other.
    pub(super) fn id(&self) -> String {
        format!("{:016x}", hash(&self.contents))
    }

    pub(super) fn out(&self) -> &Path {
        self.scratch.out()
    }

    /// Whether a mutant is behind the switch of the shared program.
    pub(super) fn is_switched(&self, mutant: &Mutant) -> bool {
        self.contents.mutants.contains_key(&mutant.number) && self.error(mutant).is_none()
    }

    /// The compiler's error, if the mutant does not compile.
    pub(super) fn error(&self, mutant: &Mutant) -> Option<&String> {
        self.contents.rejected.get(&mutant.number).or(self.own_errors.get(&mutant.number))
    }

    /// The campaigns of a program with this mutant active. Fails if the mutant does not compile.
    pub(super) fn compiled(&self, mutant: &Mutant) -> Result<Finders, Failed> {
        if let Some(why) = self.error(mutant) {
            return Err(Failed::usage(format!("{} does not compile:\n{why}", mutant.name)));
        }
        let own = self.mutations.separate.get(&mutant.number);
        let branches = self.mutations.branches.iter().filter(|branch| branch.number == mutant.number);
        let mut files: Vec<&str> = branches.map(|branch| branch.file.as_str()).collect();
        files.extend(own.into_iter().flatten().map(|site| site.file.as_str()));
        let storm = self.scratch.program(own.map_or(0, |_| mutant.number));
        Finders::of(storm, mutant.number, self.scratch.source(), &files)
    }

    /// Prints the result of `--build`, which fails if a hand-written mutant does not compile.
    pub(super) fn report(&self, mutants: &[Mutant], is_json: bool) -> ExitCode {
        let errors: BTreeMap<_, _> =
            mutants.iter().filter_map(|mutant| Some((&mutant.name, self.error(mutant)?))).collect();
        let count = mutants.iter().filter(|mutant| !mutant.is_control() && self.is_switched(mutant)).count();
        let program = self.scratch.program(0).display().to_string();
        if is_json {
            print(&json!({ "program": program, "built": count, "unbuildable": errors }).to_string());
        } else {
            errors.iter().for_each(|(name, why)| print(&format!("{name} does not compile: {}", why.trim_end())));
            print(&format!("{count} mutants are in {program}"));
        }
        let is_broken = mutants.iter().any(|mutant| mutant.mechanical.is_none() && self.error(mutant).is_some());
        ExitCode::from(if is_broken { 2 } else { 0 })
    }
}

fn hash(value: &impl Serialize) -> u64 {
    xxh3_64(json!(value).to_string().as_bytes())
}

fn build_shared(
    scratch: &Scratch,
    mutations: &Mutations,
    contents: &mut Contents,
    bar: &ProgressBar,
) -> Result<(), Failed> {
    let mut branches = mutations.branches.clone();
    loop {
        let rejected_before = contents.rejected.len();
        bar.set_message(format!("the mutants; {rejected_before} do not compile"));
        branches.retain(|branch| !contents.rejected.contains_key(&branch.number));
        let mutated = switch::switched(&mutations.files, &branches);
        let errors = scratch.build(&mutated, 0, &contents.profile)?;
        let Some(first) = errors.first() else { return Ok(()) };
        for Diagnostic { text, offsets } in &errors {
            let blamed = offsets.iter().filter_map(|(file, offsets)| Some(switch::blame(mutated.get(file)?, offsets)));
            for number in blamed.flatten() {
                contents.rejected.entry(number).or_insert_with(|| text.clone());
            }
        }
        if contents.rejected.len() == rejected_before {
            return Err(Failed::usage(format!("{} does not compile:\n{}", scratch.source().display(), first.text)));
        }
    }
}
