//! The settings that the seed draws, and how they become those of tonic's `Server` and `Endpoint`.
//!
//! A release that lacks one of them ignores it.

use std::time::Duration;

use stormglass_harness::{Error, NodeId, Setting, setting};
use tonic::codec::CompressionEncoding;
use tonic::transport::{ClientTlsConfig, Endpoint, Server, ServerTlsConfig};

pub const AGENT: &str = "guest";
pub const ORIGIN: &str = "registers.test";

/// Where a number is 0, tonic's default stays.
pub const SETTINGS: &[Setting] = &[
    Setting::new("handler_ms", &["0", "5", "50"]),
    Setting::new("part_ms", &["0", "10"]),
    Setting::new("cancel_ms", &["0", "3", "30"]),
    Setting::new("lazy_channels", &["true", "false"]),
    // Messages.
    Setting::new("compression", &["none", "gzip", "deflate"]),
    Setting::new("compressed", &["both", "requests", "responses"]),
    Setting::new("message_bytes_max", &["4194304", "50000"]),
    Setting::new("limited", &["server_decoding", "server_encoding", "client_decoding", "client_encoding"]),
    Setting::new("codec_buffer_bytes", &["0", "16"]),
    // HTTP/2.
    Setting::new("stream_window_bytes", &["0", "16384", "1000000"]),
    Setting::new("connection_window_bytes", &["0", "65535"]),
    Setting::new("adaptive_window", &["false", "true"]),
    Setting::new("frame_bytes_max", &["0", "100000"]),
    Setting::new("streams_max", &["0", "1", "4"]),
    Setting::new("header_list_bytes_max", &["0", "2048"]),
    Setting::new("header_table_bytes", &["0", "64"]),
    Setting::new("reset_streams_max", &["0", "2"]),
    Setting::new("reset_stream_ms", &["0", "10"]),
    Setting::new("accept_http1", &["false", "true"]),
    // Load and time.
    Setting::new("concurrency_limit", &["0", "1", "4"]),
    Setting::new("calls_per_100_ms", &["0", "5"]),
    Setting::new("load_shed", &["false", "true"]),
    Setting::new("keepalive_ms", &["0", "300", "2000"]),
    Setting::new("connection_age_ms", &["0", "1500", "5000"]),
    Setting::new("connection_grace_ms", &["0", "20"]),
    Setting::new("server_timeout_ms", &["0", "800"]),
    Setting::new("client_timeout_ms", &["0", "900"]),
    Setting::new("deadline_ms", &["0", "850"]),
    Setting::new("connect_timeout_ms", &["0", "500"]),
    Setting::new("buffer_size", &["0", "1"]),
    // With `optional`, the server asks for a certificate and the client has none.
    Setting::new("tls", &["off", "server", "optional", "mutual"]),
    Setting::new("server_picks_cipher", &["false", "true"]),
    Setting::new("handshake_timeout_ms", &["0", "700"]),
];

pub fn is(name: &str, value: &str) -> bool {
    setting::<String>(name) == value
}

/// A setting for which 0 means none.
pub fn optional(name: &str) -> Option<u32> {
    Some(setting(name)).filter(|value| *value > 0)
}

fn optional_count(name: &str) -> Option<usize> {
    optional(name).map(|count| count as usize)
}

pub fn optional_time(name: &str) -> Option<Duration> {
    optional(name).map(|millis| Duration::from_millis(millis.into()))
}

/// The encoding of `requests` or of `responses`.
pub fn compression(direction: &str) -> Option<CompressionEncoding> {
    match setting::<String>("compression").as_str() {
        _ if !is("compressed", "both") && !is("compressed", direction) => None,
        "gzip" => Some(CompressionEncoding::Gzip),
        "deflate" => Some(CompressionEncoding::Deflate),
        _ => None,
    }
}

/// The limit on messages at one of the places in the setting `limited`.
pub fn message_bytes_max(place: &str) -> usize {
    if is("limited", place) { setting("message_bytes_max") } else { 4 << 20 }
}

/// Calls a builder's method if there is a value for it.
fn with<B, T>(builder: B, value: Option<T>, method: impl FnMut(B, T) -> B) -> B {
    value.into_iter().fold(builder, method)
}

pub fn server(tls: ServerTlsConfig) -> Result<Server, Error> {
    let mut server = Server::builder()
        .initial_stream_window_size(optional("stream_window_bytes"))
        .initial_connection_window_size(optional("connection_window_bytes"))
        .http2_adaptive_window(Some(setting("adaptive_window")))
        .max_frame_size(optional("frame_bytes_max"))
        .max_concurrent_streams(optional("streams_max"))
        .http2_max_header_list_size(optional("header_list_bytes_max"))
        .http2_max_pending_accept_reset_streams(optional_count("reset_streams_max"))
        .accept_http1(setting("accept_http1"))
        .load_shed(setting("load_shed"))
        .http2_keepalive_interval(optional_time("keepalive_ms"))
        .http2_keepalive_timeout(optional_time("keepalive_ms"));
    server = with(server, optional_count("concurrency_limit"), Server::concurrency_limit_per_connection);
    server = with(server, optional_time("connection_age_ms"), Server::max_connection_age);
    server = with(server, optional_time("server_timeout_ms"), Server::timeout);
    #[cfg(since_0_14_5)]
    {
        server = with(server, optional_time("connection_grace_ms"), Server::max_connection_age_grace);
        server =
            with(server, optional_count("reset_streams_max").map(Some), Server::http2_max_local_error_reset_streams);
    }
    Ok(if is("tls", "off") { server } else { server.tls_config(tls)? })
}

pub fn endpoint(node: NodeId, tls: Option<ClientTlsConfig>) -> Result<Endpoint, Error> {
    let scheme = if tls.is_some() { "https" } else { "http" };
    let mut endpoint = Endpoint::from_shared(format!("{scheme}://{node}:80"))?
        .user_agent(AGENT)?
        .origin(format!("{scheme}://{ORIGIN}").parse()?)
        .initial_stream_window_size(optional("stream_window_bytes"))
        .initial_connection_window_size(optional("connection_window_bytes"))
        .http2_adaptive_window(setting("adaptive_window"))
        .buffer_size(optional_count("buffer_size"));
    endpoint = with(endpoint, optional_time("keepalive_ms"), |endpoint, interval| {
        endpoint.http2_keep_alive_interval(interval).keep_alive_timeout(interval).keep_alive_while_idle(true)
    });
    endpoint = with(endpoint, optional("calls_per_100_ms"), |endpoint, calls| {
        endpoint.rate_limit(calls.into(), Duration::from_millis(100))
    });
    endpoint = with(endpoint, optional("header_list_bytes_max"), Endpoint::http2_max_header_list_size);
    endpoint = with(endpoint, optional_count("concurrency_limit"), Endpoint::concurrency_limit);
    endpoint = with(endpoint, optional_time("client_timeout_ms"), Endpoint::timeout);
    endpoint = with(endpoint, optional_time("connect_timeout_ms"), Endpoint::connect_timeout);
    #[cfg(since_0_14_7)]
    {
        endpoint = with(endpoint, optional("frame_bytes_max"), Endpoint::max_frame_size);
        endpoint = with(endpoint, optional("header_table_bytes"), Endpoint::http2_header_table_size);
    }
    #[cfg(since_0_14_9)]
    {
        endpoint = with(endpoint, optional_count("reset_streams_max"), Endpoint::http2_max_concurrent_reset_streams);
        endpoint = with(endpoint, optional_count("reset_streams_max"), Endpoint::http2_max_local_error_reset_streams);
        endpoint = with(endpoint, optional_time("reset_stream_ms"), Endpoint::http2_reset_stream_duration);
    }
    Ok(tls.into_iter().try_fold(endpoint, Endpoint::tls_config)?)
}
