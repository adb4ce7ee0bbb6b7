//! `stormglass cert`: a certificate authority in a directory.
//!
//! ```text
//!   certs/ca.crt, ca.key      certs/n1/ca.crt, tls.crt, tls.key      certs/root/ca.crt, tls.crt, tls.key
//! ```
//!
//! Each subdirectory is all that one node or client needs. A file is replaced by renaming, so a node that reloads never reads half of one.

use std::io::Write as _;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, fchown};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use clap::{Args, Subcommand};
use serde_json::json;
use stormglass_client::tls::CertificateInfo;
use stormglass_node::config::{TlsFiles, parse_duration};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::world::NodeId;
use stormglass_server::tls::{Authority, Issued};

use crate::data::keys::warn;
use crate::error::Failed;
use crate::files::Owners;
use crate::output::print;

const CA_VALIDITY: Duration = Duration::from_secs(3_650 * 24 * 3_600);

#[derive(Debug, Subcommand)]
pub(crate) enum Cert {
    /// Create a CA, a certificate for each node, and one for the administrator `root`.
    #[command(after_help = "Example:\n  stormglass cert init n1=db1.example,10.0.0.1 n2=db2.example n3=db3.example")]
    Init {
        /// A node, with the host names and addresses at which HTTP clients reach it.
        #[arg(value_name = "NODE[=HOST,...]", value_parser = node_hosts)]
        nodes: Vec<NodeHosts>,
        #[command(flatten)]
        place: Place,
    },
    /// Issue or renew the certificates of nodes.
    #[command(after_help = "Example:\n  stormglass cert node n4=db4.example")]
    Node {
        /// A node, with the host names and addresses at which HTTP clients reach it. Without hosts, a renewal keeps the old ones.
        #[arg(value_name = "NODE[=HOST,...]", value_parser = node_hosts, required = true)]
        nodes: Vec<NodeHosts>,
        #[command(flatten)]
        place: Place,
    },
    /// Issue or renew a client certificate.
    #[command(
        after_help = "The name must be `root`, or a principal from `stormglass access create`.\n\nExample:\n  stormglass cert client ada"
    )]
    Client {
        /// The principal.
        name: String,
        #[command(flatten)]
        place: Place,
    },
    /// Show the names and the expiry of the certificates in a PEM file.
    #[command(after_help = "Exit code 1 if one has expired.\n\nExample:\n  stormglass cert show certs/n1/tls.crt")]
    Show {
        /// The file.
        file: PathBuf,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Place {
    /// The directory of the CA.
    #[arg(long, value_name = "DIR", default_value = "certs")]
    dir: PathBuf,
    /// How long node and client certificates are valid. The CA is valid for ten years.
    #[arg(long, value_name = "TIME", default_value = "365d", value_parser = parse_duration)]
    valid_for: Duration,
}

#[derive(Debug, Clone)]
pub(crate) struct NodeHosts(NodeId, Vec<String>);

fn node_hosts(text: &str) -> Result<NodeHosts, String> {
    let (node, hosts) = text.split_once('=').map_or((text, None), |(node, hosts)| (node, Some(hosts)));
    let hosts = hosts.into_iter().flat_map(|hosts| hosts.split(',')).map(str::to_string).collect();
    Ok(NodeHosts(node.parse().map_err(|error| format!("{error}"))?, hosts))
}

pub(crate) fn cert(command: &Cert, json: bool) -> Result<ExitCode, Failed> {
    let (place, nodes, client) = match command {
        Cert::Show { file } => return show(file, json),
        Cert::Init { nodes, place } => (place, &nodes[..], Some("root")),
        Cert::Node { nodes, place } => (place, &nodes[..], None),
        Cert::Client { name, place } => (place, &[][..], Some(name.as_str())),
    };
    let ca_file = place.dir.join("ca.crt");
    let key_file = place.dir.join("ca.key");
    let is_new = matches!(command, Cert::Init { .. });
    if is_new && (ca_file.exists() || key_file.exists()) {
        let reason =
            format!("{} already has a CA; use `cert node` or `cert client`, or another --dir", place.dir.display());
        return Err(Failed::new(ErrorCode::AlreadyExists, reason));
    }
    let (ca, key) = match is_new {
        true => {
            Authority::create(CA_VALIDITY).map(|ca| (ca.certificate.into(), ca.key.into())).map_err(Failed::usage)?
        }
        false => (read(&ca_file)?, read(&key_file)?),
    };
    let authority =
        Authority::load(&ca, &key).map_err(|why| Failed::usage(format!("{}: {why}", place.dir.display())))?;
    // Nothing is written until every argument has proved valid.
    let issued = issue(&authority, place, nodes, client).map_err(Failed::usage)?;
    if !is_new && authority.expires() < SystemTime::now() + place.valid_for {
        let tense = if authority.expires() < SystemTime::now() { "expired" } else { "expires" };
        let expires = humantime::format_rfc3339_seconds(authority.expires());
        warn(
            &format!("the CA {tense} at {expires}, and most clients refuse its certificates from then on; replace it"),
            json,
        );
    }
    if is_new {
        write(&key_file, &key, 0o600)?;
        write(&ca_file, &ca, 0o644)?;
        let text = format!("created a CA in {}; keep ca.key secret, and off the nodes", place.dir.display());
        print(&if json { json!({ "name": "ca", "directory": place.dir.to_string_lossy() }).to_string() } else { text });
    }
    for (name, Issued { certificate, key, .. }) in issued {
        let directory = place.dir.join(&name);
        let files = TlsFiles::in_directory(&directory);
        write(&files.ca, &ca, 0o644)?;
        write(&files.key, key.as_bytes(), 0o600)?;
        write(&files.certificate, certificate.as_bytes(), 0o644)?;
        let text = format!("issued the certificate of {name} in {}", directory.display());
        print(&if json { json!({ "name": name, "directory": directory.to_string_lossy() }).to_string() } else { text });
    }
    Ok(ExitCode::SUCCESS)
}

fn issue(
    authority: &Authority,
    place: &Place,
    nodes: &[NodeHosts],
    client: Option<&str>,
) -> Result<Vec<(String, Issued)>, String> {
    let mut issued: Vec<(String, Issued)> = Vec::new();
    for NodeHosts(node, hosts) in nodes {
        if issued.iter().any(|(name, _)| *name == node.to_string()) {
            return Err(format!("{node} is named twice; list its hosts as {node}=HOST,HOST"));
        }
        let old =
            std::fs::read(TlsFiles::in_directory(&place.dir.join(node.to_string())).certificate).unwrap_or_default();
        let old = CertificateInfo::all_in(&old).ok().filter(|_| hosts.is_empty());
        let hosts = old.as_ref().map_or(hosts, |old| &old[0].hosts);
        issued.push((node.to_string(), authority.issue_node(*node, hosts, place.valid_for)?));
    }
    if let Some(name) = client {
        issued.push((name.to_string(), authority.issue_client(name, place.valid_for)?));
    }
    Ok(issued)
}

fn show(file: &Path, json: bool) -> Result<ExitCode, Failed> {
    let all =
        CertificateInfo::all_in(&read(file)?).map_err(|why| Failed::usage(format!("{}: {why}", file.display())))?;
    let has_expired = |info: &CertificateInfo| info.expires < SystemTime::now();
    for info in &all {
        let kind = if info.is_authority { "CA" } else { info.nodes().next().map_or("client", |_| "node") };
        let expires = humantime::format_rfc3339_seconds(info.expires).to_string();
        if json {
            print(&json!({ "kind": kind, "name": info.name, "hosts": info.hosts, "expires": expires }).to_string());
            continue;
        }
        // A node acts under its alternative names, whatever its common name.
        let nodes: Vec<String> = info.nodes().map(|node| node.to_string()).collect();
        print(&format!(
            "{kind} {}: {} {expires}",
            if kind == "node" { nodes.join(", ") } else { info.name.clone() },
            if has_expired(info) { "expired" } else { "valid until" }
        ));
        if !info.hosts.is_empty() {
            print(&format!("  hosts: {}", info.hosts.join(", ")));
        }
    }
    Ok(ExitCode::from(u8::from(all.iter().any(has_expired))))
}

fn read(path: &Path) -> Result<Vec<u8>, Failed> {
    let is_small = std::fs::metadata(path).map(|found| found.is_file() && found.len() <= 1 << 20);
    let bytes = is_small
        .and_then(|is_small| if is_small { std::fs::read(path) } else { Err(std::io::Error::other("not a PEM file")) });
    bytes.map_err(|error| Failed::usage(format!("{}: {error}", path.display())))
}

fn write(path: &Path, contents: &[u8], mode: u32) -> Result<(), Failed> {
    let write = || {
        let directory = path.parent().expect("the file is in a directory");
        let _owners = Owners::of([directory]);
        std::fs::create_dir_all(directory)?;
        // A temporary file is private from the start.
        let mut file = tempfile::NamedTempFile::new_in(directory)?;
        file.write_all(contents)?;
        // A renewed file keeps the owner and the mode with which the node could read it.
        let old = std::fs::metadata(path).ok();
        if let Some(old) = &old {
            // Only root can change the user, and other users only to a group of their own.
            let user = rustix::process::geteuid().is_root().then_some(old.uid());
            let _ = fchown(file.as_file(), user, Some(old.gid()));
        }
        file.as_file().set_permissions(old.map_or(std::fs::Permissions::from_mode(mode), |old| old.permissions()))?;
        file.as_file().sync_all()?;
        file.persist(path)?;
        std::fs::File::open(directory)?.sync_all()
    };
    write().map_err(|error: std::io::Error| Failed::environment(format!("cannot write {}: {error}", path.display())))
}
