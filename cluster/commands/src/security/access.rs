//! `stormglass access`: principals, their grants and their tokens.
//!
//! A new token is the only thing on standard output, so that it can be redirected to a file.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use clap::{Args, Subcommand};
use serde_json::json;
use stormglass_client::tls::BearerToken;
use stormglass_node::access::{Grants, Policy, Principal, Token};
use stormglass_node::outcome::ErrorCode;
use stormglass_server::Error;
use stormglass_server::security::AccessKeys;

use crate::arguments::Asked;
use crate::connection::admin;
use crate::error::{Failed, query_failed};
use crate::output::{print, say, wrapped, wrapped_at};

/// The longest lifetime of a token that expires.
const TTL_MAX: Duration = Duration::from_secs(100 * 365 * 24 * 3_600);

#[derive(Debug, Subcommand)]
pub(crate) enum Access {
    /// Create a principal.
    #[command(
        after_help = "Examples:\n  stormglass access create shop --read '*' --write orders --token > shop.token\n  \
        stormglass access create prometheus --monitor --token"
    )]
    Create {
        #[command(flatten)]
        of: Of,
        #[command(flatten)]
        grants: GrantArguments,
        /// Also create a token, and print it.
        #[arg(long)]
        token: bool,
        /// The token expires after this time, such as 90d [default: never].
        #[arg(long, value_name = "TIME", requires = "token", value_parser = ttl)]
        ttl: Option<Duration>,
    },
    /// Add grants to a principal.
    #[command(after_help = "Example:\n  stormglass access grant shop --read products")]
    Grant {
        #[command(flatten)]
        of: Of,
        #[command(flatten)]
        grants: GrantArguments,
    },
    /// Remove grants or tokens from a principal.
    #[command(
        after_help = "Examples:\n  stormglass access revoke shop --write orders\n  stormglass access revoke shop --token 3f9a0c51d2e7"
    )]
    Revoke {
        #[command(flatten)]
        of: Of,
        #[command(flatten)]
        grants: GrantArguments,
        /// A token's id, from `stormglass access list`. Can be repeated.
        #[arg(long, value_name = "ID")]
        token: Vec<String>,
    },
    /// Create another token for a principal, and print it.
    #[command(after_help = "Examples:\n  stormglass access token shop --ttl 90d > shop.token\n  \
        stormglass access token shop --dynamodb-key dynamodb.key > shop.env")]
    Token {
        #[command(flatten)]
        of: Of,
        /// It expires after this time [default: never].
        #[arg(long, value_name = "TIME", value_parser = ttl)]
        ttl: Option<Duration>,
        /// Print it as an access key of the DynamoDB endpoint. FILE is the nodes' `dynamodb_key`.
        #[arg(long, value_name = "FILE")]
        dynamodb_key: Option<PathBuf>,
    },
    /// Drop a principal. Its tokens and client certificates stop working.
    #[command(after_help = "Example:\n  stormglass access drop shop")]
    Drop(Of),
    /// List the principals with their grants and tokens.
    #[command(after_help = "Example:\n  stormglass access list")]
    List(Asked),
}

#[derive(Debug, Args)]
pub(crate) struct Of {
    /// The principal.
    name: String,
    #[command(flatten)]
    asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct GrantArguments {
    /// Read this keyspace. '' is the default keyspace, and '*' all. Can be repeated.
    #[arg(long, value_name = "KEYSPACE")]
    read: Vec<String>,
    /// Write it. Conditional writes, patches and increments also need --read.
    #[arg(long, value_name = "KEYSPACE")]
    write: Vec<String>,
    /// Read, write, create, alter and drop it.
    #[arg(long, value_name = "KEYSPACE")]
    admin: Vec<String>,
    /// See status, metrics and the dashboard, without keys or values.
    #[arg(long)]
    monitor: bool,
    /// Do everything.
    #[arg(long)]
    cluster_admin: bool,
}

impl GrantArguments {
    fn grants(&self) -> Grants {
        let mut grants = Grants::default();
        grants.read.extend(self.read.iter().cloned());
        grants.write.extend(self.write.iter().cloned());
        grants.admin.extend(self.admin.iter().cloned());
        (grants.monitor, grants.cluster_admin) = (self.monitor, self.cluster_admin);
        grants
    }
}

fn ttl(text: &str) -> Result<Duration, String> {
    let ttl = stormglass_node::config::parse_duration(text)?;
    if ttl <= TTL_MAX { Ok(ttl) } else { Err("the limit is 100 years".to_string()) }
}

fn micros(time: SystemTime) -> u64 {
    time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_micros() as u64
}

impl Access {
    /// What the command makes of the principal. `token` is the digest of a new one.
    fn apply(
        &self,
        name: &str,
        before: Option<Principal>,
        token: Option<(String, Token)>,
    ) -> Result<Option<Principal>, Error> {
        let not_found = |reason| Err(Error::Refused(ErrorCode::NotFound, reason));
        let mut principal = match (self, before) {
            (Self::Create { .. }, None) => Principal::default(),
            (Self::Create { .. }, Some(_)) => {
                return Err(Error::Refused(ErrorCode::AlreadyExists, format!("principal `{name}` already exists")));
            }
            (_, None) => return not_found(format!("there is no principal `{name}`; see `stormglass access list`")),
            (Self::Drop(_), Some(_)) => return Ok(None),
            (_, Some(principal)) => principal,
        };
        match self {
            Self::Create { grants, .. } | Self::Grant { grants, .. } => principal.grants.add(&grants.grants()),
            Self::Revoke { grants, token: ids, .. } => {
                let held = principal.grants.to_string();
                let missing = principal.grants.remove(&grants.grants());
                if missing != Grants::default() {
                    return not_found(format!("`{name}` was not granted {missing}; it has: {held}"));
                }
                // The argument may be a token itself, so it is not quoted.
                if !ids.iter().all(|id| principal.tokens.keys().any(|digest| Token::id(digest) == id)) {
                    return not_found(format!("`{name}` has no token with that id; see `stormglass access list`"));
                }
                principal.tokens.retain(|digest, _| !ids.iter().any(|id| Token::id(digest) == id));
            }
            Self::Token { .. } | Self::Drop(_) | Self::List(_) => {}
        }
        principal.tokens.extend(token);
        Ok(Some(principal))
    }
}

pub(crate) async fn access(command: &Access, json: bool) -> Result<ExitCode, Failed> {
    let is_empty = |grants: &GrantArguments| grants.grants() == Grants::default();
    let (Of { name, asked }, done, new_token) = match command {
        Access::List(asked) => return list(asked, json).await,
        Access::Grant { grants, .. } if is_empty(grants) => {
            return Err(Failed::usage("name a grant, such as --read KEYSPACE"));
        }
        Access::Revoke { grants, token, .. } if is_empty(grants) && token.is_empty() => {
            return Err(Failed::usage("name a grant or a token; `stormglass access drop` removes the principal"));
        }
        Access::Create { of, token, ttl, .. } => (of, "created", token.then_some(*ttl)),
        Access::Token { of, ttl, .. } => (of, "changed", Some(*ttl)),
        Access::Grant { of, .. } | Access::Revoke { of, .. } => (of, "changed", None),
        Access::Drop(of) => (of, "dropped", None),
    };
    let now = SystemTime::now();
    let secret = new_token.map(|_| BearerToken::generate());
    let record = Token::new(micros(now), new_token.flatten().map(|ttl| micros(now + ttl)));
    let digest = secret.as_ref().map(BearerToken::digest);
    let key_file = if let Access::Token { dynamodb_key, .. } = command { dynamodb_key.as_deref() } else { None };
    let keys = key_file.map(AccessKeys::load).transpose().map_err(Failed::usage)?;
    let access_key = keys.zip(digest.as_deref()).map(|(keys, digest)| keys.of_token(digest));
    let change = |before| command.apply(name, before, digest.clone().map(|digest| (digest, record)));
    let mut admin = admin(asked).await?;
    let (entry, lagging) = admin.change_principal(name, change).await?;
    let id = digest.as_deref().map(Token::id);
    let lagging = Vec::from_iter(lagging.iter().map(ToString::to_string));
    if json {
        let token = secret.as_ref().map(BearerToken::reveal).filter(|_| access_key.is_none());
        let mut result = json!({ "entry": entry, "token": token, "token_id": id, "unconfirmed": lagging });
        if let Some((key_id, secret)) = access_key {
            (result["access_key_id"], result["secret_access_key"]) = (key_id.into(), secret.into());
        }
        print(&result.to_string());
        return Ok(ExitCode::SUCCESS);
    }
    match secret.zip(id) {
        Some((secret, id)) => {
            say(&format!("{done} principal `{name}`; its token {id} cannot be shown again"));
            match access_key {
                Some((key_id, secret)) => {
                    print(&format!("AWS_ACCESS_KEY_ID={key_id}"));
                    print(&format!("AWS_SECRET_ACCESS_KEY={secret}"));
                }
                None => print(secret.reveal()),
            }
        }
        None => print(&format!("{done} principal `{name}` (metadata index {entry})")),
    }
    if !lagging.is_empty() {
        let nodes = lagging.join(", ");
        warn(&format!(
            "not confirmed by {nodes}. A node that is cut off may use the old grants until its revocation_timeout."
        ));
    }
    if Policy::default().admin_certificates.contains(name) {
        warn(&format!("the certificate of `{name}` may do everything while `admin_certificates` lists it."));
    }
    if let Access::Create { grants, .. } | Access::Grant { grants, .. } = command {
        let named: BTreeSet<_> = grants.read.iter().chain(&grants.write).collect();
        for keyspace in named.into_iter().filter(|keyspace| *keyspace != "*") {
            let found = admin.checked_keyspace(keyspace, |_| Ok(())).await;
            if found.is_err_and(|error| error.code() == ErrorCode::KeyspaceNotFound) {
                warn(&format!("there is no keyspace `{keyspace}` yet. A grant names one keyspace, or all as '*'."));
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn warn(warning: &str) {
    wrapped(&format!("warning: {warning}")).iter().for_each(|line| say(line));
}

async fn list(asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    let principals = admin(asked).await?.principals().await.map_err(query_failed)?;
    let time = |micros| {
        humantime::format_rfc3339_seconds(SystemTime::UNIX_EPOCH + Duration::from_micros(u64::min(micros, YEAR_9999)))
            .to_string()
    };
    for (name, Principal { grants, tokens, .. }) in &principals {
        if json {
            let token = |(digest, token): (&String, &Token)| json!({ "id": Token::id(digest), "created": time(token.created_micros), "expires": token.expires_micros.map(time) });
            print(
                &json!({ "name": name, "grants": grants, "tokens": Vec::from_iter(tokens.iter().map(token)) })
                    .to_string(),
            );
            continue;
        }
        print(&wrapped_at(&format!("{name}: {grants}"), 76).join("\n    "));
        for (digest, token) in tokens {
            let verb = |end| if end <= micros(SystemTime::now()) { "expired" } else { "expires" };
            let end = token.expires_micros.map_or(String::new(), |end| format!(", {} {}", verb(end), time(end)));
            print(&format!("  token {}, created {}{end}", Token::id(digest), time(token.created_micros)));
        }
    }
    if principals.is_empty() && !json {
        print("no principals; create one with `stormglass access create`");
    }
    Ok(ExitCode::SUCCESS)
}

/// The last time that can be formatted, in microseconds.
const YEAR_9999: u64 = 253_402_300_799_000_000;
