//! The build script of the guests: it sets a `cfg` for each change of interface that the version under test has.
//!
//! The version comes from the lock file, so the line in `Cargo.toml` is all that has to change.

/// A crate, the release that changed its interface, and the name of the `cfg`.
const CHANGES: &[(&str, [u32; 3], &str)] = &[
    ("chitchat", [0, 12, 0], "envelopes"),
    ("chitchat", [0, 13, 0], "outcomes"),
    ("redb", [4, 2, 0], "entries"),
    ("redb", [5, 0, 0], "five"),
    ("slatedb", [0, 17, 0], "since_0_17"),
    ("slatedb", [0, 18, 0], "since_0_18"),
    ("tonic", [0, 14, 5], "since_0_14_5"),
    ("tonic", [0, 14, 7], "since_0_14_7"),
    ("tonic", [0, 14, 9], "since_0_14_9"),
];

fn main() {
    println!("cargo::rerun-if-changed=../Cargo.lock");
    let lock = std::fs::read_to_string("../Cargo.lock").expect("cargo writes the lock file before it builds");
    let tested = env!("CARGO_PKG_NAME").trim_end_matches("-guest");
    let (_, entry) = lock.split_once(&format!("name = \"{tested}\"\nversion = \"")).expect("a guest has its crate");
    let version: Vec<u32> = entry.split(['.', '-', '+', '"']).take(3).flat_map(str::parse).collect();
    for (_, since, name) in CHANGES.iter().filter(|(changed, ..)| *changed == tested) {
        println!("cargo::rustc-check-cfg=cfg({name})");
        if version[..] >= since[..] {
            println!("cargo::rustc-cfg={name}");
        }
    }
}
