//! Keeps web pages away from the API. It has no authentication, and a browser sends requests for any page that it shows.
//!
//! A request's `Origin` must be the node's own address or a configured one. It is not compared with `Host`: under DNS rebinding the page
//! chooses both. Configured origins also get the CORS headers that let them read responses.

use std::net::SocketAddr;
use std::str::FromStr;
use std::sync::Arc;

use axum::Extension;
use axum::extract::{Request, State};
use axum::http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
    ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_REQUEST_METHOD, CONTENT_SECURITY_POLICY, ORIGIN, VARY,
    X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use super::problem::Problem;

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
    fn is_at(&self, local: SocketAddr) -> bool {
        let address = local.ip().to_canonical();
        let is_host = self.host.trim_matches(['[', ']']).parse() == Ok(address)
            || (self.host == "localhost" && address.is_loopback());
        is_host && !self.is_https && self.port == local.port()
    }
}

/// The address at which a request's connection arrived.
#[derive(Debug, Clone, Copy)]
pub(super) struct LocalAddress(pub(super) SocketAddr);

/// Refuses requests from foreign pages, and stops browsers from executing stored values.
pub(super) async fn guard(
    State(configured): State<Arc<[Origin]>>,
    Extension(LocalAddress(local)): Extension<LocalAddress>,
    request: Request,
    next: Next,
) -> Response {
    let admitted = admit(&request, &configured, local);
    let is_preflight =
        request.method() == Method::OPTIONS && request.headers().contains_key(ACCESS_CONTROL_REQUEST_METHOD);
    let mut response = match &admitted {
        Err(reason) => Problem::bad_request(reason).with_status(StatusCode::FORBIDDEN).into_response(),
        Ok(Some(_)) if is_preflight => StatusCode::NO_CONTENT.into_response(),
        Ok(_) => next.run(request).await,
    };
    let headers = response.headers_mut();
    if let Ok(Some(origin)) = admitted {
        share_with(origin, headers);
    }
    if !configured.is_empty() {
        headers.append(VARY, HeaderValue::from_static("Origin"));
    }
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    // The dashboard's files set their own policy.
    headers.entry(CONTENT_SECURITY_POLICY).or_insert(HeaderValue::from_static("default-src 'none'; sandbox"));
    response
}

/// Decides whether to serve a request. Returns its `Origin` if that is a configured one.
fn admit(request: &Request, configured: &[Origin], local: SocketAddr) -> Result<Option<HeaderValue>, String> {
    let mut shared = None;
    for value in request.headers().get_all(ORIGIN) {
        let text = String::from_utf8_lossy(value.as_bytes());
        match text.parse::<Origin>() {
            Ok(origin) if configured.contains(&origin) => shared = Some(value.clone()),
            Ok(origin) if origin.is_at(local) => {}
            _ => return Err(format!("requests from the origin `{text}` are not allowed; see `serve --http-origin`")),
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
        (ACCESS_CONTROL_ALLOW_HEADERS, "*"),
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
            assert_eq!(origin.parse::<Origin>().unwrap().is_at(local.parse().unwrap()), is_own, "{origin} at {local}");
        }
    }
}
