//! `cluster restore --into` on real processes: backups are loaded into running clusters of another size.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::support::{ClusterFiles, Printed, STORMGLASS, Server, printed, stormglass, wait_until};

struct Cluster {
    files: ClusterFiles,
    servers: Vec<Server>,
    folder: tempfile::TempDir,
}

impl Cluster {
    fn new(nodes: usize, partitions: u32, settings: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let files = ClusterFiles::new(folder.path(), nodes, settings);
        for config in (1..=nodes).map(|node| files.config(node)) {
            let text = std::fs::read_to_string(&config).unwrap();
            std::fs::write(config, text.replace("partitions: 16", &format!("partitions: {partitions}"))).unwrap();
        }
        let cluster = Self { servers: (1..=nodes).map(|node| files.serve(node)).collect(), files, folder };
        std::fs::create_dir(cluster.path("scratch")).unwrap();
        wait_until("the cluster serves", || cluster.ask("scan --consistency all").code == 0);
        cluster
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn ask(&self, words: &str) -> Printed {
        let address = self.files.address(1);
        stormglass(&words.split_whitespace().chain(["--node", &address, "--timeout", "20s"]).collect::<Vec<_>>())
    }

    /// Runs one command for each line, and returns their output.
    fn run(&self, script: &str) -> String {
        let run = |line| {
            let printed = self.ask(line);
            assert_eq!(printed.code, 0, "{line}: {printed:?}");
            printed.out
        };
        script.lines().map(run).collect()
    }

    /// Backs up a stopped node by itself, which writes no manifest.
    fn back_up_stopped(&self, node: usize) {
        std::fs::create_dir_all(self.path("backups")).unwrap();
        let paths = [self.files.data(node), self.path(&format!("backups/n{node}"))];
        expect(&printed(Command::new(STORMGLASS).arg("backup").args(paths).output().unwrap()), 0, "");
    }

    fn restore_command(&self, source: &Self, options: &str) -> Command {
        let mut command = Command::new(STORMGLASS);
        command.args(["cluster", "restore", "--into", &self.files.address(1), "--backups"]).arg(source.path("backups"));
        command.arg("--scratch").arg(self.path("scratch")).args(options.split_whitespace());
        command
    }

    fn restore(&self, source: &Self, options: &str) -> Printed {
        let restored = printed(self.restore_command(source, options).output().unwrap());
        assert_eq!(std::fs::read_dir(self.path("scratch")).unwrap().count(), 0, "{restored:?}");
        restored
    }
}

#[track_caller]
fn expect(printed: &Printed, code: i32, text: &str) {
    assert!(printed.code == code && (printed.out.contains(text) || printed.err.contains(text)), "{printed:?}");
}

const EVERY_KIND: &str = r#"put a 1
    put b 2
    put gone 3
    delete gone
    keyspace create carts --conflict siblings
    put ann milk --keyspace carts
    put ann tea --keyspace carts
    keyspace create locks --conflict linearizable
    put leader n1 --keyspace locks
    keyspace create users --kind document
    keyspace index create users by-city --on city
    put ada {"city":"London","visits":1.0} --keyspace users
    put bob {"visits":2} --keyspace users
    keyspace migration begin users [{"move":{"from":"visits","to":"seen"}}]
    keyspace migration pause users
    keyspace create cells --kind wide --family f:versions=2 --split m
    cell put a f:q pushed-out --at 2026-01-01T00:00:00Z --keyspace cells
    cell put a f:q second --at 2026-01-02T00:00:00Z --keyspace cells
    cell put a f:q third --at 2026-01-03T00:00:00Z --keyspace cells
    cell put z f:q deleted --at 2026-01-02T00:00:00Z --keyspace cells
    cell delete z --keyspace cells
    cell put z f:q rewritten --at 2026-01-01T00:00:00Z --keyspace cells"#;

const DUMP: &str = "scan --all
    get ann --keyspace carts
    scan --keyspace locks
    scan --keyspace users
    cell scan --keyspace cells";

fn require_city(cluster: &Cluster) {
    std::fs::write(cluster.path("schema.json"), r#"{"required":["city"]}"#).unwrap();
    cluster.run(&format!("keyspace schema set users {} --refuse", cluster.path("schema.json").display()));
}

#[test]
fn every_kind_is_restored_into_a_smaller_and_then_a_larger_cluster() {
    let mut source = Cluster::new(3, 16, "");
    source.run(EVERY_KIND);
    require_city(&source);
    let dump = source.run(DUMP);
    for (nodes, partitions) in [(1, 4), (4, 32)] {
        source.run("cluster backup");
        source.servers.clear();
        let target = Cluster::new(nodes, partitions, "");
        expect(&target.restore(&source, "--replication 5"), 2, &format!("--replication {nodes}"));
        expect(&target.restore(&source, &format!("--replication {nodes}")), 0, "");
        assert_eq!(target.run(DUMP), dump);
        let query = "document query by-city --equals London --keyspace users";
        wait_until("the index answers", || target.ask(query).out.contains("ada"));
        expect(&target.ask("put cyd {} --keyspace users"), 2, "schema");
        expect(&target.ask("put leader n2 --if-absent --keyspace locks"), 1, "not changed");
        expect(&target.ask("metadata get migration/users --json"), 0, r#""is_paused":true"#);
        source = target;
    }
    source.run("keyspace migration undo users\ncluster backup");
    expect(&source.restore(&source, "--keyspace users --as copy"), 0, "2 rows written");
    expect(&source.ask("get bob --keyspace copy"), 0, r#"{"visits":2}"#);
    expect(&source.ask("metadata get migration/copy --json"), 0, r#""is_undone":true"#);
}

#[test]
fn existing_rows_are_refused_kept_or_overwritten() {
    let cluster = Cluster::new(1, 4, "");
    cluster.run(EVERY_KIND);
    cluster.run("cluster backup");
    let original = cluster.run(DUMP);
    cluster.run("put a newer\nput gone back\nput ann rum --keyspace carts\nput leader n2 --keyspace locks");
    let changed = cluster.run(DUMP);
    cluster.run("delete b\ndelete bob --keyspace users\ncell delete a --keyspace cells");
    expect(&cluster.restore(&cluster, ""), 2, "already has rows");
    expect(&cluster.restore(&cluster, "--keyspace cells"), 2, "already has rows");
    expect(&cluster.restore(&cluster, "--existing keep"), 0, "1 kept");
    assert_eq!(cluster.run(DUMP), changed);
    expect(&cluster.restore(&cluster, "--existing overwrite"), 0, "3 unchanged");
    cluster.run("get gone\ndelete gone\ndelete bob --keyspace users");
    expect(&cluster.restore(&cluster, ""), 0, "already restored");
    cluster.run(r#"put bob {"seen":2} --if-absent --keyspace users"#);
    assert_eq!(cluster.run(DUMP), original);

    require_city(&cluster);
    cluster.run("delete bob --keyspace users");
    expect(&cluster.restore(&cluster, "--keyspace users --existing keep"), 1, "rejected key `bob`");
}

#[test]
fn a_dropped_keyspace_is_restored_under_its_own_name() {
    let cluster = Cluster::new(1, 4, "");
    cluster.run(EVERY_KIND);
    cluster.run("cluster backup");
    let original = cluster.run(DUMP);
    for _ in 0..2 {
        cluster.run("keyspace drop users");
        expect(&cluster.restore(&cluster, "--keyspace users"), 0, "2 rows written");
        assert_eq!(cluster.run(DUMP), original);
    }
}

#[test]
fn a_dry_run_says_what_would_be_discarded_and_changes_nothing() {
    let cluster = Cluster::new(1, 4, "");
    cluster.run(EVERY_KIND);
    let original = cluster.run(DUMP);
    expect(&cluster.ask("keyspace drop users --dry-run"), 0, "would discard all rows of keyspace `users` (2), and");
    expect(&cluster.ask("keyspace truncate cells --dry-run"), 0, "would discard all cells of keyspace `cells` (3)");
    let preview: Value = serde_json::from_str(&cluster.run("keyspace truncate locks --dry-run --json")).unwrap();
    assert_eq!(preview["discards"]["rows"], 1);
    expect(&cluster.ask("keyspace drop unknown --dry-run"), 2, "does not exist");
    assert_eq!(cluster.run(DUMP), original);
    let dropped = cluster.ask("keyspace drop users");
    assert!(
        dropped.err.contains("all rows of keyspace `users` (2)") && dropped.out.lines().count() == 1,
        "{dropped:?}"
    );
}

#[test]
fn expired_rows_are_not_counted_as_written() {
    let cluster = Cluster::new(1, 4, "");
    cluster.run("keyspace create jobs\nput z live --keyspace jobs");
    (0..6).for_each(|job| _ = cluster.run(&format!("put job{job} done --ttl 1s --keyspace jobs")));
    cluster.run("cluster backup");
    wait_until("the jobs expire", || cluster.run("scan --keyspace jobs").lines().count() == 1);
    expect(&cluster.restore(&cluster, "--keyspace jobs --as copy"), 0, "1 row written, 6 expired");
}

#[test]
fn options_that_do_not_fit_are_refused() {
    let cluster = Cluster::new(1, 4, "");
    cluster.run("keyspace create a\nkeyspace create b --conflict siblings\ncluster backup");
    for (options, code, text) in [
        ("--keyspace c", 2, "has no keyspace `c`"),
        ("--as c", 2, "exactly one"),
        ("--keyspace a --as b", 2, "another kind"),
        ("--keyspace a --as x/y", 2, "cannot create"),
        ("--keyspace a --replication 2", 2, "does not change"),
        ("--backup 9", 1, "no cluster backup 9"),
        ("n1.yaml", 2, "cannot be used with"),
    ] {
        expect(&cluster.restore(&cluster, options), code, text);
    }
    expect(&stormglass(&["cluster", "restore", "n1.yaml", "--keyspace", "a"]), 2, "cannot be used with");
    expect(&cluster.ask("metadata get setting/restore"), 1, "");
}

#[test]
fn an_incomplete_mixed_or_damaged_backup_is_refused() {
    let (source, target) = (Cluster::new(2, 4, "replication: 1\n"), Cluster::new(1, 4, ""));
    source.run("put a 1\nput b 2\nput c 3\ncluster backup");
    expect(&source.ask("cluster backup --without n2"), 1, "INCOMPLETE");
    expect(&target.restore(&source, "--backup 2"), 1, "INCOMPLETE");
    expect(&target.restore(&source, "--keyspace= --as whole"), 0, "skipped: backup 2");
    assert_eq!(target.run("scan --keyspace whole"), source.run("scan"));

    std::fs::remove_dir_all(source.path("backups/n2")).unwrap();
    expect(&target.restore(&source, ""), 1, "the part of n2 is missing");
    expect(&target.restore(&source, "--keyspace= --as part --allow-incomplete"), 0, "INCOMPLETE");
    target.run("cluster backup");
    std::fs::rename(target.path("backups/n1"), source.path("backups/n2")).unwrap();
    expect(&target.restore(&source, "--backup 1 --allow-incomplete"), 1, "different backups");

    let mut files = std::fs::read_dir(source.path("backups/n1")).unwrap().map(|entry| entry.unwrap().path());
    let table = files.find(|path| path.extension().is_some_and(|extension| extension == "sst")).unwrap();
    let mut bytes = std::fs::read(&table).unwrap();
    bytes[20] ^= 1;
    std::fs::write(&table, bytes).unwrap();
    expect(&target.restore(&source, "--allow-incomplete"), 1, ".sst");
    assert_eq!(target.run("scan"), "");
}

#[test]
fn diverged_replicas_are_merged_wherever_their_rows_lie() {
    let mut source = Cluster::new(2, 4, "");
    source.run("put changed old\nput deleted old");
    assert!(source.servers.pop().unwrap().stop().success());
    source.run("put changed new --consistency one\ndelete deleted --consistency one\nput single 1 --consistency one");
    assert!(source.servers.pop().unwrap().stop().success());
    let target = Cluster::new(1, 4, "");
    source.back_up_stopped(2);
    expect(&target.restore(&source, ""), 1, "the part of n1 is missing");
    source.back_up_stopped(1);
    expect(&target.restore(&source, ""), 0, "");
    assert_eq!(target.run("scan"), "changed\tnew\nsingle\t1\n");

    // The placement gives n9 nothing.
    std::fs::rename(source.path("backups/n1"), source.path("backups/n9")).unwrap();
    expect(&target.restore(&source, "--keyspace= --as stray --replication 1 --allow-incomplete"), 0, "");
    assert_eq!(target.run("scan --keyspace stray"), target.run("scan"));
}

#[test]
#[ignore = "slow"]
fn a_killed_restore_resumes_and_keeps_what_clients_wrote_since() {
    let cluster = Cluster::new(1, 4, "durability: none\n");
    (0..200).for_each(|key| drop(cluster.run(&format!("put k{key} {}", "v".repeat(8_000)))));
    cluster.run("cluster backup");
    let target = Cluster::new(1, 4, "");
    let mut first = target.restore_command(&cluster, "--concurrency 1").stderr(Stdio::null()).spawn().unwrap();
    // It runs only between two signals, so it cannot finish during a scan.
    wait_until("a row is loaded", || {
        crate::support::signal(first.id(), "CONT");
        crate::support::signal(first.id(), "STOP");
        !target.run("scan --limit 1").is_empty()
    });
    first.kill().unwrap();
    first.wait().unwrap();
    let put = format!("put {} newer", target.run("scan --limit 1").split('\t').next().unwrap());
    target.run(&put);
    cluster.run(&put);
    let resumed = target.restore(&cluster, "--json");
    expect(&resumed, 0, "");
    assert!(serde_json::from_str::<Value>(&resumed.out).unwrap()["written"].as_u64().unwrap() > 0, "{resumed:?}");
    assert!(target.run("scan --all") == cluster.run("scan --all"));
}
