//! Which `Host` headers an HTTP port without security may trust.
//! Under DNS rebinding, a web page reaches a loopback port by a name of its own.

use std::net::IpAddr;

/// Whether the owner of a name could make it resolve to this machine. Browsers resolve `localhost` themselves (RFC 6761).
pub fn can_be_rebound(host: &str) -> bool {
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    host.trim_matches(['[', ']']).parse::<IpAddr>().is_err() && host.rsplit('.').next() != Some("localhost")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_and_localhost_are_safe() {
        for safe in ["127.0.0.1", "[::1]", "10.0.0.7", "LOCALHOST", "localhost.", "app.localhost"] {
            assert!(!can_be_rebound(safe), "{safe}");
        }
        for foreign in ["rebound.example", "localhost.example", "127.0.0.1.example", "notlocalhost", ""] {
            assert!(can_be_rebound(foreign), "{foreign}");
        }
    }
}
