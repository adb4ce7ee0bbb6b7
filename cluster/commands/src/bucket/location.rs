//! Reads a bucket's URL, and the credentials in the environment.
//!
//! ```text
//!   s3://BUCKET/PREFIX?endpoint=https://HOST:PORT&region=NAME&auth=role
//! ```
//!
//! Without keys, `object_store` would ask the machine's metadata service. It may do so only with `auth=role`.
//! No message quotes the URL, in case it holds a secret.

use std::collections::BTreeMap;

use object_store::aws::AmazonS3Builder;
use object_store::path::Path;
use url::Url;

const KEY_VARIABLES: [&str; 3] = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"];

/// What EKS and ECS set, and the address of EC2's metadata service.
const ROLE_VARIABLES: [&str; 7] = [
    "AWS_WEB_IDENTITY_TOKEN_FILE",
    "AWS_ROLE_ARN",
    "AWS_ROLE_SESSION_NAME",
    "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
    "AWS_CONTAINER_CREDENTIALS_FULL_URI",
    "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
    "AWS_METADATA_ENDPOINT",
];

pub(super) struct Location {
    pub(super) builder: AmazonS3Builder,
    pub(super) prefix: Path,
    pub(super) uses_tls: bool,
}

impl Location {
    pub(super) fn parse(text: &str, environment: &BTreeMap<String, String>) -> Result<Self, String> {
        let url = plain_url(text, &["s3"]).filter(|url| url.port().is_none());
        let url =
            url.ok_or("expected s3://BUCKET/PREFIX, with ?endpoint=https://HOST:PORT for a store other than AWS")?;
        let prefix = Path::from_url_path(url.path()).map_err(|_| "the prefix has an empty or invalid segment")?;
        let variable = |names: [&str; 2]| names.into_iter().find_map(|name| environment.get(name).cloned());
        let mut endpoint = variable(["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"]);
        let mut region = variable(["AWS_REGION", "AWS_DEFAULT_REGION"]);
        let mut uses_role = false;
        for (name, value) in url.query_pairs() {
            match &*name {
                "endpoint" => endpoint = Some(value.into()),
                "region" => region = Some(value.into()),
                "auth" if value == "role" => uses_role = true,
                _ => {
                    return Err(format!("invalid parameter `{name}`: expected endpoint=URL, region=NAME or auth=role"));
                }
            }
        }
        let mut builder =
            with_credentials(environment, uses_role)?.with_bucket_name(url.host_str().unwrap_or_default());
        if let Some(region) = region {
            if !is_name(&region) {
                return Err("invalid region: expected a name such as eu-west-1".to_string());
            }
            builder = builder.with_region(region);
        }
        let mut uses_tls = true;
        if let Some(endpoint) = endpoint {
            let endpoint = plain_url(&endpoint, &["http", "https"]).filter(|url| url.query().is_none());
            let endpoint = endpoint.ok_or("invalid endpoint: expected https://HOST:PORT or http://HOST:PORT")?;
            uses_tls = uses_role || endpoint.scheme() == "https";
            builder = builder.with_endpoint(endpoint);
        }
        Ok(Self { builder, prefix, uses_tls })
    }
}

fn with_credentials(environment: &BTreeMap<String, String>, uses_role: bool) -> Result<AmazonS3Builder, String> {
    if !uses_role && !KEY_VARIABLES[..2].iter().all(|name| environment.contains_key(*name)) {
        return Err(
            "no credentials for the bucket: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add the parameter \
                    auth=role to use the machine's AWS role"
                .to_string(),
        );
    }
    let mut builder = AmazonS3Builder::new();
    for name in if uses_role { &ROLE_VARIABLES[..] } else { &KEY_VARIABLES[..] } {
        let Some(value) = environment.get(*name) else { continue };
        // The library panics on what a header cannot hold.
        if !value.is_ascii() || value.contains(char::is_control) {
            return Err(format!("{name} contains a line break or another character that is not printable ASCII"));
        }
        builder = builder.with_config(name.to_ascii_lowercase().parse().expect("object_store has this key"), value);
    }
    Ok(builder)
}

/// A URL with a host, and without credentials or a fragment.
fn plain_url(text: &str, schemes: &[&str]) -> Option<Url> {
    let url = Url::parse(text).ok()?;
    let has_extras = !url.username().is_empty() || url.password().is_some() || url.fragment().is_some();
    (schemes.contains(&url.scheme()) && url.has_host() && url.domain().is_none_or(is_name) && !has_extras)
        .then_some(url)
}

fn is_name(text: &str) -> bool {
    text.starts_with(|letter: char| letter.is_ascii_alphanumeric())
        && text.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter))
}

#[cfg(test)]
mod tests {
    use object_store::aws::AmazonS3ConfigKey::{AccessKeyId, Bucket, Endpoint, Region};

    use super::*;

    fn parse(url: &str, variables: &[&str]) -> Result<Location, String> {
        Location::parse(url, &variables.iter().map(|name| (name.to_string(), "set".to_string())).collect())
    }

    #[test]
    fn a_role_is_used_only_on_request() {
        for variables in [&[], &KEY_VARIABLES[..1], &KEY_VARIABLES[1..], &ROLE_VARIABLES] {
            assert!(parse("s3://b", variables).err().unwrap().starts_with("no credentials"));
            assert_eq!(parse("s3://b?auth=role", variables).unwrap().builder.get_config_value(&AccessKeyId), None);
        }
    }

    #[test]
    fn a_key_that_no_header_can_hold_is_refused() {
        for value in ["key\n", "“key”"] {
            let environment = KEY_VARIABLES.map(|name| (name.to_string(), value.to_string())).into();
            assert!(Location::parse("s3://b", &environment).err().unwrap().starts_with("AWS_ACCESS_KEY_ID contains"));
        }
    }

    #[test]
    fn the_url_overrides_the_environment() {
        let variables = [&KEY_VARIABLES[..], &["AWS_REGION", "AWS_ENDPOINT_URL"]].concat();
        let location = parse("s3://b/one/two/?endpoint=http://127.0.0.1:9", &variables).unwrap();
        let values = [Bucket, Endpoint, Region].map(|key| location.builder.get_config_value(&key).unwrap());
        assert_eq!(values, ["b", "http://127.0.0.1:9/", "set"]);
        assert_eq!((location.prefix.as_ref(), location.uses_tls), ("one/two", false));
    }

    #[test]
    fn a_malformed_url_is_refused_without_quoting_its_secret() {
        let urls = ["", "/mnt", "gs://b", "s3://", "s3://b:9000/p", "s3://key:hidden@b", "s3://b/p//q", "s3://b#p"];
        let parameters =
            ["secret=hidden", "auth=no", "region=", "region=a b", "endpoint=host:9", "endpoint=http://k:hidden@h"];
        for url in urls.map(String::from).into_iter().chain(parameters.map(|parameter| format!("s3://b?{parameter}"))) {
            assert!(parse(&url, &KEY_VARIABLES).is_err_and(|message| !message.contains("hidden")), "{url}");
        }
    }
}
