//! Keeps web pages away from the API. A browser sends requests for any page that it shows, with its client certificate if it has one.
//!
//! A request's `Origin` must be the node's own address or a configured one. It is not compared with `Host`: under DNS rebinding the page
//! chooses both. Configured origins also get the CORS headers that let them read responses. A page sends no `Origin` with a GET to its own
//! site, so a `Host` that is not among the node's own names is refused too.

use std::net::SocketAddr;
use std::str::FromStr;
use std::sync::Arc;

use axum::Extension;
use axum::extract::{Request, State};
use axum::http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
    ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_REQUEST_METHOD, CONTENT_SECURITY_POLICY, HOST, ORIGIN, VARY,
    X_CONTENT_TYPE_OPTIONS,
};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri, Version};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use stormglass_node::access::can_be_rebound;

use super::connection::Connection;
use super::headers;
use super::problem::Problem;
use crate::security::NodeSecurity;

/// The origin of a web page (RFC 6454), such as `https://db.example.com`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Origin {
    is_https: bool,
    /// In lower case; an IPv6 address has its brackets.
    host: String,
    port: u16,
}

impl FromStr for Origin {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parse = || {
            let uri: Uri = text.to_ascii_lowercase().parse().ok()?;
            let is_https = uri.scheme_str().filter(|scheme| matches!(*scheme, "http" | "https"))? == "https";
            let host = uri.host().filter(|host| !host.is_empty() && !host.contains('*'))?;
            let port = match uri.authority()?.as_str().strip_prefix(host)? {
                "" if is_https => 443,
                "" => 80,
                port => port.strip_prefix(':')?.parse().ok()?,
            };
            (uri.path_and_query()? == "/").then(|| Self { is_https, host: host.to_string(), port })
        };
        parse().ok_or_else(|| {
            format!("invalid origin `{text}`: expected a scheme and a host, such as https://db.example.com")
        })
    }
}

impl Origin {
    /// Whether this names the address at which a connection arrived.
    fn is_at(&self, local: SocketAddr, is_tls: bool) -> bool {
        let address = local.ip().to_canonical();
        let is_host = self.host.trim_matches(['[', ']']).parse() == Ok(address)
            || (self.host == "localhost" && address.is_loopback());
        is_host && self.is_https == is_tls && self.port == local.port()
    }
}

/// The names under which the node may be used.
pub(super) struct Site {
    pub(super) origins: Vec<Origin>,
    pub(super) admits_any_origin: bool,
    /// Whether plaintext requests may have any `Host`.
    pub(super) admits_any_host: bool,
    /// The option that admits an origin, for the message of a refusal.
    pub(super) origin_option: &'static str,
    pub(super) security: Option<Arc<NodeSecurity>>,
}

impl Site {
    fn is_in_certificate(&self, host: &str) -> bool {
        self.security.as_ref().is_some_and(|it| it.tls.trust().own.as_ref().is_some_and(|own| own.names_host(host)))
    }

    /// Checks the scheme and the `Host`.
    fn check_host(&self, request: &Request, connection: &Connection) -> Result<(), Problem> {
        if let Some(security) = self.security.as_ref().filter(|_| !connection.is_tls) {
            if !security.policy.is_permissive {
                return Err(Problem::bad_request("this node requires TLS; use https://"));
            }
            // Plaintext clients of a permissive node keep working under any name.
            security.plaintext.note(connection.remote);
            return Ok(());
        }
        // The health checks of load balancers often use HTTP/1.0, which needs no `Host`. A browser always sends one.
        let may_omit = request.version() == Version::HTTP_10 || !connection.is_tls;
        if (self.admits_any_host && !connection.is_tls) || (may_omit && !request.headers().contains_key(HOST)) {
            return Ok(());
        }
        let given = headers::single(request.headers(), HOST)?.and_then(|host| host.parse::<Authority>().ok());
        let given = given.ok_or_else(|| Problem::bad_request("the Host header is missing or invalid"))?;
        let host = given.host().trim_end_matches('.').to_ascii_lowercase();
        if !can_be_rebound(&host) || self.is_in_certificate(&host) || self.origins.iter().any(|own| own.host == host) {
            return Ok(());
        }
        let remedy = if connection.is_tls {
            "add it to the node's certificate or to `http_origins`".to_string()
        } else {
            format!("use localhost or an IP address, or name it in `{} http://{host}`", self.origin_option)
        };
        Err(Problem::bad_request(format!("unknown host `{host}`: {remedy}"))
            .with_status(StatusCode::MISDIRECTED_REQUEST))
    }

    fn is_own(&self, origin: &Origin, connection: &Connection) -> bool {
        let is_by_name = origin.is_https && connection.is_tls && origin.port == connection.local.port();
        origin.is_at(connection.local, connection.is_tls) || (is_by_name && self.is_in_certificate(&origin.host))
    }
}

/// Refuses requests from foreign pages, and stops browsers from executing stored values.
pub(super) async fn guard(
    State(site): State<Arc<Site>>,
    Extension(connection): Extension<Connection>,
    mut request: Request,
    next: Next,
) -> Response {
    let forbidden = |reason| Problem::bad_request(reason).with_status(StatusCode::FORBIDDEN);
    let admitted =
        site.check_host(&request, &connection).and_then(|()| admit(&request, &site, &connection).map_err(forbidden));
    let shared = admitted.as_ref().ok().cloned().flatten();
    let is_preflight =
        request.method() == Method::OPTIONS && request.headers().contains_key(ACCESS_CONTROL_REQUEST_METHOD);
    let id = super::request_ids::next();
    request.extensions_mut().insert(id);
    let mut response = match admitted {
        Err(problem) => problem.into_response(),
        Ok(Some(_)) if is_preflight => StatusCode::NO_CONTENT.into_response(),
        Ok(_) => next.run(request).await,
    };
    let headers = response.headers_mut();
    super::request_ids::add_to(headers, id);
    if let Some(origin) = shared {
        share_with(origin, headers);
    }
    if site.admits_any_origin || !site.origins.is_empty() {
        headers.append(VARY, HeaderValue::from_static("Origin"));
    }
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    // The dashboard's files set their own policy.
    headers.entry(CONTENT_SECURITY_POLICY).or_insert(HeaderValue::from_static("default-src 'none'; sandbox"));
    response
}

/// Decides whether to serve a request. Returns its `Origin` if that is a configured one.
fn admit(request: &Request, site: &Site, connection: &Connection) -> Result<Option<HeaderValue>, String> {
    let mut shared = None;
    for value in request.headers().get_all(ORIGIN) {
        let text = String::from_utf8_lossy(value.as_bytes());
        match text.parse::<Origin>() {
            _ if site.admits_any_origin => shared = Some(value.clone()),
            Ok(origin) if site.origins.contains(&origin) => shared = Some(value.clone()),
            Ok(origin) if site.is_own(&origin, connection) => {}
            _ => {
                return Err(format!("requests from the origin `{text}` are not allowed; see `{}`", site.origin_option));
            }
        }
    }
    // An image or a link has no Origin. Other sites may only link to the dashboard, whose own requests are then same-origin.
    let site = request.headers().get("sec-fetch-site").map(HeaderValue::as_bytes);
    let is_link_to_page = request.uri().path() == "/" && request.method() == Method::GET;
    if matches!(site, Some(b"cross-site" | b"same-site")) && !is_link_to_page && shared.is_none() {
        return Err("cross-site requests are not allowed".to_string());
    }
    Ok(shared)
}

fn share_with(origin: HeaderValue, headers: &mut HeaderMap) {
    headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    for (name, value) in [
        (ACCESS_CONTROL_ALLOW_METHODS, "GET, PUT, POST, PATCH, DELETE"),
        // The wildcard does not cover `Authorization`.
        (ACCESS_CONTROL_ALLOW_HEADERS, "*, Authorization"),
        (ACCESS_CONTROL_EXPOSE_HEADERS, "*"),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_is_a_scheme_a_host_and_a_port() {
        assert_eq!("HTTPS://Db.example:443/".parse::<Origin>().unwrap(), "https://db.example".parse().unwrap());
        for wrong in
            ["null", "*", "db.example", "https://*.example", "https://a/b", "https://a@b", "http://a:99999", "ftp://a"]
        {
            assert!(wrong.parse::<Origin>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn the_own_origin_is_the_address_of_the_connection() {
        for (origin, local, is_own) in [
            ("http://127.0.0.1:8101", "127.0.0.1:8101", true),
            ("http://127.0.0.1:8101", "[::ffff:127.0.0.1]:8101", true),
            ("http://[::1]:8101", "[::1]:8101", true),
            ("http://localhost:8101", "[::1]:8101", true),
            ("http://localhost:8101", "192.0.2.7:8101", false),
            ("http://localhost:3000", "127.0.0.1:8101", false),
            ("https://127.0.0.1:8101", "127.0.0.1:8101", false),
            ("http://other.example:8101", "127.0.0.1:8101", false),
        ] {
            assert_eq!(
                origin.parse::<Origin>().unwrap().is_at(local.parse().unwrap(), false),
                is_own,
                "{origin} at {local}"
            );
        }
    }
}
