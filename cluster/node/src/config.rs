//! Parses and validates `node.yaml`, the startup configuration of a node. No other module of this library reads YAML.
//!
//! ```yaml
//! node: n1                      # node id; also part of every version stamp
//! data: ./data/n1               # data directory, exclusive to this node
//! listen: 127.0.0.1:7101        # listen address, for a cluster bootstrapped by `stormglass cluster init`
//!
//! # or a static member list, with or without listen:
//! nodes:                        # every initial member and its address
//!   n1: 127.0.0.1:7101
//!   n2: 127.0.0.1:7102
//!   n3: 127.0.0.1:7103
//! replication: 3                # N: replicas of each key, on distinct nodes        (default: the nodes, up to 3)
//! partitions: 64                # equal ring ranges, a power of two; immutable      (default 64)
//!
//! # in both:
//! cluster: 798f6b567a29b359     # never bootstrap, and join no other cluster        (optional)
//! advertise: db1.example:7101   # where other nodes reach this one                  (optional)
//! durability: always            # always | interval 10ms | none                     (default always)
//! wal_segment_bytes: 64MiB      # approximate size of a WAL segment                 (default 64MiB, at least 1024)
//! memory_limit: 2GiB            # the whole process                                        (default: the cgroup's limit)
//! memory_bytes: 256MiB          # memtables, cached blocks, filters and indexes together   (default 256MiB)
//! memtable_bytes: 64MiB         # memtable flush threshold                                 (default 64MiB, at least 4096)
//! compaction: leveled           # leveled | tiered | lazy-leveled, or leveled,fanout=5     (default leveled)
//! max_clock_offset: 500ms       # new versions further in the future are rejected   (default 500ms)
//! request_timeout: 1s           # for requests that specify no timeout              (default 1s)
//! ```
//!
//! The options of `stormglass serve` are keys too; see [`ServeConfig`].

mod compaction;
mod memory;
mod raw;
mod security;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use engine::compaction::Strategy;
use engine::{Durability, Options};
use stormglass_group::is_wildcard;

pub use self::compaction::{parse_compaction, parse_strategy, strategy_text};
pub(crate) use self::memory::REQUEST_MEMORY_MAX;
pub use self::raw::VARIABLE_PREFIX;
use self::raw::{RawConfig, Size, with_nearest_key};
pub use self::security::SecurityConfig;
use crate::ring::{Placement, PlacementError};
use crate::text::{check_yaml, without_mark, yaml_fault};
use crate::world::NodeId;
pub use stormglass_client::TlsFiles;

/// Minimum WAL segment size. A smaller segment would hold little more than its header.
pub const WAL_SEGMENT_BYTES_MIN: u64 = 1024;

/// Minimum memtable size.
pub const MEMTABLE_BYTES_MIN: usize = 4096;

/// The longest DNS name.
const HOST_BYTES_MAX: usize = 253;

/// A validated `node.yaml`.
#[derive(Debug, Clone)]
pub struct NodeConfig {
    /// This node's id.
    pub node: NodeId,
    /// Its data directory.
    pub data: PathBuf,
    /// Whether membership comes from the metadata group. If so, `replication` and `partitions` are ignored and `nodes` only supplies this
    /// node's listen address.
    pub is_in_group: bool,
    /// Every member, and its `host:port`. This node's is the one under `advertise`, if that is set.
    pub nodes: BTreeMap<NodeId, String>,
    /// The replication factor, N.
    pub replication: usize,
    /// Whether `replication` is not set, so that it follows the nodes of a new cluster up to three.
    pub follows_nodes: bool,
    /// The number of ring partitions, a power of two.
    pub partitions: u32,
    /// When a write is acknowledged.
    pub durability: Durability,
    /// WAL segment size in bytes; at least [`WAL_SEGMENT_BYTES_MIN`].
    pub wal_segment_bytes: u64,
    /// The engine's memory, in bytes.
    pub memory_bytes: usize,
    /// Memtable flush threshold in bytes; at least [`MEMTABLE_BYTES_MIN`].
    pub memtable_bytes: usize,
    /// How tables are compacted.
    pub compaction: Strategy,
    /// How far a new version may be ahead of this node's clock.
    pub max_clock_offset: Duration,
    /// Timeout for requests that specify none.
    pub request_timeout: Duration,
}

/// A validated `node.yaml`, with the address to bind.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ServeConfig {
    /// The node's settings.
    pub node: NodeConfig,
    /// The `host:port` to listen on.
    pub listen: String,
    /// The id of the only cluster that the node may belong to.
    pub cluster: Option<u64>,
    /// The entries of `nodes`, also if this node is none of them; see [`Node::set_initial_members`](crate::node::Node::set_initial_members).
    pub initial_members: BTreeMap<NodeId, String>,
    /// Whether `advertise` is set; see [`Node::advertise`](crate::node::Node::advertise).
    pub is_advertised: bool,
    /// The `host:port` of the HTTP API.
    pub http: Option<String>,
    /// The origins whose pages may use it.
    pub http_origins: Vec<String>,
    /// The `host:port` of the DynamoDB endpoint.
    pub dynamodb: Option<String>,
    /// The file from which the secrets of its access keys are derived.
    pub dynamodb_key: Option<PathBuf>,
    /// The directory for backups.
    pub backups: Option<PathBuf>,
    /// The time between scheduled backups, as written.
    pub backup_interval: Option<String>,
    /// How many complete backups are kept, as written.
    pub backup_keep: Option<String>,
    /// The URL of the bucket that backups are copied to.
    pub backup_store: Option<String>,
    /// The hint quota for each other node, in bytes.
    pub hints: Option<u64>,
    /// The memory of the whole process, in bytes.
    pub memory_limit: Option<usize>,
    /// Whether `memory_bytes` or `memtable_bytes` is set.
    has_engine_sizes: bool,
    /// Whether to shut down when standard input closes.
    pub end_with_input: bool,
    /// Whether the log is JSON.
    pub json: bool,
    /// The least severe level that is logged.
    pub log_level: Option<String>,
    /// Whether ports without TLS and access control may listen beyond loopback.
    pub insecure: bool,
    /// TLS and access control.
    pub security: Option<SecurityConfig>,
}

/// An invalid `node.yaml`, with the location and the reason.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{file}{}: {reason}", .line.map(|line| format!(":{line}")).unwrap_or_default())]
pub struct ConfigError {
    /// The file.
    pub file: String,
    /// The line, where it is known.
    pub line: Option<usize>,
    /// What is wrong, and with which field.
    pub reason: String,
}

impl ServeConfig {
    /// Like [`NodeConfig::parse`].
    pub fn parse(file: &Path, text: &str) -> Result<Self, ConfigError> {
        Self::parse_with(file, text, &[])
    }

    /// Like [`Self::parse`]. Of the `environment`, the variables that start with [`VARIABLE_PREFIX`] override the file's keys.
    pub fn parse_with(file: &Path, text: &str, environment: &[(String, String)]) -> Result<Self, ConfigError> {
        let at = |line, reason| ConfigError { file: file.display().to_string(), line, reason };
        let in_variable = |name: &str, reason| ConfigError { file: name.to_string(), line: None, reason };
        let text = without_mark(text);
        check_yaml(text).map_err(|reason| at(None, reason))?;
        let mut raw: RawConfig = serde_yaml::from_str(text).map_err(|error| {
            let (line, message) = yaml_fault(text, &error);
            at(line, with_nearest_key(&message))
        })?;
        let mut variables = BTreeMap::new();
        for (name, value) in environment {
            if let Some(key) = name.strip_prefix(VARIABLE_PREFIX) {
                variables.insert(raw.set(key, value).map_err(|reason| in_variable(name, reason))?, name);
            }
        }
        let field = |name: &str, reason: String| match variables.get(name) {
            Some(variable) => in_variable(variable, reason),
            None => at(line_of(text, name), format!("{name}: {reason}")),
        };
        let name = raw.node.ok_or_else(|| at(None, "missing field `node`".to_string()))?;
        let data = raw.data.ok_or_else(|| at(None, "missing field `data`".to_string()))?;
        let node: NodeId = name.parse().map_err(|error| field("node", format!("{error}")))?;
        raw.listen.as_deref().map(check_address).transpose().map_err(|reason| field("listen", reason))?;
        // A node that shares its file with the initial members, and is none of them, waits to be added.
        let listed = raw.nodes.iter().flat_map(|nodes| &nodes.0);
        let listed = listed.map(|(name, address)| name.parse::<NodeId>().map(|node| (node, address.clone())));
        let initial_members: BTreeMap<NodeId, String> =
            listed.collect::<Result<_, _>>().map_err(|error| field("nodes", format!("{error}")))?;
        if raw.listen.is_some() && raw.nodes.take_if(|_| !initial_members.contains_key(&node)).is_some() {
            raw.replication = None;
            raw.partitions = None;
        }
        let is_in_group = raw.nodes.is_none();
        let members = match (raw.listen.clone(), raw.nodes) {
            (_, Some(nodes)) => nodes.0,
            (Some(listen), None) => {
                for (name, is_said) in
                    [("replication", raw.replication.is_some()), ("partitions", raw.partitions.is_some())]
                {
                    if is_said {
                        return Err(field(
                            name,
                            "this is a cluster-wide setting; pass it to `stormglass cluster init`".to_string(),
                        ));
                    }
                }
                BTreeMap::from([(name, listen)])
            }
            (None, None) => {
                let reason = "missing listen address; add one, such as `listen: 127.0.0.1:7101`";
                return Err(at(None, reason.to_string()));
            }
        };
        let mut nodes = BTreeMap::new();
        for (name, address) in members {
            let member: NodeId = name.parse().map_err(|error| field("nodes", format!("{error}")))?;
            check_address(&address).map_err(|reason| field(&name, reason))?;
            nodes.insert(member, address);
        }
        let Some(listen) = raw.listen.or_else(|| nodes.get(&node).cloned()) else {
            let known = nodes.keys().map(ToString::to_string).collect::<Vec<_>>().join(", ");
            return Err(field(
                "node",
                format!(
                    "{node} is not listed in `nodes` ({known}); add its address there, or set `listen` and run `stormglass cluster add`"
                ),
            ));
        };
        let is_advertised = raw.advertise.is_some();
        if let Some(address) = raw.advertise {
            check_advertised(&address).map_err(|reason| field("advertise", reason))?;
            nodes.insert(node, address);
        }
        let duration = |name: &str, text: Option<String>, default: Duration| match text {
            None => Ok(default),
            Some(text) => parse_duration(&text).map_err(|reason| field(name, reason)),
        };
        let durability = match raw.durability {
            None => Durability::Always,
            Some(text) => parse_durability(&text).map_err(|reason| field("durability", reason))?,
        };
        let wal_segment_bytes = raw.wal_segment_bytes.map_or(Options::default().segment_bytes, |size| size.0);
        if wal_segment_bytes < WAL_SEGMENT_BYTES_MIN {
            let reason = format!("invalid size {wal_segment_bytes}: the minimum is {WAL_SEGMENT_BYTES_MIN} bytes");
            return Err(field("wal_segment_bytes", reason));
        }
        let defaults = Options::default();
        let has_engine_sizes = raw.memory_bytes.is_some() || raw.memtable_bytes.is_some();
        let memory_limit = raw.memory_limit.map(Size::in_memory);
        let memory_bytes = raw.memory_bytes.map_or(memory::engine_share(memory_limit), Size::in_memory);
        if let Some(limit) = memory_limit {
            memory::check(limit, memory_bytes).map_err(|reason| field("memory_limit", reason))?;
        }
        let memtable_share =
            if memory_limit.is_some() { (memory_bytes / 4).max(MEMTABLE_BYTES_MIN) } else { memory_bytes };
        let memtable_bytes = raw.memtable_bytes.map_or(defaults.memtable_bytes.min(memtable_share), Size::in_memory);
        if memtable_bytes < MEMTABLE_BYTES_MIN || memtable_bytes > memory_bytes {
            let reason = format!(
                "invalid size {memtable_bytes}: expected {MEMTABLE_BYTES_MIN} bytes to `memory_bytes` \
                     ({memory_bytes})"
            );
            return Err(field("memtable_bytes", reason));
        }
        let compaction = match raw.compaction {
            None => defaults.strategy,
            Some(value) => strategy_text(&value)
                .and_then(|text| parse_compaction(&text))
                .map_err(|reason| field("compaction", reason))?,
        };
        let folder = file.parent().unwrap_or(Path::new(""));
        let config = NodeConfig {
            node,
            data: folder.join(data),
            is_in_group,
            replication: raw.replication.map_or(nodes.len().min(3), Size::in_memory),
            follows_nodes: raw.replication.is_none(),
            nodes,
            partitions: raw.partitions.map_or(64, |partitions| u32::try_from(partitions.0).unwrap_or(u32::MAX)),
            durability,
            wal_segment_bytes,
            memory_bytes,
            memtable_bytes,
            compaction,
            max_clock_offset: duration("max_clock_offset", raw.max_clock_offset, Duration::from_millis(500))?,
            request_timeout: duration("request_timeout", raw.request_timeout, Duration::from_secs(1))?,
        };
        config.placement().map_err(|error| {
            let name = match error {
                PlacementError::MoreReplicasThanNodes { .. } | PlacementError::NoReplicas => "replication",
                _ => "partitions",
            };
            field(name, error.to_string())
        })?;
        raw.http.as_deref().map(check_address).transpose().map_err(|reason| field("http", reason))?;
        raw.dynamodb.as_deref().map(check_address).transpose().map_err(|reason| field("dynamodb", reason))?;
        let security = raw.security.map(|security| security.validate(folder));
        Ok(Self {
            node: config,
            listen,
            cluster: raw
                .cluster
                .as_deref()
                .map(parse_cluster_id)
                .transpose()
                .map_err(|reason| field("cluster", reason))?,
            initial_members,
            is_advertised,
            http: raw.http,
            http_origins: raw.http_origins.unwrap_or_default(),
            dynamodb: raw.dynamodb,
            dynamodb_key: raw.dynamodb_key.map(|file| folder.join(file)),
            backups: raw.backups.map(|backups| folder.join(backups)),
            backup_interval: raw.backup_interval,
            backup_keep: raw.backup_keep,
            backup_store: raw.backup_store,
            hints: raw.hints.map(|size| size.0),
            memory_limit,
            has_engine_sizes,
            end_with_input: raw.end_with_input.unwrap_or(false),
            json: raw.json.unwrap_or(false),
            log_level: raw.log_level,
            insecure: raw.insecure.unwrap_or(false),
            security: security.transpose().map_err(|(name, reason)| field(name, reason))?,
        })
    }
}

impl NodeConfig {
    /// Reads and validates the text of a `node.yaml`. A relative `data` is relative to the file's folder.
    pub fn parse(file: &Path, text: &str) -> Result<Self, ConfigError> {
        ServeConfig::parse(file, text).map(|config| config.node)
    }

    /// Computes the placement from the configured members, replication factor and partition count.
    pub fn placement(&self) -> Result<Placement, PlacementError> {
        let members: Vec<NodeId> = self.nodes.keys().copied().collect();
        Placement::new(1, &members, self.replication, self.partitions)
    }

    /// The settings that must match on all nodes: members, replication and partitions. Nodes with different fingerprints reject each other.
    pub fn fingerprint(&self) -> String {
        let members: Vec<String> = self.nodes.keys().map(ToString::to_string).collect();
        format!("{} replication {} partitions {}", members.join(" "), self.replication, self.partitions)
    }

    /// The options for opening the storage engine.
    pub fn engine_options(&self) -> Options {
        Options {
            durability: self.durability,
            segment_bytes: self.wal_segment_bytes,
            memory_bytes: self.memory_bytes,
            memtable_bytes: self.memtable_bytes,
            strategy: self.compaction.clone(),
            ..Options::default()
        }
    }
}

/// Reads `always`, `interval DURATION` or `none`.
pub fn parse_durability(text: &str) -> Result<Durability, String> {
    match text.split_whitespace().collect::<Vec<_>>().as_slice() {
        ["always"] => Ok(Durability::Always),
        ["none"] => Ok(Durability::None),
        ["interval", interval] => Ok(Durability::Interval(parse_duration(interval)?)),
        _ => Err(format!("invalid durability `{text}`: expected always, interval 10ms, or none")),
    }
}

/// Reads a cluster id, as `stormglass cluster status` prints it.
pub fn parse_cluster_id(text: &str) -> Result<u64, String> {
    let id = u64::from_str_radix(text, 16).ok().filter(|id| *id != 0);
    id.ok_or_else(|| "expected 16 hexadecimal digits, as in `stormglass cluster status`".to_string())
}

/// Reads a number of keys or operations, such as `1000`, `10k` or `1.5M`.
pub fn parse_count(text: &str) -> Result<u64, String> {
    let number = text.trim().trim_end_matches("/s").strip_suffix(['B', 'b']).map(str::trim_end);
    match number.filter(|number| number.ends_with(|letter: char| letter.is_ascii_digit())) {
        Some(number) => Err(format!("`{text}` is a size in bytes, not a count: write {number}G for billions")),
        None => engine::quantity::count(text),
    }
}

/// Reads a duration such as `80us`, `1.5s`, `1m30s`; zero is refused.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    let text = text.trim();
    let letters = text.trim_start_matches(|letter: char| letter.is_ascii_digit() || letter == '.');
    let number = &text[..text.len() - letters.len()];
    let read = |text: &str| {
        humantime::parse_duration(text)
            .map_err(|error| format!("invalid duration `{text}`: {error}; expected a value such as 10ms"))
    };
    let duration = match number.parse::<f64>() {
        // `humantime` refuses decimals that are no whole number of a smaller unit.
        Ok(number) if text.contains('.') && number < 1e9 && letters.trim().chars().all(char::is_alphabetic) => {
            read(&format!("1{letters}"))?.mul_f64(number)
        }
        _ => read(text)?,
    };
    if duration.is_zero() { Err(format!("invalid duration `{text}`: must be greater than zero")) } else { Ok(duration) }
}

/// Checks the form of a `host:port`.
pub fn check_address(address: &str) -> Result<(), String> {
    let is_host = |host: &str| {
        !host.is_empty() && !host.contains(|letter: char| letter.is_whitespace() || "/@,*".contains(letter))
    };
    let port = address.rsplit_once(':').filter(|(host, _)| is_host(host)).map(|(_, port)| port.parse::<u16>());
    match port {
        Some(Ok(_)) => Ok(()),
        _ => Err(format!("invalid address `{address}`: expected host:port, such as 127.0.0.1:7101")),
    }
}

/// An advertised address is stored in the metadata and dialled by every node, so it is checked more strictly than one to bind.
fn check_advertised(address: &str) -> Result<(), String> {
    check_address(address)?;
    let (host, port) = address.rsplit_once(':').unwrap_or_default();
    let is_name = host.len() <= HOST_BYTES_MAX
        && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-' | b'_'));
    if !is_name && address.parse::<SocketAddr>().is_err() {
        return Err(format!(
            "invalid host `{host}`: expected a host name, an IPv4 address or an IPv6 address in brackets"
        ));
    }
    if is_wildcard(address) || port.parse() == Ok(0_u16) {
        return Err(format!(
            "other nodes cannot connect to `{address}`; give this machine's name or address, and its port"
        ));
    }
    Ok(())
}

/// Finds the line of a key, for errors detected after parsing.
fn line_of(text: &str, key: &str) -> Option<usize> {
    let names_it =
        |line: &str| line.trim_start().strip_prefix(key).is_some_and(|rest| rest.trim_start().starts_with(':'));
    text.lines().position(names_it).map(|index| index + 1)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    const GOOD: &str = "node: n1\ndata: data/n1\nnodes:\n  n1: 127.0.0.1:7101\n  n2: 127.0.0.1:7102\n";

    fn refused(text: &str) -> String {
        NodeConfig::parse(Path::new("etc/node.yaml"), text).unwrap_err().to_string()
    }

    #[test]
    fn a_node_of_a_dynamic_cluster_needs_only_its_name_and_address() {
        let text = "node: n4\ndata: n4\nlisten: 10.0.0.4:7101\n";
        let config = NodeConfig::parse(Path::new("n4.yaml"), text).unwrap();
        assert!(config.is_in_group && config.nodes[&NodeId(4)] == "10.0.0.4:7101");
        let both = ServeConfig::parse(Path::new("n"), &format!("{GOOD}listen: 0.0.0.0:1\n")).unwrap();
        assert_eq!((&*both.listen, &*both.node.nodes[&NodeId(1)]), ("0.0.0.0:1", "127.0.0.1:7101"));
        let more = refused(&format!("{text}replication: 3\n"));
        assert!(more.starts_with("etc/node.yaml:4: replication: this is a cluster-wide setting"), "{more}");
        let nowhere = refused("node: n4\ndata: n4\n");
        assert!(nowhere.contains("such as `listen: 127.0.0.1:7101`"), "{nowhere}");
    }

    #[test]
    fn a_node_binds_one_address_and_advertises_another() {
        for (text, listen) in [("node: n1\ndata: d\nlisten: 0.0.0.0:7101\n", "0.0.0.0:7101"), (GOOD, "127.0.0.1:7101")]
        {
            for address in ["db-1.example:9", "[2001:db8::1]:9"] {
                let config = ServeConfig::parse(Path::new("n"), &format!("{text}advertise: '{address}'\n")).unwrap();
                assert_eq!((&*config.listen, &*config.node.nodes[&NodeId(1)]), (listen, address));
            }
        }
        assert!(refused(&format!("{GOOD}advertise:\n")).contains("advertise: invalid address"));
        for address in ["0.0.0.0:1", "[::]:1", "h:0", "h", "", "http://h:1", "a b:1", "::1:7101", "${POD_IP}:1"] {
            let error = refused(&format!("{GOOD}advertise: '{address}'\n"));
            assert!(error.starts_with("etc/node.yaml:6: advertise: "), "{error}");
        }
    }

    #[test]
    fn the_environment_overrides_the_file_and_is_named_in_errors() {
        let parse = |variables: &[(&str, &str)]| {
            let named = |(name, value): &(&str, &str)| (format!("{VARIABLE_PREFIX}{name}"), value.to_string());
            let text = format!("{GOOD}hints: 1MiB\nsecurity:\n  certs: a\n");
            ServeConfig::parse_with(Path::new("etc/n.yaml"), &text, &Vec::from_iter(variables.iter().map(named)))
        };
        let config = parse(&[("NODE", "n2"), ("HINTS", "0"), ("SECURITY_KEY", "/k: #1"), ("JSON", "true")]).unwrap();
        assert_eq!((&*config.listen, config.hints, config.json), ("127.0.0.1:7102", Some(0), true));
        let files = config.security.unwrap().files;
        assert_eq!((files.ca.to_str(), files.key.to_str()), (Some("etc/a/ca.crt"), Some("/k: #1")));
        for (variable, expected) in [
            (("HINT", "1"), "STORMGLASS_SERVE_HINT: no configuration key has this name; did you mean `hints`?"),
            (("SECURITY_MODE", "off"), "STORMGLASS_SERVE_SECURITY_MODE: invalid mode `off`"),
            (("DATA", ""), "STORMGLASS_SERVE_DATA: the value is empty"),
        ] {
            let error = parse(&[variable]).unwrap_err().to_string();
            assert!(error.starts_with(expected), "{error}");
        }
    }

    #[test]
    fn an_empty_or_misspelt_security_section_does_not_leave_the_node_open() {
        assert!(refused(&format!("{GOOD}security:\n")).contains(":6: security: set `certs`"));
        assert!(refused(&format!("{GOOD}security:\ncerts: a\n")).contains("indent it under `security:`"));
        assert!(!refused("-----BEGIN PRIVATE KEY-----\nsecret\n-----END PRIVATE KEY-----\n").contains("secret"));
        assert!(refused(&format!("{GOOD}security:\n  cert: a\n")).contains("did you mean `certs`?"));
    }

    #[test]
    fn a_short_file_gets_safe_defaults() {
        let config = NodeConfig::parse(Path::new("etc/node.yaml"), GOOD).unwrap();
        assert_eq!(config.replication, 2);
        assert_eq!(config.partitions, 64);
        assert_eq!(config.durability, Durability::Always);
        assert_eq!(config.data, Path::new("etc/data/n1"));
        assert_eq!(config.engine_options(), Options::default());
    }

    #[test]
    fn errors_name_file_line_field_and_remedy() {
        let unknown = refused(&format!("{GOOD}replicaton: 2\n"));
        assert!(
            unknown.starts_with("etc/node.yaml:6: unknown key `replicaton`; did you mean `replication`?"),
            "{unknown}"
        );
        let too_many = refused(&format!("{GOOD}replication: 3\n"));
        assert!(
            too_many.starts_with("etc/node.yaml:6: replication: replication factor 3 exceeds the cluster's 2"),
            "{too_many}"
        );
        let stranger = refused(&GOOD.replace("node: n1", "node: n7"));
        assert!(stranger.starts_with("etc/node.yaml:1: node: n7 is not listed in `nodes` (n1, n2)"), "{stranger}");
        let address = refused(&GOOD.replace("127.0.0.1:7102", "127.0.0.1"));
        assert!(address.starts_with("etc/node.yaml:5: n2: invalid address `127.0.0.1`"), "{address}");
        let partitions = refused(&format!("{GOOD}partitions: 100\n"));
        assert!(partitions.contains(":6: partitions: invalid partition count 100"), "{partitions}");
        let durability = refused(&format!("{GOOD}durability: sometimes\n"));
        assert!(durability.contains("expected always, interval 10ms, or none"), "{durability}");
        let segment = refused(&format!("{GOOD}wal_segment_bytes: 100\n"));
        assert!(segment.contains(":6: wal_segment_bytes: invalid size 100: the minimum is 1024"), "{segment}");
        let segment = refused(&format!("{GOOD}wal_segment_bytes: -1\n"));
        assert!(
            segment.starts_with("etc/node.yaml:6: wal_segment_bytes: invalid size -1: must not be negative"),
            "{segment}"
        );
    }

    #[test]
    fn sizes_and_times_are_read_as_people_write_them() {
        let text = format!(
            "\u{feff}{GOOD}memory_bytes: 256MiB\nmemtable_bytes: 1 MB\ncompaction: lazy-leveled\nrequest_timeout: 1m30s\n"
        );
        let config = NodeConfig::parse(Path::new("node.yaml"), &text.replace('\n', "\r\n")).unwrap();
        assert_eq!((config.memory_bytes, config.memtable_bytes), (256 << 20, 1_000_000));
        assert_eq!(config.request_timeout, Duration::from_secs(90));
        assert_matches!(config.compaction, Strategy::LazyLeveled(_));
        assert_eq!(parse_duration("1.5s"), Ok(Duration::from_millis(1_500)));
        assert!(parse_duration("5").is_err() && parse_duration("1.5.s").is_err() && parse_duration("0s").is_err());
    }

    #[test]
    fn duplicate_nodes_and_tabs_get_specific_errors() {
        let twice = refused(&GOOD.replace("n2: 127.0.0.1:7102", "n1: 127.0.0.1:7102"));
        assert!(twice.contains("duplicate node n1"), "{twice}");
        let tab = refused(&GOOD.replace("  n2", "\tn2"));
        assert!(tab.starts_with("etc/node.yaml:5: a tab"), "{tab}");
    }

    #[test]
    fn the_length_of_log_files_reaches_the_engine() {
        let config = NodeConfig::parse(Path::new("node.yaml"), &format!("{GOOD}wal_segment_bytes: 4096\n")).unwrap();
        assert_eq!(config.engine_options().segment_bytes, 4096);
    }

    #[test]
    fn text_that_is_no_configuration_is_an_error_not_a_panic() {
        for text in ["", "[]", "node: {", "\u{0}", "node: n1\nnode: n2", "- a\n b: :"] {
            assert!(NodeConfig::parse(Path::new("x"), text).is_err(), "{text:?} was accepted as a configuration");
        }
    }
}
