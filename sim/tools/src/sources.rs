//! Which files of the repository are the database: the engine, the node and the packages below the node.
//! Mutants, coverage and the lists of probes concern these files. A new package in `engine` or `cluster` is included by default.

/// The folders that do not run on a node's `World`, or stand above the node.
const EXCLUDED: [&str; 11] = [
    "engine/benches/",
    "engine/features/",
    "engine/fuzz/",
    "engine/world/",
    "cluster/benches/",
    "cluster/commands/",
    "cluster/dynamodb/",
    "cluster/schema/",
    "cluster/server/",
    "cluster/text/",
    "cluster/client/src/tls/",
];

/// The parts of those folders that belong to the database all the same.
const INCLUDED: [&str; 2] = ["engine/world/src/real/", "cluster/server/src/archive/"];

/// Whether `file`, a path from the root of the repository, is a source file of the database.
pub fn is_database(file: &str) -> bool {
    let is_below = |folders: &[&str]| folders.iter().any(|folder| file.starts_with(folder));
    let is_in_folder = is_below(&INCLUDED) || is_below(&["engine/", "cluster/"]) && !is_below(&EXCLUDED);
    is_in_folder && file.contains("/src/") && file.ends_with(".rs")
}
