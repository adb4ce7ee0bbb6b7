//! Real processes restored from backups: a whole cluster resumes, and a single restored node is rebuilt without serving stale data.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::support::{ClusterFiles, Printed, STORMGLASS, Server, lacks, stormglass, wait_until};

/// Three nodes, with a folder of backups for each.
struct Cluster {
    files: ClusterFiles,
    servers: [Option<Server>; 3],
    _folder: tempfile::TempDir,
}

impl Cluster {
    fn new() -> Self {
        Self::founded_with("")
    }

    fn founded_with(settings: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let files = ClusterFiles::new(folder.path(), 3, settings);
        std::fs::create_dir(folder.path().join("backups")).unwrap();
        let mut cluster = Self { files, servers: [None, None, None], _folder: folder };
        cluster.start(&[1, 2, 3]);
        wait_until("there is a cluster", || cluster.ask(1, "put plain 1 --consistency all").code == 0);
        cluster
    }

    fn backups(&self, node: usize) -> PathBuf {
        self.files.folder.join(format!("backups/n{node}"))
    }

    fn start(&mut self, nodes: &[usize]) {
        nodes.iter().for_each(|node| self.servers[node - 1] = Some(self.files.serve(*node)));
    }

    /// Restarts a node with a delay before each sync; with `only`, before the syncs of that path.
    fn restart_with_slow_syncs(&mut self, node: usize, millis: u32, only: Option<&Path>) {
        self.stop(&[node]);
        let mut command = Command::new("strace");
        command.args(["-D", "-f", "--seccomp-bpf", "-o", "/dev/null", "-e", "trace=fsync,fdatasync", "-e"]);
        command.arg(format!("inject=fsync,fdatasync:delay_enter={}", millis * 1_000));
        command.args(only.iter().flat_map(|path| ["-P", text(path)]));
        command.args([STORMGLASS, "serve", "--config"]).arg(self.files.config(node));
        self.servers[node - 1] = Some(Server::start(&mut command));
        wait_until("it serves again", || self.ask(node, "put plain 1 --consistency all").code == 0);
    }

    /// Runs `cluster backup`, and `meanwhile` repeatedly until that has ended.
    fn back_up_during(&self, mut meanwhile: impl FnMut()) -> Printed {
        let mut command = Command::new(STORMGLASS);
        command.args(["cluster", "backup", "--json", "--node", &self.files.address(1)]);
        let mut backup = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        wait_until("the backup ends", || {
            meanwhile();
            backup.try_wait().unwrap().is_some()
        });
        crate::support::printed(backup.wait_with_output().unwrap())
    }

    /// Removes the data of stopped nodes, and runs `cluster restore` for them.
    fn restore_together(&self, nodes: &[usize], options: &[&str]) -> Printed {
        let mut command = Command::new(STORMGLASS);
        command.args(["cluster", "restore"]).args(options);
        for node in nodes {
            let _ = std::fs::remove_dir_all(self.files.data(*node));
            command.arg(self.files.config(*node));
        }
        crate::support::printed(command.output().unwrap())
    }

    fn stop(&mut self, nodes: &[usize]) {
        nodes.iter().for_each(|node| assert!(self.servers[node - 1].take().unwrap().stop().success()));
    }

    fn backup(&self, node: usize) {
        let made = stormglass(&["backup", text(&self.files.data(node)), text(&self.backups(node))]);
        assert!(made.code == 0 && made.out.contains("with the cluster's metadata"), "{made:?}");
    }

    /// Replaces a node's data with its latest backup.
    fn restore(&self, node: usize) {
        std::fs::remove_dir_all(self.files.data(node)).unwrap();
        let restored = stormglass(&["restore", text(&self.backups(node)), text(&self.files.data(node))]);
        assert!(restored.code == 0 && restored.err.is_empty(), "{restored:?}");
    }

    /// A command through a node.
    fn ask(&self, node: usize, words: &str) -> Printed {
        let address = self.files.address(node);
        stormglass(&words.split(' ').chain(["--node", &address]).collect::<Vec<_>>())
    }

    #[track_caller]
    fn does(&self, node: usize, words: &str) -> String {
        let printed = self.ask(node, words);
        assert_eq!(printed.code, 0, "{words}: {printed:?}");
        printed.out
    }

    fn number(&self, node: usize) -> String {
        self.does(node, "cluster status").split([' ', ',']).nth(1).unwrap().to_string()
    }

    fn keyspace_number(&self, name: &str) -> u64 {
        let line = self.does(1, &format!("metadata get keyspace/{name} --json"));
        serde_json::from_str::<serde_json::Value>(line.trim()).unwrap()["document"]["id"].as_u64().unwrap()
    }
}

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

#[test]
fn nodes_that_were_backed_up_at_different_moments_go_on_as_one_cluster() {
    let mut cluster = Cluster::new();
    cluster.does(1, "keyspace create users");
    cluster.does(1, "put ada 1815 --keyspace users --consistency all");
    // Each backup has one more keyspace, with its rows, than the previous one.
    for (node, keyspace) in [(1, "orders"), (2, "places")] {
        cluster.stop(&[node]);
        cluster.backup(node);
        cluster.start(&[node]);
        wait_until("it takes part again", || {
            cluster.ask(node, &format!("put node {node} --consistency all")).code == 0
        });
        cluster.does(3, &format!("keyspace create {keyspace}"));
        cluster.does(3, &format!("put k {keyspace} --keyspace {keyspace} --consistency all"));
    }
    let (before, last) = (cluster.number(3), cluster.keyspace_number("places"));
    cluster.stop(&[1, 2, 3]);
    cluster.backup(3);

    (1..=3).for_each(|node| cluster.restore(node));
    cluster.start(&[1, 2]);
    let early = cluster.ask(1, "get plain --consistency one --timeout 1s");
    assert!(early.code == 3 && early.err.contains("is waiting for n3"), "{early:?}");
    cluster.start(&[3]);
    wait_until("all three serve", || cluster.ask(1, "put plain 2 --consistency all").code == 0);
    assert_ne!(cluster.number(1), before, "it is another cluster");
    for node in 1..=3 {
        assert_eq!(cluster.does(node, "get ada --keyspace users --consistency all"), "1815");
        assert_eq!(cluster.does(node, "get k --keyspace orders"), "orders", "two of three backups have it");
        assert_eq!(cluster.does(node, "get k --keyspace places --consistency all"), "places");
    }
    cluster.does(2, "keyspace create new");
    assert!(cluster.keyspace_number("new") > last, "no number is given twice");

    // It is a cluster like any other.
    cluster.stop(&[1, 2, 3]);
    cluster.start(&[1, 2, 3]);
    wait_until("it serves after a restart", || cluster.ask(3, "get plain --consistency all").out == "2");
    assert_eq!(cluster.does(1, "cluster status").matches("well").count(), 3);
}

#[test]
fn a_cluster_is_backed_up_while_it_serves_and_restored_as_a_whole() {
    let mut cluster = Cluster::new();
    cluster.does(1, "keyspace create users");
    cluster.does(1, "put ada 1815 --keyspace users");
    cluster.does(2, "keyspace create locks --conflict linearizable");
    cluster.does(3, "put leader n3 --keyspace locks --if-absent");
    assert_eq!(cluster.does(2, "cluster backup").matches("backup 1, ").count(), 3);
    cluster.does(1, "put plain 2");
    cluster.does(2, "metadata set motd back");
    let made: serde_json::Value = serde_json::from_str(&cluster.does(3, "cluster backup --json")).unwrap();
    assert!(made["number"] == 2 && made["nodes"]["n3"]["folder"] == text(&cluster.backups(3)), "{made}");
    cluster.does(1, "put plain 3");

    // A backup that only some nodes have is not a cluster backup.
    cluster.stop(&[3]);
    let refused = cluster.ask(1, "cluster backup");
    assert!(refused.code == 3 && refused.err.contains("--without n3"), "{refused:?}");
    assert_eq!(cluster.does(1, "cluster backup --without n3").matches("backup 3, ").count(), 2);
    std::fs::write(cluster.backups(2).join("STORMGLASS-BACKUPS"), "damaged").unwrap();
    let failed = cluster.ask(1, "cluster backup --without n3");
    assert!(failed.code != 0 && failed.err.contains("STORMGLASS-BACKUPS"), "{failed:?}");
    std::fs::copy(cluster.backups(1).join("STORMGLASS-BACKUPS"), cluster.backups(2).join("STORMGLASS-BACKUPS"))
        .unwrap();

    let configs = [1, 2, 3].map(|node| cluster.files.config(node));
    let restore =
        || stormglass(&[&["cluster", "restore"], &configs.each_ref().map(|config| text(config))[..]].concat());
    let refused = restore();
    assert!(refused.code == 2 && refused.err.contains("data-n1 is not empty: stop n1"), "{refused:?}");
    cluster.stop(&[1, 2]);
    (1..=3).for_each(|node| std::fs::remove_dir_all(cluster.files.data(node)).unwrap());
    let restored = restore();
    assert!(restored.code == 0 && restored.out.matches("from backup 2, ").count() == 3, "{restored:?}");
    cluster.start(&[1, 2, 3]);
    wait_until("all three serve", || cluster.ask(1, "get plain --consistency all").out == "2");
    assert_eq!(cluster.does(3, "get ada --keyspace users"), "1815");
    let motd = cluster.does(1, "metadata get setting/motd");
    assert!(motd.contains("back"), "it was set a moment before the backup: {motd}");
    assert_eq!(cluster.ask(1, "put leader n1 --keyspace locks --if-absent").code, 1, "n3 has the lock");
    cluster.does(1, "put leader n1 --keyspace locks --if-value n3");
    assert_eq!(cluster.does(2, "get leader --keyspace locks"), "n1");
}

#[test]
fn a_single_restored_node_serves_no_stale_data_and_is_rebuilt() {
    let mut cluster = Cluster::new();
    cluster.stop(&[3]);
    cluster.backup(3);
    cluster.start(&[3]);
    wait_until("n3 has what is newer", || cluster.ask(1, "put plain 2 --consistency all").code == 0);
    cluster.stop(&[3]);
    cluster.restore(3);
    cluster.start(&[3]);
    wait_until("n3 is rebuilt", || {
        let read = cluster.ask(3, "get plain --consistency one --timeout 300ms");
        assert!(read.code != 0 || read.out == "2", "it has served what its backup had: {read:?}");
        cluster.ask(1, "metadata history").out.contains("finished rebuilding n3")
    });
    assert!(cluster.does(1, "metadata history").contains("n3 rejoined with a new disk and is being rebuilt"));
    wait_until("n3 serves", || cluster.ask(3, "get plain --consistency all").out == "2");
}

#[test]
fn a_node_without_a_backup_is_rebuilt_from_the_restored_nodes() {
    let mut cluster = Cluster::new();
    let before = cluster.number(1);
    cluster.stop(&[1, 2, 3]);
    [2, 3].into_iter().for_each(|node| cluster.backup(node));
    [2, 3].into_iter().for_each(|node| cluster.restore(node));
    // By its configuration file, this node would bootstrap a new cluster.
    std::fs::remove_dir_all(cluster.files.data(1)).unwrap();
    cluster.start(&[1, 2, 3]);
    wait_until("n1 is rebuilt", || cluster.ask(1, "metadata history").out.contains("finished rebuilding n1"));
    wait_until("all three serve", || cluster.ask(1, "get plain --consistency all").out == "1");
    assert_ne!(cluster.number(1), before);
}

#[test]
fn restored_nodes_resume_without_a_lost_member_after_cluster_recover() {
    let mut cluster = Cluster::new();
    cluster.stop(&[1, 2, 3]);
    [1, 2].into_iter().for_each(|node| cluster.backup(node));
    [1, 2].into_iter().for_each(|node| cluster.restore(node));
    cluster.start(&[1, 2]);
    let waiting = cluster.ask(1, "get plain --timeout 1s");
    assert!(waiting.code == 3 && waiting.err.contains("`stormglass cluster recover`"), "{waiting:?}");
    // Its member list might lead to a live cluster.
    let backup = cluster.ask(1, "cluster backup");
    assert!(backup.code != 0 && backup.err.contains("has not joined a cluster yet"), "{backup:?}");
    // Only the node with the latest metadata may recover.
    wait_until("one goes on", || [1, 2].into_iter().any(|node| cluster.ask(node, "cluster recover").code == 0));
    wait_until("both serve", || cluster.ask(1, "get plain").out == "1" && cluster.ask(2, "put plain 2").code == 0);

    // The third node returns after all, with newer data than the backups.
    cluster.start(&[3]);
    let recovered = cluster.number(1);
    wait_until("n3 was found", || cluster.ask(3, "cluster recover").err.contains(&format!("rejoin {recovered}")));
    assert_ne!(cluster.number(3), recovered, "only an operator moves it");
    let mistyped = cluster.ask(3, "cluster rejoin 1234 --timeout 200ms");
    assert!(mistyped.code == 2 && mistyped.err.contains("has not heard from"), "{mistyped:?}");
    assert_eq!(cluster.ask(3, "cluster rejoin n1").code, 2);
    cluster.does(3, &format!("cluster rejoin {recovered} --timeout 30s"));
    cluster.servers[2].take().unwrap().kill();
    cluster.start(&[3]);
    wait_until("n3 serves with them", || cluster.ask(3, "get plain --consistency all").out == "2");
}

#[test]
fn rows_and_metadata_are_listed_checked_and_removed_together() {
    let mut cluster = Cluster::new();
    cluster.stop(&[1, 2, 3]);
    [1, 1].into_iter().for_each(|node| cluster.backup(node));
    let (backups, new) = (cluster.backups(1), cluster.files.folder.join("new"));
    let (folder, new) = (text(&backups), text(&new));
    let metadata = |number: u32| backups.join(format!("metadata/backup-{number:020}.log"));

    // Corruption of either part fails the restore, and leaves nothing behind.
    let whole = std::fs::read(metadata(2)).unwrap();
    std::fs::write(metadata(2), &whole[..whole.len() - 9]).unwrap();
    let refused = stormglass(&["restore", folder, new]);
    assert!(refused.code == 1 && refused.err.contains(text(&metadata(2))), "{refused:?}");
    assert_eq!(std::fs::read_dir(new).map_or(0, Iterator::count), 0);
    let listed = stormglass(&["backups", folder]);
    assert!(listed.code == 1 && listed.out.matches("DAMAGED").count() == 1, "{listed:?}");
    assert_eq!(stormglass(&["backups", folder, "--remove", "2"]).code, 0);
    assert!(!metadata(2).exists() && metadata(1).exists());
    assert_eq!(stormglass(&["backups", folder, "--verify"]).code, 0);

    // A backup in the format of earlier versions.
    std::fs::remove_dir_all(backups.join("metadata")).unwrap();
    let listed = stormglass(&["backups", folder, "--verify"]);
    assert!(listed.code == 0 && listed.out.contains("none"), "{listed:?}");
    let restored = stormglass(&["restore", folder, new]);
    assert!(restored.code == 0 && restored.err.contains("an earlier version made this backup"), "{restored:?}");
}

#[test]
fn a_backup_fails_and_leaves_nothing_when_the_placement_changes_during_its_checkpoints() {
    if lacks("strace") {
        return;
    }
    let mut cluster = Cluster::new();
    cluster.does(1, "keyspace create users --kind document");
    cluster.does(1, r#"keyspace migration begin users [{"wrap":{"at":"a"}}]"#);
    cluster.restart_with_slow_syncs(3, 50, None);
    let mut report = serde_json::Value::Null;
    // On a busy machine an attempt may fit between two epochs, and rightly succeed.
    wait_until("a backup fails", || {
        // Each reversal of the migration starts an epoch.
        let made = cluster.back_up_during(|| drop(cluster.ask(1, "keyspace migration undo users")));
        report = serde_json::from_str(&made.out).unwrap_or_default();
        made.code == 1
    });
    assert!(report["complete"] == false && report.to_string().contains("the placement changed"), "{report}");
    cluster.stop(&[1, 2, 3]);
    for node in 1..=3 {
        let restored = cluster.restore_together(&[node], &["--backup", &report["number"].to_string()]);
        assert!(restored.code != 0 && !cluster.files.data(node).exists(), "{restored:?}");
    }
}

#[test]
fn data_that_moves_while_a_backup_is_copied_is_restored() {
    if lacks("strace") {
        return;
    }
    let mut cluster = Cluster::founded_with("replication: 1\n");
    cluster.does(1, "cluster backup");
    cluster.restart_with_slow_syncs(3, 3_000, Some(&cluster.backups(3)));
    cluster.does(1, "bench --operations 200 --timeout 10s");
    let rows = cluster.does(1, "scan --all --timeout 10s");
    let mut is_drained = false;
    let made = cluster.back_up_during(|| {
        if !is_drained && cluster.backups(1).join("cluster-0000000002.json").exists() {
            cluster.does(1, "cluster drain n3");
            is_drained = true;
        }
    });
    assert!(made.code == 0 && is_drained, "{made:?}");
    cluster.stop(&[1, 2, 3]);
    assert_eq!(cluster.restore_together(&[1, 2, 3], &[]).out.matches("from backup 2").count(), 3);
    cluster.start(&[1, 2, 3]);
    wait_until("every row is back", || cluster.ask(1, "scan --all").out == rows);
}

#[test]
fn a_backup_that_fails_on_one_node_is_incomplete_on_all() {
    let mut cluster = Cluster::new();
    cluster.does(1, "cluster backup");
    // n3 cannot create its manifest.
    std::fs::create_dir(cluster.backups(3).join("cluster.json.tmp")).unwrap();
    let failed = cluster.ask(1, "cluster backup");
    assert!(failed.code == 1 && failed.out.starts_with("n3: NO BACKUP"), "{failed:?}");
    cluster.stop(&[1, 2, 3]);
    let (backups, new) = (cluster.backups(1), cluster.files.folder.join("new"));
    let listed = stormglass(&["backups", text(&backups)]);
    assert!(listed.code == 1 && listed.out.contains("2  INCOMPLETE"), "{listed:?}");
    let refused = stormglass(&["restore", text(&backups), text(&new)]);
    assert!(refused.code == 1 && refused.err.contains("INCOMPLETE") && !new.exists(), "{refused:?}");
    assert_eq!(cluster.restore_together(&[1], &["--backup", "2"]).code, 1);
    let earlier = cluster.restore_together(&[1], &[]);
    assert!(earlier.out.contains("from backup 1") && earlier.err.contains("skipping backup 2"), "{earlier:?}");
    assert!(cluster.restore_together(&[1], &["--allow-incomplete"]).out.contains("from backup 2"));

    assert_eq!(stormglass(&["backups", text(&backups), "--remove", "2"]).code, 0);
    assert_eq!(stormglass(&["backups", text(&backups), "--verify"]).code, 0);
}

#[test]
fn a_backup_without_a_node_names_what_it_covers_and_fails_if_it_lacks_partitions() {
    let cluster = Cluster::new();
    let covered = cluster.does(1, "cluster backup --without n3");
    assert!(covered.contains("2 of 3 replicas (quorum, all)"), "{covered}");
    cluster.does(1, "keyspace create cache --replication 1");
    let failed = cluster.ask(1, "cluster backup --without n3");
    assert!(failed.code == 1 && failed.err.contains("INCOMPLETE: keyspace `cache`"), "{failed:?}");
    assert!(stormglass(&["backups", text(&cluster.backups(2))]).out.contains("2  INCOMPLETE"));
}

#[test]
fn a_restore_does_not_silently_pass_over_a_newer_backup_that_left_a_node_out() {
    let mut cluster = Cluster::new();
    cluster.does(1, "cluster backup");
    cluster.does(1, "cluster backup --without n3");
    cluster.stop(&[1, 2, 3]);
    let older = cluster.restore_together(&[1, 2, 3], &[]);
    assert!(older.out.contains("from backup 1") && older.err.contains("backup 2 was taken without n3"), "{older:?}");
    assert!(cluster.restore_together(&[1, 2], &[]).out.contains("from backup 2"));
}

#[test]
fn a_node_of_another_cluster_at_the_address_of_a_member_is_not_backed_up() {
    let mut cluster = Cluster::new();
    cluster.stop(&[3]);
    let config = format!("node: n3\ndata: other\nnodes: {{ n3: \"{}\" }}\n", cluster.files.address(3));
    std::fs::write(cluster.files.config(3), config).unwrap();
    cluster.stop(&[1, 2]);
    cluster.start(&[3]);
    wait_until("it has its own cluster", || cluster.ask(3, "put other 1").code == 0);
    cluster.start(&[1, 2]);
    let refused = cluster.ask(1, "cluster backup");
    assert!(refused.code == 3 && refused.err.contains("its address is served by"), "{refused:?}");
    assert!(!cluster.backups(1).exists());
    let top = cluster.ask(1, "top --once").out;
    assert!(!top.contains("stored on 3 nodes") && top.contains("n3 of cluster"), "{top}");
}

#[test]
fn a_backup_uses_a_directory_that_is_empty_or_that_an_interrupted_first_backup_left() {
    let cluster = Cluster::new();
    [1, 2].into_iter().for_each(|node| std::fs::create_dir(cluster.backups(node)).unwrap());
    std::fs::write(cluster.backups(2).join("LOCK"), "").unwrap();
    std::fs::create_dir(cluster.backups(3)).unwrap();
    std::fs::write(cluster.backups(3).join("notes.txt"), "mine").unwrap();
    let refused = cluster.ask(1, "cluster backup");
    assert!(refused.code != 0 && format!("{refused:?}").contains("notes.txt"), "{refused:?}");
    std::fs::remove_file(cluster.backups(3).join("notes.txt")).unwrap();
    cluster.does(1, "cluster backup");
}

#[test]
fn the_acknowledged_writes_of_a_benchmark_are_verified_in_every_kind_of_keyspace() {
    let cluster = Cluster::new();
    let kinds = ["--conflict siblings", "--conflict linearizable", "--kind document", "--kind wide --family f"];
    for (number, kind) in kinds.into_iter().enumerate() {
        let (name, ledger) = (format!("k{number}"), cluster.files.folder.join(format!("acked-{number}")));
        cluster.does(1, &format!("keyspace create {name} {kind}"));
        cluster.does(1, &format!("bench --keyspace {name} --operations 50 --timeout 10s --acked {}", text(&ledger)));
        if kind.contains("wide") {
            cluster.does(1, &format!("keyspace alter {name} --family a"));
        }
        let verified = cluster.does(1, &format!("bench --keyspace {name} --verify {}", text(&ledger)));
        assert!(verified.starts_with("50 keys sent, 50 acknowledged, 50 found by scanning"), "{kind}: {verified}");
        assert_eq!(cluster.ask(1, &format!("bench --verify {}", text(&ledger))).code, 1, "{kind}: another keyspace");
    }
    assert!(cluster.ask(1, "bench --keyspace missing").err.contains("does not exist"));
}
