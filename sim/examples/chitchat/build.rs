//! Tells the guest which transport interface the chitchat version under test has.
//! It builds with 0.10 and later.

fn main() {
    println!("cargo::rerun-if-changed=../Cargo.toml\ncargo::rustc-check-cfg=cfg(envelopes, outcomes)");
    let manifest = std::fs::read_to_string("../Cargo.toml").expect("the workspace has a manifest");
    let minor =
        manifest.lines().find_map(|line| line.strip_prefix("chitchat = \"=0.")?.split('.').next()?.parse().ok());
    for (since, name) in [(12, "envelopes"), (13, "outcomes")] {
        if minor.is_none_or(|minor: u32| minor >= since) {
            println!("cargo::rustc-cfg={name}");
        }
    }
}
