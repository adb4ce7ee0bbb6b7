//! What real nodes report about themselves and each other: health, readiness, `ok-to-stop` and the metrics behind the alerts.
//! One cluster goes through all faults, since starting it takes most of the time.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;
use std::sync::mpsc::{self, TryRecvError};

use crate::support::{ClusterFiles, Printed, STORMGLASS, Server, free_ports, stormglass, wait_until};

struct Cluster {
    files: ClusterFiles,
    http: Vec<u16>,
}

impl Cluster {
    fn serve(&self, node: usize) -> Server {
        let http = format!("127.0.0.1:{}", self.http[node - 1]);
        Server::start(
            Command::new(STORMGLASS).args(["serve", "--http", &http, "--config"]).arg(self.files.config(node)),
        )
    }

    fn run(&self, node: usize, words: &str) -> Printed {
        stormglass(&words.split(' ').chain(["--node", &self.files.address(node)]).collect::<Vec<_>>())
    }

    /// Repeats a command until it has this exit code and prints this text.
    fn until(&self, node: usize, words: &str, code: i32, text: &str) {
        wait_until(&format!("`{words}` exits with {code} and says `{text}`"), || {
            let printed = self.run(node, words);
            let said = printed.out + &printed.err;
            printed.code == code && said.split_whitespace().collect::<Vec<_>>().join(" ").contains(text)
        });
    }

    /// The status and the whole response; status 0 if the node does not listen.
    fn get(&self, node: usize, path: &str) -> (u16, String) {
        let mut response = String::new();
        if let Ok(mut stream) = TcpStream::connect(("127.0.0.1", self.http[node - 1])) {
            let _ = write!(stream, "GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
            let _ = stream.read_to_string(&mut response);
        }
        (response.get(9..12).map_or(0, |status| status.parse().unwrap()), response)
    }

    fn metric(&self, node: usize, name: &str) -> Option<f64> {
        let (prefix, (_, text)) = (format!("stormglass_{name} "), self.get(node, "/metrics"));
        text.lines().find_map(|line| line.strip_prefix(&prefix)?.parse().ok())
    }
}

#[test]
fn nodes_report_what_clients_would_find() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = Cluster { files: ClusterFiles::new(folder.path(), 3, ""), http: free_ports(3) };
    let [_n1, n2, n3] = [1, 2, 3].map(|node| cluster.serve(node));
    cluster.until(1, "put key value --consistency all", 0, "");
    cluster.until(1, "cluster ok-to-stop n2", 0, "n2 can be stopped");
    assert_eq!(cluster.run(1, "cluster ok-to-stop n9").code, 2);
    assert_eq!(cluster.run(1, "cluster ok-to-stop n2 --ignore-keyspace unknown").code, 2);
    backups_are_counted(&cluster);
    readiness_follows_a_new_epoch(&cluster);
    a_hung_disk_counts_in_no_quorum(&cluster);

    cluster.until(1, "keyspace create single --replication 1", 0, "");
    cluster.until(1, "cluster ok-to-stop n3", 1, "of keyspace `single` have too few replicas");
    cluster.until(1, "cluster ok-to-stop n3 --ignore-keyspace single", 0, "");
    n3.signal("STOP");
    cluster.until(1, "top --once --timeout 700ms", 0, "no response within 700ms");
    cluster.until(1, "system summary --all --timeout 700ms", 0, "cannot query n3: no response within 700ms");
    cluster.until(1, "cluster ok-to-stop n2 --timeout 700ms", 1, "n3 is unreachable: no response within 700ms");
    n3.kill();
    cluster.until(
        1,
        "health",
        1,
        "of keyspace `single` have too few replicas for writes at quorum: n3 does not respond",
    );
    assert_eq!(cluster.run(1, "cluster status").out.matches("well").count(), 2);
    cluster.until(1, "top --once", 0, "Some writes are refused");
    assert!(cluster.metric(1, "partitions_without_quorum").unwrap() > 0.0);
    assert_eq!(cluster.get(1, "/ready").0, 200, "the other keyspaces stay online");
    let (status, refusal) = cluster.get(1, "/v1/ok-to-stop/n2?ignore_keyspace=single");
    assert!(status == 409 && refusal.contains("n3 is unreachable"), "{refusal}");

    // The only replica of some keys is lost, so this rebuild cannot finish.
    fs::remove_dir_all(cluster.files.data(3)).unwrap();
    let _n3 = cluster.serve(3);
    wait_until("n3 is stuck", || {
        assert_eq!(cluster.get(3, "/ready").0, 503);
        cluster.metric(3, "streaming_blocked") == Some(1.0)
    });
    assert_eq!((cluster.metric(3, "rebuilding"), cluster.metric(3, "ready")), (Some(1.0), Some(0.0)));
    cluster.until(1, "cluster ok-to-stop n2 --ignore-keyspace single", 1, "n3 is not ready: the node is rebuilding");
    cluster.until(1, "cluster accept-loss n3 --dry-run", 0, "have no other replica that is up");
    cluster.until(1, "cluster accept-loss n3 --dry-run --json", 0, r#""is_rebuilding":true"#);
    cluster.until(1, "cluster accept-loss n3", 0, "");
    wait_until("n3 is ready", || cluster.get(3, "/ready").0 == 200);
    wait_until("n2 may stop", || cluster.get(3, "/v1/ok-to-stop/n2?ignore_keyspace=single").0 == 200);
    n2.kill();
    cluster.until(3, "get key", 0, "value");
}

fn readiness_follows_a_new_epoch(cluster: &Cluster) {
    cluster.until(1, "keyspace create changing", 0, "");
    let (stop, stopped) = mpsc::channel::<()>();
    std::thread::scope(|scope| {
        scope.spawn(move || {
            for node in (1..=3).cycle().take_while(|_| stopped.try_recv() == Err(TryRecvError::Empty)) {
                let (_, response) = cluster.get(node, "/ready");
                assert!(!response.contains("but the replica is in epoch"), "{response}");
            }
        });
        for replication in [2, 3].repeat(10) {
            cluster.until(1, &format!("keyspace alter changing --replication {replication}"), 0, "");
        }
        drop(stop);
    });
}

fn backups_are_counted(cluster: &Cluster) {
    wait_until("the folder was read", || cluster.metric(1, "backups") == Some(0.0));
    assert_eq!(cluster.metric(1, "backup_age_seconds"), None);
    cluster.until(1, "cluster backup", 0, "");
    wait_until("the backup is counted", || cluster.metric(1, "backups") == Some(1.0));
    for name in ["backup_age_seconds", "repair_age_seconds"] {
        assert!(cluster.metric(1, name).unwrap() < 600.0, "{name}");
    }
    assert!(cluster.metric(1, "disk_available_bytes").unwrap() <= cluster.metric(1, "disk_capacity_bytes").unwrap());
    assert_eq!(cluster.metric(1, "metadata_has_leader"), Some(1.0));
}

/// The disk probe opens the directory's marker, and opening a named pipe blocks until someone writes to it.
fn a_hung_disk_counts_in_no_quorum(cluster: &Cluster) {
    let (marker, folder) = (cluster.files.data(3).join("STORMGLASS"), &cluster.files.folder);
    let (pipe, kept) = (folder.join("pipe"), folder.join("marker"));
    assert!(Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    fs::hard_link(&marker, &kept).unwrap();
    fs::hard_link(&pipe, folder.join("link")).and_then(|()| fs::rename(folder.join("link"), &marker)).unwrap();
    cluster.until(3, "health", 1, "the disk is hung");
    assert_eq!((cluster.get(3, "/ready").0, cluster.get(3, "/health").0), (503, 200));
    assert_eq!(cluster.metric(3, "engine_accepts_writes"), Some(0.0));
    assert!(cluster.metric(3, "disk_stalled_seconds").unwrap() >= 5.0);
    cluster.until(1, "cluster status", 0, "hung the disk is hung");
    cluster.until(1, "top --once", 0, "n3 rejects writes: the disk is hung");
    cluster.until(1, "cluster ok-to-stop n2", 1, "n3 is not ready: the disk is hung");
    cluster.until(1, "cluster ok-to-stop n3", 0, "");
    fs::rename(&kept, &marker).unwrap();
    fs::write(&pipe, "").unwrap();
    cluster.until(3, "health", 0, "n3 can write");
}
