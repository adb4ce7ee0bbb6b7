//! Tells the guest whether the redb version under test has the interface of 5.0.
//! It builds with 4.0 and later.

fn main() {
    println!("cargo::rerun-if-changed=../Cargo.toml\ncargo::rustc-check-cfg=cfg(five)");
    let manifest = std::fs::read_to_string("../Cargo.toml").expect("the workspace has a manifest");
    if !manifest.contains("redb = \"=4.") {
        println!("cargo::rustc-cfg=five");
    }
}
