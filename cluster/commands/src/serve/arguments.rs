//! Arguments of `stormglass serve`.
//! The help text includes a sample configuration file.

use std::path::PathBuf;

use clap::Args;
use stormglass_server::http::Origin;

#[derive(Debug, Args)]
#[command(after_help = "A node.yaml:\n\n  \
    node: n1\n  \
    data: ./data/n1\n  \
    nodes:                  # initial members; the cluster forms once all are up\n    \
    n1: 127.0.0.1:7101\n    \
    n2: 127.0.0.1:7102\n    \
    n3: 127.0.0.1:7103\n  \
    replication: 3          # replicas of each key\n  \
    partitions: 64          # a power of two; cannot be changed later\n  \
    durability: always      # always | interval 10ms | none\n  \
    wal_segment_bytes: 67108864  # approximate size of a WAL segment\n  \
    max_clock_offset: 500ms # timestamps further in the future are rejected\n  \
    request_timeout: 1s\n  \
    backup_interval: 6h     # optional: scheduled backups,\n  \
    backup_keep: 28         # how many of them are kept,\n  \
    backup_store: s3://acme-backups/prod  # and a bucket for their copies\n\n\
    For a node that joins through `stormglass cluster init` or `stormglass cluster add`, replace `nodes` with:\n\n  \
    listen: 127.0.0.1:7101\n\n\
    Beside `nodes`, `listen` is the address to bind, such as 0.0.0.0:7101. A port beyond loopback needs `security:`, or \
    --insecure.\n\n\
    Each option can also be a key of the file, such as `http: 127.0.0.1:8101`. A variable such as STORMGLASS_SERVE_HTTP \
    overrides its key, and an option overrides both.\n\n\
    The log goes to standard error. Each line has a time, a level (INFO, WARN, ERROR) and a message; with --json it is \
    JSON.\n\n\
    On SIGTERM or SIGINT, the node waits up to request_timeout for in-flight requests and closes its data. A second \
    signal stops it at once (exit code 4), and the next start recovers. SIGHUP is ignored.\n\n\
    Example:\n  \
    stormglass serve --config n1.yaml --http 127.0.0.1:8101")]
pub(crate) struct Serve {
    /// The node's configuration file [default: one node on 127.0.0.1:7101, HTTP on 127.0.0.1:8101, data in ./stormglass-data].
    #[arg(long, value_name = "FILE")]
    pub(crate) config: Option<PathBuf>,
    /// Validate the configuration and its certificates, try its `backup_store`, and exit.
    #[arg(long)]
    pub(crate) check: bool,
    /// Store backups from `stormglass cluster backup` in DIR/NODE [default: `backups` next to the data directory].
    #[arg(long, value_name = "DIR")]
    pub(crate) backups: Option<PathBuf>,
    /// Hinted handoff limit for each node that is down. Beyond it, only the affected partitions are recorded, and they are repaired first
    /// when the node returns. 0 records only partitions [default: 128MiB].
    #[arg(long, value_name = "SIZE", value_parser = engine::quantity::bytes)]
    pub(crate) hints: Option<u64>,
    /// Also serve the HTTP/JSON API at this address, such as 127.0.0.1:8101.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) http: Option<String>,
    /// Let browser pages from this origin use the HTTP API, such as https://db.example.com. Can be repeated. Requests from any other origin
    /// than the node's own address are refused.
    #[arg(long, value_name = "ORIGIN")]
    pub(crate) http_origin: Vec<Origin>,
    /// Also serve DynamoDB's protocol at this address, such as 127.0.0.1:8000.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) dynamodb: Option<String>,
    /// With `security:`, the file from which the secrets of access keys are derived. All nodes need the same one.
    #[arg(long, value_name = "FILE")]
    pub(crate) dynamodb_key: Option<PathBuf>,
    /// Let ports listen beyond loopback without `security:`, and answer to any host name. Anyone who reaches one can read and erase all
    /// data.
    #[arg(long, env = "STORMGLASS_INSECURE", value_parser = clap::builder::BoolishValueParser::new())]
    pub(crate) insecure: bool,
    /// Shut down, as on SIGTERM, when standard input closes. A parent process that holds the pipe then stops the node however it exits.
    #[arg(long)]
    pub(crate) end_with_input: bool,
    /// The least severe events to log [default: info].
    #[arg(long, value_name = "LEVEL", value_parser = super::log::LEVELS)]
    pub(crate) log_level: Option<String>,
}
