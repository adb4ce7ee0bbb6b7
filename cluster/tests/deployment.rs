//! A node among the limits of a real machine: addresses, file descriptors, permissions and owners.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::support::{ClusterFiles, PATIENCE, STORMGLASS, Server, free_ports, stormglass, wait_until};

/// Sends a request on an open connection, and returns its status.
fn status(stream: &mut TcpStream, line: &str) -> u16 {
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream.write_all(format!("{line} HTTP/1.1\r\nHost: localhost\r\n\r\n").as_bytes()).unwrap();
    let mut response = Vec::new();
    // Every body is JSON.
    while !response.trim_ascii_end().ends_with(b"}") {
        let mut piece = [0; 1_024];
        let count = stream.read(&mut piece).unwrap();
        assert!(count > 0, "{line}: the connection was closed");
        response.extend(&piece[..count]);
    }
    String::from_utf8_lossy(&response[9..12]).parse().unwrap()
}

/// A directory and everything in it.
fn tree(path: &Path) -> Vec<PathBuf> {
    let inner = fs::read_dir(path).into_iter().flatten().flat_map(|entry| tree(&entry.unwrap().path()));
    let mut all = Vec::from_iter(inner.chain([path.to_path_buf()]));
    all.sort();
    all
}

#[test]
fn idle_clients_take_neither_the_files_of_the_engine_nor_the_place_of_a_probe() {
    let folder = tempfile::tempdir().unwrap();
    let port = free_ports(1)[0];
    let files = ClusterFiles::new(folder.path(), 1, &format!("http: 127.0.0.1:{port}\nmemtable_bytes: 4096\n"));
    let script = r#"ulimit -n 400 && exec "$0" serve --config "$1""#;
    let _server = Server::start(Command::new("sh").args(["-c", script, STORMGLASS]).arg(files.config(1)));
    let connect = || TcpStream::connect(("127.0.0.1", port)).unwrap();
    let mut pool = vec![connect()];
    wait_until("the node is ready", || status(&mut pool[0], "GET /ready") == 200);
    for _ in 0..500 {
        let mut stream = connect();
        match status(&mut stream, "GET /v1/keys") {
            200 => pool.push(stream),
            other => assert_eq!(other, 503),
        }
    }
    assert_eq!(pool.len(), 22);
    let _silent = Vec::from_iter((0..150).map(|_| connect()));
    assert_eq!(status(&mut connect(), "GET /health"), 200);
    for number in 0..30 {
        assert_eq!(status(&mut pool[0], &format!("PUT /v1/keys/{number}{}", "k".repeat(500))), 200);
    }
}

#[test]
fn a_node_binds_its_listen_address_and_commands_fail_over_to_it() {
    let folder = tempfile::tempdir().unwrap();
    let [port, closed] = free_ports(2)[..] else { unreachable!() };
    let file = folder.path().join("n1.yaml");
    let text = format!("node: n1\ndata: data\nlisten: 127.0.0.1:{port}\nnodes: {{ n1: 'localhost:{port}' }}\n");
    fs::write(&file, text).unwrap();
    let _server = Server::start(Command::new(STORMGLASS).args(["serve", "--config"]).arg(&file));
    let both = format!("127.0.0.1:{closed},127.0.0.1:{port}");
    assert_eq!(stormglass(&["put", "k", "v", "--node", &both]).code, 0);
    assert!(stormglass(&["health", "--node", &both]).err.contains("about one node"));
}

#[test]
fn the_check_names_what_cannot_start() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("n1.yaml");
    fs::create_dir(folder.path().join("copies")).unwrap();
    fs::write(folder.path().join("copies/n1"), "").unwrap();
    std::os::unix::fs::symlink("nowhere", folder.path().join("link")).unwrap();
    for (keys, code, reason) in [
        ("data: d\nhttp: http://127.0.0.1:8101".to_string(), 2, "expected host:port"),
        ("data: d\nhttp: 0.0.0.0:7101".to_string(), 2, "HTTP needs another"),
        (format!("data: {}", "[".repeat(200_000)), 2, "nested more than"),
        ("data: n1.yaml".to_string(), 0, "is a directory"),
        ("data: d\nhttp: localhost:7101".to_string(), 2, "HTTP needs another"),
        ("data: d\nbackups: n1.yaml/copies".to_string(), 0, "backups will fail"),
        ("data: d\nbackups: volume/copies".to_string(), 0, "backups will fail"),
        ("data: d\nbackups: copies".to_string(), 0, "copies/n1 is a directory"),
        ("data: d\nbackups: d".to_string(), 0, "inside the data directory"),
        ("data: d\nbackups: link".to_string(), 0, "link is a directory"),
        ("data: d\nnodes: {n1: \"127.0.0.1:7101\", n2: \"127.0.0.1:07101\"}".to_string(), 2, "n1 and n2 both have"),
        ("data: d\nlog_level: loud".to_string(), 2, "expected one of error, warn"),
        ("data: d\nnodes: {n1: \"127.0.0.1:7101\", n2: \"localhost:7101\"}".to_string(), 2, "n1 and n2 both have"),
        ("data: d\nnodes: {n1: \"127.0.0.1:7102\"}".to_string(), 0, "is forwarded to port 7101"),
    ] {
        fs::write(&file, format!("node: n1\nlisten: 127.0.0.1:7101\n{keys}")).unwrap();
        let printed = stormglass(&["serve", "--check", "--json", "--config", file.to_str().unwrap()]);
        assert!(
            printed.code == code && (printed.out.clone() + &printed.err).contains(reason),
            "{keys:.40}: {printed:?}"
        );
    }
}

#[test]
fn a_node_tells_its_build_and_logs_administration_and_failed_backups() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 1, "backups: volume/copies\n");
    let (server, address) = (files.serve(1), files.address(1));
    let version = stormglass(&["--version"]).out;
    let build = version.trim().strip_prefix("stormglass ").unwrap();
    assert!(server.greeting.contains(build), "{}", server.greeting);
    assert!(stormglass(&["status", "--node", &address]).out.contains(build));
    wait_until("a keyspace is created", || stormglass(&["keyspace", "create", "orders", "--node", &address]).code == 0);
    assert_ne!(stormglass(&["cluster", "backup", "--node", &address]).code, 0);
    wait_until("both are logged", || {
        let log = server.log();
        log.contains("orders: ok") && log.lines().any(|line| line.contains("ERROR") && line.contains("backup"))
    });
}

#[test]
fn a_cluster_without_the_other_nodes_of_the_file_is_initialized_with_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 3, "");
    let _server = files.serve(1);
    let printed = stormglass(&["cluster", "init", &format!("n1={}", files.address(1))]);
    assert!(printed.err.contains("also lists n2, n3"), "{printed:?}");
}

#[test]
fn a_certificate_that_outlives_its_authority_is_issued_with_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    let issue = |command, days| {
        stormglass(&["cert", command, "n1", "--valid-for", days, "--dir", folder.path().to_str().unwrap()])
    };
    assert_eq!(issue("init", "365d").err, "");
    assert_eq!(issue("node", "365d").err, "");
    assert!(issue("node", "4000d").err.contains("the CA expires"));
}

#[test]
fn data_is_private_and_offline_commands_leave_it_to_its_owner() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 1, "");
    let server = files.serve(1);
    assert_eq!(stormglass(&["put", "k", "v", "--node", &files.address(1)]).code, 0);
    server.stop();
    let data = files.data(1);
    let text = data.to_str().unwrap();
    let contents = || Vec::from_iter(tree(&data).into_iter().map(|path| (fs::read(&path).ok(), path)));
    let before = contents();
    assert_eq!(stormglass(&["get", "k", "--data", text]).code, 2);
    assert!(before == contents(), "a refused read has written");

    // Only root can act on the files of another user.
    let user = if rustix::process::geteuid().is_root() { 65_534 } else { data.metadata().unwrap().uid() };
    tree(folder.path()).iter().for_each(|path| chown(path, Some(user), None).unwrap());
    fs::set_permissions(&data, fs::Permissions::from_mode(0o711)).unwrap();
    let [backups, restored] = ["copies", "restored"].map(|name| folder.path().join(name));
    let paths = [&backups, &restored].map(|path| path.to_str().unwrap());
    for words in [&["flush", "--data", text][..], &["backup", text, paths[0]], &["restore", paths[0], paths[1]]] {
        assert_eq!(stormglass(words).code, 0, "{words:?}");
    }
    for path in [&data, &backups, &restored].into_iter().flat_map(|directory| tree(directory)) {
        let found = path.metadata().unwrap();
        assert_eq!([found.uid(), found.mode() & 0o077], [user, if path == data { 0o011 } else { 0 }], "{path:?}");
    }
}
