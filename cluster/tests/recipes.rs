//! Runs every example in the wide-column manual and the recipes in order, and compares the output.

use std::path::Path;
use std::process::Command;

use crate::support::{ClusterFiles, STORMGLASS, Server, free_ports, lacks};

/// Runs the examples of a page against three nodes.
fn shows_what_happens(page: &str, least: usize) {
    let folder = tempfile::tempdir().unwrap();
    let (cluster, port) = (ClusterFiles::new(folder.path(), 3, ""), free_ports(1)[0]);
    let mut serve = Command::new(STORMGLASS);
    serve.args(["serve", "--config"]).arg(cluster.config(1)).args(["--http", &format!("127.0.0.1:{port}")]);
    let _servers = [Server::start(&mut serve), cluster.serve(2), cluster.serve(3)];
    let tools = Path::new(STORMGLASS).parent().unwrap().display().to_string();
    let path = format!("{tools}:{}", std::env::var("PATH").unwrap());
    let mut count = 0;
    for block in page.split("```").skip(1).step_by(2).filter_map(|block| block.strip_prefix("text\n$ ")) {
        for example in block.split("\n$ ") {
            let (command, wanted) = example.trim_end().split_once('\n').unwrap_or((example.trim_end(), ""));
            let command = command.replace("127.0.0.1:8101", &format!("127.0.0.1:{port}"));
            let mut shell = Command::new("sh");
            shell.args(["-c", &command]).env("PATH", &path).env("STORMGLASS_NODE", cluster.address(1 + count % 3));
            let done = shell.current_dir(folder.path()).output().unwrap();
            let (printed, said) = (String::from_utf8(done.stdout).unwrap(), String::from_utf8(done.stderr).unwrap());
            assert!(done.status.success(), "{command}: {said}");
            assert!(wanted.is_empty() || printed.trim_end() == wanted, "{command} printed\n{printed}{said}");
            count += 1;
        }
    }
    assert!(count >= least, "{count} examples");
}

#[test]
fn the_manual_shows_what_wide_columns_do() {
    if lacks("curl") {
        return;
    }
    shows_what_happens(include_str!("../docs/wide-columns.md"), 7);
}

#[test]
fn a_time_series_has_buckets_roll_ups_and_expiry() {
    shows_what_happens(include_str!("../docs/recipes/time-series.md"), 8);
}

#[test]
fn the_graph_recipe_finds_neighbours_and_their_neighbours() {
    shows_what_happens(include_str!("../docs/recipes/graph.md"), 6);
}
