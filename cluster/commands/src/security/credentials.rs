//! The global options that give a command its certificates and token.
//! A token is never an argument, because other users can read a process's arguments.

use std::io::Read as _;
use std::path::{Path, PathBuf};

use clap::Args;
use stormglass_client::tls::{BearerToken, ClientSecurity};
use stormglass_server::members::dial_securely;

use crate::error::Failed;

const CERTS_VARIABLE: &str = "STORMGLASS_CERTS";
const TOKEN_VARIABLE: &str = "STORMGLASS_TOKEN";

#[derive(Debug, Args)]
pub(crate) struct Credentials {
    /// Use TLS, with the certificates in this directory.
    #[arg(long, global = true, value_name = "DIR", display_order = 1_000)]
    certs: Option<PathBuf>,
    /// Authenticate with the token in this file.
    #[arg(long, global = true, value_name = "FILE", display_order = 1_000)]
    token_file: Option<PathBuf>,
}

impl Credentials {
    /// Makes all connections of this process use them, or those in the environment.
    pub(crate) fn apply(&self) -> Result<(), Failed> {
        let certs = std::env::var_os(CERTS_VARIABLE).filter(|value| !value.is_empty()).map(PathBuf::from);
        // An empty token is an error: falling back to the certificate could act as an administrator.
        let token = match (&self.token_file, std::env::var_os(TOKEN_VARIABLE)) {
            (Some(file), _) if BearerToken::parse(&file.to_string_lossy()).is_ok() => {
                return Err(Failed::usage("--token-file takes the name of a file, not the token itself"));
            }
            (Some(file), _) => {
                Some(read_token(file).map_err(|why| Failed::usage(format!("{}: {why}", file.display())))?)
            }
            (None, Some(text)) => Some(
                BearerToken::parse(&text.to_string_lossy())
                    .map_err(|why| Failed::usage(format!("{TOKEN_VARIABLE}: {why}")))?,
            ),
            (None, None) => None,
        };
        match (self.certs.clone().or(certs), token) {
            (None, None) => {}
            (None, Some(_)) => {
                return Err(Failed::usage(format!(
                    "a token is only sent over TLS; pass --certs, or set {CERTS_VARIABLE}"
                )));
            }
            (Some(directory), token) => {
                dial_securely(ClientSecurity::in_directory(directory, token).map_err(Failed::usage)?);
            }
        }
        Ok(())
    }

    /// Refuses them for a command that uses no running cluster. The environment is left alone.
    pub(crate) fn refuse(&self) -> Result<(), Failed> {
        match self.certs.is_some() || self.token_file.is_some() {
            true => Err(Failed::usage(
                "--certs and --token-file are for commands that connect to a running cluster; a node takes `security:` in its configuration",
            )),
            false => Ok(()),
        }
    }
}

fn read_token(file: &Path) -> Result<BearerToken, String> {
    let mut bytes = Vec::new();
    std::fs::File::open(file)
        .and_then(|file| file.take(4_096).read_to_end(&mut bytes))
        .map_err(|error| error.to_string())?;
    BearerToken::parse(stormglass_node::text::without_mark(&stormglass_node::text::decode(bytes)?))
}
