//! Locates `llvm-profdata` and `llvm-cov`, and checks that they are new enough for the compiler before minutes are spent on a build.
//!
//! ```text
//!   --llvm DIR, or STORM_LLVM  ─▶  lib/rustlib/HOST/bin of the toolchain (rustup component add llvm-tools)  ─▶  PATH
//! ```

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::Failed;

/// The paths of the two tools.
#[derive(Debug)]
pub(super) struct Tools {
    pub(super) profdata: PathBuf,
    pub(super) cov: PathBuf,
}

impl Tools {
    pub(super) fn find(given: Option<&Path>) -> Result<Self, Failed> {
        let compiler = asked(Command::new(rustc()).arg("-vV"))?;
        let needed = version(&compiler);
        let folders = match given {
            Some(folder) => vec![folder.to_path_buf()],
            None => folders()?,
        };
        let Some(tools) = folders.iter().find_map(|folder| Self::of(folder)) else {
            let where_to = given.map_or_else(String::new, |folder| format!(" in {}", folder.display()));
            return Err(Failed::environment(format!(
                "llvm-profdata and llvm-cov not found{where_to}: run `rustup component add llvm-tools`; without \
                 rustup, install LLVM {} and pass its bin directory with --llvm",
                needed.map_or_else(|| "(the compiler's version)".to_string(), |needed| format!("{needed} or newer"))
            )));
        };
        // Query llvm-cov, because an old llvm-profdata has no `--version`.
        let found = version(&asked(Command::new(&tools.cov).arg("--version"))?);
        match (found, needed) {
            (Some(found), Some(needed)) if found < needed => Err(Failed::environment(format!(
                "{} is from LLVM {found} and cannot read LLVM {needed} coverage data: run `rustup component add \
                 llvm-tools`, or pass the bin directory of a newer LLVM with --llvm",
                tools.cov.display()
            ))),
            _ => Ok(tools),
        }
    }

    fn of(folder: &Path) -> Option<Self> {
        let program = |name: &str| folder.join(format!("{name}{}", std::env::consts::EXE_SUFFIX));
        let tools = Self { profdata: program("llvm-profdata"), cov: program("llvm-cov") };
        (tools.profdata.is_file() && tools.cov.is_file()).then_some(tools)
    }
}

fn rustc() -> PathBuf {
    std::env::var_os("RUSTC").map_or_else(|| PathBuf::from("rustc"), PathBuf::from)
}

/// The toolchain's tool directory, followed by those in PATH.
fn folders() -> Result<Vec<PathBuf>, Failed> {
    let libraries = asked(Command::new(rustc()).args(["--print", "target-libdir"]))?;
    let mut folders = vec![Path::new(libraries.trim()).with_file_name("bin")];
    folders.extend(std::env::var_os("PATH").iter().flat_map(std::env::split_paths));
    Ok(folders)
}

/// Runs a command and returns its standard output.
pub(super) fn asked(command: &mut Command) -> Result<String, Failed> {
    let name = command.get_program().to_string_lossy().into_owned();
    let ended = command.stdin(Stdio::null()).output();
    let ended = ended.map_err(|error| Failed::environment(format!("{name}: {error}")))?;
    if ended.status.success() {
        return Ok(String::from_utf8_lossy(&ended.stdout).into_owned());
    }
    let errors = String::from_utf8_lossy(&ended.stderr);
    Err(Failed::environment(format!("{name} failed ({}): {}", ended.status, errors.trim())))
}

/// The major version after `LLVM version`.
fn version(text: &str) -> Option<u32> {
    let (_, behind) = text.split_once("LLVM version")?;
    behind.trim_start_matches([':', ' ']).split('.').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compiler_and_tools_tell_their_version_in_the_same_words() {
        assert_eq!(version("release: 1.95.0\nLLVM version: 22.1.2\n"), Some(22));
        assert_eq!(version("LLVM (http://llvm.org/):\n  LLVM version 9.0.1-rust\n  Optimized build.\n"), Some(9));
        assert_eq!(version("rustc 1.95.0"), None);
    }

    #[test]
    fn missing_tools_are_reported_with_a_remedy() {
        let folder = tempfile::tempdir().expect("create a temporary directory");
        let failed = Tools::find(Some(folder.path())).expect_err("the tools are missing");
        let is_told = |word: &str| failed.message.contains(word);
        assert_eq!(failed.code, 3);
        assert!(
            is_told(&folder.path().display().to_string()) && is_told("rustup component add llvm-tools"),
            "{failed:?}"
        );
    }
}
