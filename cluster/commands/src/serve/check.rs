//! Finds what would keep a node with a well-formed configuration from starting, or from being reached.
//! What fails on any machine is an error. The rest is a warning, because a file is often checked before its machine is ready.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use rustix::fs::Access;
use stormglass_node::config::{ServeConfig, check_address};

use super::network::is_local;

pub(super) fn refuse_impossible(config: &ServeConfig) -> Result<(), String> {
    // Only `localhost` means the same on every machine.
    let socket = |address: &str| address.replace("localhost:", "127.0.0.1:").parse::<SocketAddr>();
    let is_same = |one: &str, other: &str| match (socket(one), socket(other)) {
        _ if one.ends_with(":0") => false,
        (Ok(one), Ok(other)) if one.ip().is_unspecified() || other.ip().is_unspecified() => one.port() == other.port(),
        (Ok(one), Ok(other)) => one == other,
        _ => one == other,
    };
    for (key, protocol, address) in [("http", "HTTP", &config.http), ("dynamodb", "DynamoDB", &config.dynamodb)] {
        let Some(address) = address else { continue };
        check_address(address).map_err(|reason| format!("{key}: {reason}"))?;
        if is_same(address, &config.listen) {
            return Err(format!("{key}: {address} is the node's own port; {protocol} needs another"));
        }
    }
    match config.dynamodb.as_ref().zip(config.http.as_ref()).filter(|(one, other)| is_same(one, other)) {
        Some((address, _)) => Err(format!("dynamodb: {address} is the port of the HTTP API; DynamoDB needs another")),
        None => Ok(()),
    }
}

/// Why the node would not start on this machine now, or would not join the others.
pub(super) fn obstacles(config: &ServeConfig) -> Vec<String> {
    let data = config.node.data.as_path();
    let audit_log = config.security.as_ref().and_then(|security| security.audit_log.as_deref());
    let mut found = Vec::from_iter(unusable(data, true).or_else(|| foreign_file(data)));
    found.extend(audit_log.and_then(|file| unusable(file, false)));
    for address in [&config.listen].into_iter().chain(&config.http).chain(&config.dynamodb) {
        match address.to_socket_addrs().map(|mut resolved| resolved.find(|socket| is_local(socket.ip()))) {
            Ok(Some(socket)) if *address == config.listen => found.extend(stranded(config, socket.ip())),
            Ok(Some(_)) => {}
            Ok(None) => {
                found.push(format!("the node will not start here: {address} is not an address of this machine"))
            }
            Err(_) => found.push(format!("the node will not start until the name in {address} resolves")),
        }
    }
    found.extend(unusable_backups(config).or_else(|| backups_inside_data(config)));
    found.extend(forwarded_port(config));
    found
}

/// A member of an existing cluster starts anyway, because it ignores the other entries of `nodes`.
pub(super) fn refuse_shared_address(config: &ServeConfig) -> Result<(), String> {
    let mut owners = BTreeMap::new();
    for (node, address) in &config.node.nodes {
        let text = address.replace("localhost:", "127.0.0.1:");
        let normalised = text.parse::<SocketAddr>().map_or(text, |socket| socket.to_string());
        if let Some(other) = owners.insert(normalised, node) {
            return Err(format!("nodes: {other} and {node} both have the address {address}"));
        }
    }
    Ok(())
}

/// A node creates this folder, but not its parent, which may be an unmounted disk.
pub(super) fn unusable_backups(config: &ServeConfig) -> Option<String> {
    let folder = config.backups.as_deref()?;
    let parent = folder.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let own = folder.join(config.node.node.to_string());
    // A dangling link is in the way too.
    let written = [own.as_path(), folder].into_iter().find(|path| path.symlink_metadata().is_ok()).unwrap_or(parent);
    let is_usable = written.is_dir() && rustix::fs::access(written, Access::WRITE_OK).is_ok();
    (!is_usable)
        .then(|| format!("backups will fail until {} is a directory that the node may write to", written.display()))
}

fn backups_inside_data(config: &ServeConfig) -> Option<String> {
    let folder = std::path::absolute(config.backups.as_deref()?).ok()?.join(config.node.node.to_string());
    let data = std::path::absolute(&config.node.data).ok()?;
    let is_inside = folder.strip_prefix(data).is_ok_and(|below| !below.starts_with(".."));
    is_inside.then(|| "backups are inside the data directory, which a restore or a rebuild must empty".to_string())
}

fn forwarded_port(config: &ServeConfig) -> Option<String> {
    let advertised = config.node.nodes.get(&config.node.node)?;
    let [port, listened] = [advertised, &config.listen].map(|address| address.rsplit(':').next().unwrap_or_default());
    (port != listened)
        .then(|| format!("peers will not reach this node unless {advertised} is forwarded to port {listened}"))
}

fn unusable(path: &Path, is_directory: bool) -> Option<String> {
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let written = if path.exists() { path } else { parent };
    let problem = match () {
        () if !parent.is_dir() => format!("the directory `{}` exists", parent.display()),
        () if path.exists() && path.is_dir() != is_directory => {
            format!("{} is {}", path.display(), if is_directory { "a directory" } else { "a file" })
        }
        () if rustix::fs::access(written, Access::WRITE_OK).is_err() => {
            format!("it may write to {}", written.display())
        }
        () => return None,
    };
    Some(format!("the node will not start until {problem}"))
}

/// A file that another user has left in the data directory, and that the node cannot use.
pub(super) fn foreign_file(data: &Path) -> Option<String> {
    let user = rustix::process::geteuid().as_raw();
    let is_foreign = |path: &Path| {
        let is_of_engine = path.file_name().is_some_and(|name| name != "lost+found");
        let needed = if path.extension().is_some_and(|it| it == "log") { Access::WRITE_OK } else { Access::READ_OK };
        is_of_engine
            && path.metadata().is_ok_and(|found| found.uid() != user)
            && rustix::fs::access(path, needed).is_err()
    };
    let entries =
        [data.to_path_buf(), data.join("metadata")].into_iter().flat_map(std::fs::read_dir).flatten().flatten();
    let foreign =
        [data.to_path_buf()].into_iter().chain(entries.map(|entry| entry.path())).find(|path| is_foreign(path))?;
    Some(format!("{} belongs to another user; as root, run: chown -R {user} {}", foreign.display(), data.display()))
}

/// A warning if the node listens on loopback only because its own name resolves to that, as Debian's `127.0.1.1` entry does.
pub(super) fn stranded(config: &ServeConfig, bound: IpAddr) -> Option<String> {
    let listen = &config.listen;
    let (host, port) = listen.rsplit_once(':')?;
    let is_meant = listen.parse::<SocketAddr>().is_ok() || host.split('.').any(|label| label == "localhost");
    (bound.is_loopback() && !is_meant).then(|| {
        format!(
            "{host} resolves to {bound} here, so no other machine can reach this node; add `listen: 0.0.0.0:{port}`, or correct /etc/hosts"
        )
    })
}
