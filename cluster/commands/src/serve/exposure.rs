//! Keeps a port without TLS and access control on loopback, unless the operator has declared the node insecure.
//! A name is checked when the settings are loaded, and again when it is bound, because it may resolve only later.

use std::collections::BTreeSet;
use std::net::{IpAddr, ToSocketAddrs as _};

use stormglass_node::config::ServeConfig;
use stormglass_node::world::NodeId;

const CONSEQUENCE: &str = "can read and erase all data, or pose as a node";

/// Whether the operator has asked for ports that need no credential.
pub(super) fn is_declared_insecure(config: &ServeConfig) -> bool {
    config.security.as_ref().map_or(config.insecure, |security| security.policy.is_permissive)
}

/// Refuses the settings if a port would be open to other machines by accident.
pub(super) fn check(config: &ServeConfig) -> Result<(), String> {
    if config.insecure && !is_declared_insecure(config) {
        let remedy =
            "remove `insecure`, --insecure and STORMGLASS_INSECURE, or set `mode: permissive` under `security:`";
        return Err(format!("the node is declared insecure, but `security:` is enforced; {remedy}"));
    }
    first_remote(config).map_or(Ok(()), |(address, ip)| check_bound(config, address, ip))
}

/// Refuses to listen on `ip`, which `address` has resolved to.
pub(super) fn check_bound(config: &ServeConfig, address: &str, ip: IpAddr) -> Result<(), String> {
    if is_loopback(ip) || config.security.is_some() || config.insecure {
        return Ok(());
    }
    let node = config.node.node;
    let mut nodes = config.initial_members.clone();
    nodes.extend(config.node.nodes.clone());
    let own_ports = || [&config.listen].into_iter().chain(&config.http).chain(&config.dynamodb);
    let subject_of =
        |(name, address): (&NodeId, _)| subject(*name, own_ports().filter(|_| *name == node).chain([address]));
    let subjects: Vec<String> = nodes.iter().map(subject_of).collect();
    let mut commands = vec![
        format!("stormglass cert init {}", subjects.join(" ")),
        format!("export STORMGLASS_SERVE_SECURITY_CERTS=\"$PWD/certs/{node}\""),
        "export STORMGLASS_CERTS=\"$PWD/certs/root\"".to_string(),
    ];
    if config.dynamodb.is_some() {
        commands.push("(umask 077; openssl rand -hex 32 > dynamodb.key)".to_string());
        commands.push("export STORMGLASS_SERVE_DYNAMODB_KEY=\"$PWD/dynamodb.key\"".to_string());
    }
    Err(format!(
        "{node} does not listen on {address} without `security:`, because anyone who reaches it {CONSEQUENCE}. To secure it, run \
         this once, with any further names at which clients reach the nodes, and give each node its folder of certs:\n  {}\nTo run it unprotected, set `insecure: true`, --insecure or \
         STORMGLASS_INSECURE=true",
        commands.join("\n  ")
    ))
}

/// The warning for a node that accepts clients without a credential beyond loopback.
pub(super) fn warning(config: &ServeConfig) -> Option<String> {
    match &config.security {
        Some(security) if security.policy.is_permissive => {
            Some(format!("security mode is permissive: a client without a credential {CONSEQUENCE}"))
        }
        Some(_) => None,
        None => {
            let (address, _) = first_remote(config)?;
            Some(format!("the node is declared insecure: anyone who reaches {address} {CONSEQUENCE}"))
        }
    }
}

fn is_loopback(ip: IpAddr) -> bool {
    ip.to_canonical().is_loopback()
}

/// The first address to listen on that resolves beyond loopback.
fn first_remote(config: &ServeConfig) -> Option<(&str, IpAddr)> {
    [&config.listen].into_iter().chain(&config.http).chain(&config.dynamodb).find_map(|address| {
        let mut resolved = address.to_socket_addrs().into_iter().flatten().map(|socket| socket.ip());
        Some((address.as_str(), resolved.find(|ip| !is_loopback(*ip))?))
    })
}

/// The argument of `cert init` for a node. A wildcard names no host, and a shell must take a host as one word.
fn subject<'a>(node: NodeId, addresses: impl Iterator<Item = &'a String>) -> String {
    let host =
        |address: &'a String| address.rsplit_once(':').map_or(&**address, |(host, _)| host).trim_matches(['[', ']']);
    let is_word = |host: &&str| host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_:".contains(&byte));
    let is_wildcard = |host: &&str| host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified());
    let hosts: BTreeSet<&str> = addresses.map(host).filter(|host| is_word(host) && !is_wildcard(host)).collect();
    if hosts.is_empty() { node.to_string() } else { format!("{node}={}", Vec::from_iter(hosts).join(",")) }
}
