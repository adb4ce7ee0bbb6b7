//! Empty: the manifest lists the tests.
//! `cargo package --workspace` fails on a package that has no target inside its folder.
