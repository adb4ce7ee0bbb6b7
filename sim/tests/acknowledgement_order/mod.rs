//! Checks a real node's system calls: no write is acknowledged before it is synced, and nothing depends on an unsynced directory entry.
//!
//! ```text
//!   strace -f ─▶ trace.txt ─▶ strace: calls with entry and exit ─▶ order: rules over them ─▶ violations, none
//!
//!   three runs on one directory:   a new one, with many rotations
//!                                  after the log's tail was torn          (recovery keeps a copy and cuts)
//!                                  after its last segment never began     (recovery renames it)
//! ```
//!
//! Needs strace (on Debian: apt-get install strace) and permission to trace. Without them the test is skipped, unless the
//! variable CI is set. The simulator tests power loss itself; this test checks the sync calls that the simulated disk assumes.

mod node;
mod order;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use node::{Server, Setup};
use order::CheckedCalls;
use serde_json::Value;
use stormglass_syscalls::trace;

/// System calls that create directory entries, write, sync or talk to clients. strace skips those that the system lacks.
const TRACED: &str = "trace=open,openat,creat,mkdir,mkdirat,rename,renameat,renameat2,link,linkat,read,readv,write,writev,pwrite64,\
                      pwritev,pwritev2,fsync,fdatasync,fallocate,ftruncate,recvfrom,recvmsg,sendto,sendmsg";

/// Puts in one run.
const OPERATIONS: usize = 400;

/// Files that the metadata engine replaces when it reopens, even though its WAL is intact.
const METADATA_RENAMES: usize = 3;

/// Starts a traced node, sends it puts from several clients, and stops it. Returns what the trace shows.
fn traced_run(cluster: &Setup, name: &str) -> CheckedCalls {
    let existing = files(&cluster.data);
    let trace = cluster.folder.join(format!("{name}.trace"));
    let stormglass = Path::new(env!("CARGO_BIN_EXE_storm")).with_file_name("stormglass");
    let mut command = Command::new("strace");
    // -D: the node is our child, strace its grandchild; -s: whole buffers, so that keys can be found in them.
    command.args(["-D", "-f", "-y", "-xx", "-s", "1000000", "-e", TRACED, "-o"]).arg(&trace);
    command.arg(&stormglass).args(["serve", "--config"]).arg(&cluster.config);
    let server = Server::start(&mut command);
    let (node, operations) = (cluster.address.as_str(), OPERATIONS.to_string());
    let load = ["bench", "--node", node, "--operations", &operations, "--clients", "4", "--value-bytes", "30"];
    let bench = Command::new(&stormglass).args(load).args(["--timeout", "30s", "--json"]).output().unwrap();
    let facts: Value = serde_json::from_slice(&bench.stdout).unwrap_or_else(|_| panic!("{bench:?}"));
    assert_eq!(facts["ok"], OPERATIONS, "every reply is an acknowledgement: {facts}");
    let process = server.process();
    assert!(server.stop().success());
    let ended = format!("{process} +++ exited with 0 +++");
    let is_whole =
        |text: &str| text.lines().last().is_some_and(|line| line.split_whitespace().eq(ended.split_whitespace()));
    let started = Instant::now();
    while !is_whole(&fs::read_to_string(&trace).unwrap_or_default()) {
        assert!(started.elapsed() < Duration::from_secs(60), "timed out waiting for strace to finish the trace");
        std::thread::sleep(Duration::from_millis(5));
    }

    let calls = trace::parse(&fs::read_to_string(&trace).unwrap()).unwrap();
    let (seen, violations) = order::check(&calls, cluster.folder.to_str().unwrap(), &existing);
    let told: String =
        violations.iter().take(5).map(|found| format!("\n  line {}: {}", found.line, found.what)).collect();
    assert!(violations.is_empty(), "{name}: {} violations:{told}", violations.len());
    assert_eq!(seen.acknowledgements, OPERATIONS, "{name}: every acknowledgement was checked");
    seen
}

#[test]
fn no_acknowledgement_leaves_before_its_sync_and_nothing_depends_on_a_name_that_is_not_durable() {
    if let Some(reason) = crate::program::cannot_trace(TRACED) {
        return crate::skip(&format!("the order of system calls was not checked: {reason}"));
    }
    crate::program::build_stormglass();
    let folder = tempfile::tempdir().unwrap();
    // strace shows descriptors by their real paths.
    let folder = folder.path().canonicalize().unwrap();
    let cluster = Setup::new(&folder, "durability: always\nwal_segment_bytes: 4096\n");

    let seen = traced_run(&cluster, "new");
    assert_eq!((seen.folders_made, seen.renames, seen.cuts), (2, 4, 0), "two directories, their markers and CURRENT");
    assert!(seen.segments_created > 10, "the log was rotated repeatedly: {seen:?}");

    cut_last_segment(&cluster.data, |length| length - 1);
    let seen = traced_run(&cluster, "torn");
    assert_eq!(
        (seen.folders_made, seen.renames, seen.cuts),
        (0, 4 + METADATA_RENAMES, 1),
        "the tail was kept, then cut; the segment was rewritten and replaced; so was CURRENT"
    );

    cut_last_segment(&cluster.data, |_| 30);
    let seen = traced_run(&cluster, "never began");
    assert_eq!(
        (seen.folders_made, seen.renames, seen.cuts),
        (0, 4 + METADATA_RENAMES, 0),
        "the segment was renamed as it was; the one before was rewritten and replaced; so was CURRENT"
    );
}

/// Truncates the last segment, as a crash could.
fn cut_last_segment(data: &Path, length: impl FnOnce(u64) -> u64) {
    let last = files(data).into_iter().rfind(|file| file.ends_with(".log")).map(PathBuf::from).unwrap();
    let file = fs::OpenOptions::new().write(true).open(last).unwrap();
    file.set_len(length(file.metadata().unwrap().len())).unwrap();
}

/// The paths of a directory's files; none when it is not there.
fn files(directory: &Path) -> BTreeSet<String> {
    let Ok(entries) = fs::read_dir(directory) else { return BTreeSet::new() };
    entries.map(|entry| entry.unwrap().path().to_str().unwrap().to_string()).collect()
}
