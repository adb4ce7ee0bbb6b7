//! Lists the scenarios in `files` for `src/lib.rs`.
//!
//! In the repository they are symbolic links, which `cargo package` replaces with their targets. One link to the whole folder would not
//! do, because Cargo skips a folder that has a manifest.

use std::error::Error;
use std::fmt::Write as _;
use std::path::Path;
use std::{env, fs};

fn main() -> Result<(), Box<dyn Error>> {
    let folder = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("files");
    println!("cargo::rerun-if-changed=files");
    let mut names = Vec::new();
    for entry in fs::read_dir(&folder)? {
        let name = entry?.file_name().into_string().map_err(|name| format!("{name:?} is not UTF-8: rename it"))?;
        names.extend(name.strip_suffix(".yaml").map(str::to_string));
    }
    names.sort();
    let mut list = String::from("&[\n");
    for name in names {
        let path = folder.join(format!("{name}.yaml"));
        // The link of a deleted scenario dangles.
        if path.exists() {
            writeln!(list, "    Scenario {{ name: {name:?}, text: include_str!({path:?}) }},")?;
        }
    }
    list.push_str("]\n");
    fs::write(Path::new(&env::var("OUT_DIR")?).join("library.rs"), list)?;
    Ok(())
}
