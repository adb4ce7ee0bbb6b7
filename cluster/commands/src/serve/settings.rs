//! A node's settings, from its file, the environment and the options, in rising precedence.
//! Everything that can be checked without binding a port or opening the data is checked here, which is what `--check` runs.

use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use stormglass_client::tls::{Role, Tls};
use stormglass_node::config::ServeConfig;
use stormglass_server::http::Origin;
use stormglass_server::members::dial_securely;
use stormglass_server::security::{AccessKeys, AuditLog, NodeSecurity};

use super::arguments::Serve;
use crate::arguments::{load_serve_config, parse_serve_config};
use crate::error::Failed;

/// The configuration without `--config`.
const LOCAL_NODE: &str = "node: n1\ndata: stormglass-data\nnodes: { n1: '127.0.0.1:7101' }\nhttp: 127.0.0.1:8101\n";

pub(super) struct Settings {
    pub(super) config: ServeConfig,
    pub(super) origins: Vec<Origin>,
    pub(super) access_keys: Option<AccessKeys>,
    pub(super) log_level: tracing::Level,
    pub(super) backups: stormglass_server::archive::Policy,
    tls: Option<Arc<Tls>>,
}

impl Settings {
    pub(super) fn load(serve: &Serve) -> Result<Self, Failed> {
        let mut config = match &serve.config {
            Some(file) => load_serve_config(file)?,
            None => parse_serve_config(Path::new("the default configuration"), LOCAL_NODE)?,
        };
        if let Some(limit) = super::cgroup::memory_limit() {
            config.default_memory_limit(limit);
        }
        config.http = serve.http.clone().or(config.http);
        config.dynamodb = serve.dynamodb.clone().or(config.dynamodb);
        config.dynamodb_key = serve.dynamodb_key.clone().or(config.dynamodb_key);
        config.backups = serve.backups.clone().or(config.backups);
        config.hints = serve.hints.or(config.hints);
        config.end_with_input |= serve.end_with_input;
        config.insecure |= serve.insecure;
        let log_level = serve.log_level.as_deref().or(config.log_level.as_deref()).unwrap_or("info");
        let log_level = super::log::parse_level(log_level).map_err(Failed::usage)?;
        let of_file: Result<Vec<Origin>, _> = config.http_origins.iter().map(|origin| origin.parse()).collect();
        let of_file = of_file.map_err(|reason| Failed::usage(format!("http_origins: {reason}")))?;
        let origins = if serve.http_origin.is_empty() { of_file } else { serve.http_origin.clone() };
        if config.http.is_none() && config.dynamodb.is_none() && !origins.is_empty() {
            return Err(Failed::usage("HTTP origins need an HTTP address: pass --http, or set `http`"));
        }
        super::check::refuse_impossible(&config).map_err(Failed::usage)?;
        super::exposure::check(&config).map_err(Failed::usage)?;
        let access_keys = match (&config.dynamodb_key, config.dynamodb.is_some() && config.security.is_some()) {
            (None, false) => Ok(None),
            (Some(file), true) => AccessKeys::load(file).map(Some),
            (Some(_), false) => Err("a DynamoDB key needs both `dynamodb` and `security:`".to_string()),
            (None, true) => {
                Err("with `security:`, the DynamoDB endpoint needs a key: pass --dynamodb-key, or set `dynamodb_key`"
                    .to_string())
            }
        };
        let access_keys = access_keys.map_err(Failed::usage)?;
        let backups = super::backups::policy(&config)?;
        let tls = config.security.as_ref().map(|security| Tls::load(&security.files, Role::Node(config.node.node)));
        Ok(Self { tls: tls.transpose().map_err(Failed::usage)?, config, origins, access_keys, log_level, backups })
    }

    /// What an operator should know about a node that can start.
    pub(super) fn warnings(&self) -> Vec<String> {
        let expired = self.tls.as_ref().and_then(|tls| tls.ca_expires()).filter(|expires| *expires < SystemTime::now());
        let expired = expired.map(|expires| {
            let expires = humantime::format_rfc3339_seconds(expires);
            let consequence = "most HTTP clients refuse the certificates that it has signed";
            format!("a trusted CA expired at {expires}: {consequence}; replace it")
        });
        super::exposure::warning(&self.config)
            .into_iter()
            .chain(expired)
            .chain(super::backups::unbounded(&self.backups))
            .collect()
    }

    /// Opens the audit log and starts following the certificates. Call it once.
    pub(super) fn start_security(&self) -> Result<Option<(Arc<NodeSecurity>, AuditLog)>, Failed> {
        let Some((config, tls)) = self.config.security.clone().zip(self.tls.clone()) else { return Ok(None) };
        let audit = AuditLog::start(config.audit_log.clone()).map_err(|error| {
            Failed::environment(format!(
                "cannot open the audit log {}: {error}",
                config.audit_log.unwrap_or_default().display()
            ))
        })?;
        let unwatched = |error| Failed::environment(format!("cannot watch the certificates: {error}"));
        tls.follow(config.files, Role::Node(self.config.node.node)).map_err(unwatched)?;
        let security = NodeSecurity::new(tls, config.policy, audit.clone());
        dial_securely(security.as_client());
        Ok(Some((security, audit)))
    }
}
