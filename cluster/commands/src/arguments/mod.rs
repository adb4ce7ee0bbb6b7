//! Arguments that several command groups share.
//! Values are parsed without I/O where possible; clap rejects invalid ones with exit code 2.

pub(crate) mod engine;
pub(crate) mod inapplicable;

use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use stormglass_client::{Bytes, Expiry};
use stormglass_node::config::{NodeConfig, ServeConfig, VARIABLE_PREFIX};
use stormglass_node::coordinator::Level;
use stormglass_server::parse::timeout;

use self::engine::EngineArguments;
use crate::error::Failed;

/// The default for `--node`.
pub(crate) const USUAL_NODE: &str = "127.0.0.1:7101";

/// The environment variable that overrides the default node. A flag takes precedence.
pub(crate) const NODE_VARIABLE: &str = "STORMGLASS_NODE";

/// The default node, for commands that must know whether `--node` was given as a flag.
pub(crate) fn usual_node() -> String {
    std::env::var(NODE_VARIABLE).unwrap_or_else(|_| USUAL_NODE.to_string())
}

/// The node, or the directory, that a command works on.
#[derive(Debug, Clone, Args)]
pub(crate) struct Target {
    /// The node to connect to; any node can serve any key. Of several, separated by commas, the first that answers is used.
    #[arg(long, value_name = "HOST:PORT", env = NODE_VARIABLE, default_value = USUAL_NODE)]
    pub(crate) node: String,
    /// KEY is base64, as in the key_base64 field of --json output. Use this for binary keys.
    #[arg(long)]
    pub(crate) key_base64: bool,
    /// Use this data directory without a server (put creates it if it is missing).
    #[arg(long, value_name = "DIR")]
    pub(crate) data: Option<PathBuf>,
    /// A keyspace created with `stormglass keyspace create` [default: the default keyspace].
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true, conflicts_with = "data")]
    pub(crate) keyspace: String,
    /// Consistency level: one, quorum, local_quorum (in the coordinator's data centre), all, or a number [default: the keyspace's level, or
    /// quorum].
    #[arg(long, value_name = "LEVEL", conflicts_with = "data")]
    pub(crate) consistency: Option<Level>,
    /// Request timeout at the coordinator.
    #[arg(long, value_name = "TIME", default_value = "1s", value_parser = timeout)]
    pub(crate) timeout: Duration,
    /// Show each replica's response: latency, version, and whether it was read-repaired.
    #[arg(long, conflicts_with = "data")]
    pub(crate) report: bool,
    #[command(flatten)]
    pub(crate) engine: EngineArguments,
}

/// The expiry of a write.
#[derive(Debug, Clone, Copy, Args)]
pub(crate) struct Ttl {
    /// Expire the value after this time, such as 10s or 1h, or `none` for never [default: never; a patch or an increment keeps the expiry].
    #[arg(long, value_name = "TIME", value_parser = stormglass_server::parse::ttl)]
    pub(crate) ttl: Option<Expiry>,
    /// An existing value keeps its expiry, and --ttl applies only to a new one. Needs a linearizable keyspace.
    #[arg(long, conflicts_with = "data")]
    pub(crate) keep_ttl: bool,
}

/// The idempotency key of a write.
#[derive(Debug, Clone, Args)]
pub(crate) struct Once {
    /// For ten minutes, a repeat with this key returns the first result instead of writing again. Needs a linearizable keyspace.
    #[arg(long, value_name = "KEY")]
    pub(crate) idempotency_key: Option<String>,
}

impl Once {
    pub(crate) fn key(&self) -> Option<Bytes> {
        self.idempotency_key.clone().map(Bytes::from)
    }
}

/// The node that a command is sent to.
#[derive(Debug, Clone, Args)]
pub(crate) struct Asked {
    /// Any node of the cluster, as HOST:PORT. Of several, separated by commas, the first that answers is used.
    #[arg(long = "node", value_name = "HOST:PORT", env = NODE_VARIABLE, default_value = USUAL_NODE)]
    pub address: String,
    /// How long to wait for each response of the cluster.
    #[arg(long, value_name = "TIME", default_value = "5s", value_parser = timeout)]
    pub timeout: Duration,
}

/// Reads and validates a node.yaml. The environment overrides it as it does for `serve`.
pub(crate) fn load_config(file: &Path) -> Result<NodeConfig, Failed> {
    load_serve_config(file).map(|config| config.node)
}

pub(crate) fn load_serve_config(file: &Path) -> Result<ServeConfig, Failed> {
    let wrong = |why: String| Failed::usage(format!("{}: {why}", file.display()));
    let mut bytes = Vec::new();
    let limit = stormglass_node::text::YAML_BYTES_MAX;
    let read = std::fs::File::open(file).and_then(|file| file.take(limit as u64 + 1).read_to_end(&mut bytes));
    if read.map_err(|error| wrong(error.to_string()))? > limit {
        return Err(wrong(format!("the file is longer than {limit} bytes; check that it is the right one")));
    }
    let text = stormglass_node::text::decode(bytes).map_err(wrong)?;
    parse_serve_config(file, &text)
}

pub(crate) fn parse_serve_config(file: &Path, text: &str) -> Result<ServeConfig, Failed> {
    let mut environment = Vec::new();
    for (name, value) in std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with(VARIABLE_PREFIX)) {
        let name = name.to_string_lossy().into_owned();
        let value = value.into_string().map_err(|_| Failed::usage(format!("{name}: the value is not valid UTF-8")))?;
        environment.push((name, value));
    }
    ServeConfig::parse_with(file, text, &environment).map_err(|error| Failed::usage(error.to_string()))
}
