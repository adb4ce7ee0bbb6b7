//! The content codings of the DynamoDB endpoint: `gzip` and `deflate`.
//! The size limit of a request also applies after decompression.

use std::io::{self, Read};

use axum::http::HeaderMap;
use axum::http::header::{ACCEPT_ENCODING, CONTENT_ENCODING};
use flate2::Compression;
use flate2::bufread::{GzEncoder, MultiGzDecoder, ZlibDecoder, ZlibEncoder};

/// A shorter response is not worth compressing.
const COMPRESSED_BYTES_MIN: usize = 4 << 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Coding {
    Gzip,
    Deflate,
}

impl Coding {
    const ALL: [Self; 2] = [Self::Gzip, Self::Deflate];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Gzip => "gzip",
            Self::Deflate => "deflate",
        }
    }

    /// Any other coding counts as none: some clients send `amz-1.0` or a character set with plain JSON.
    pub(super) fn of_request(headers: &HeaderMap) -> Option<Self> {
        let name = headers.get(CONTENT_ENCODING)?.to_str().ok()?;
        Self::ALL.into_iter().find(|coding| name.eq_ignore_ascii_case(coding.name()))
    }

    /// The one that the client prefers for a response of this length.
    pub(super) fn of_response(headers: &HeaderMap, length: usize) -> Option<Self> {
        if length < COMPRESSED_BYTES_MIN {
            return None;
        }
        let listed = |wanted: &str| {
            let lines = headers.get_all(ACCEPT_ENCODING).iter().filter_map(|line| line.to_str().ok());
            let mut entries =
                lines.flat_map(|line| line.split(',')).map(|entry| entry.split_once(';').unwrap_or((entry, "q=1")));
            let (_, weight) = entries.find(|(name, _)| name.trim().eq_ignore_ascii_case(wanted))?;
            weight.split_once('=')?.1.trim().parse::<f32>().ok()
        };
        let [gzip, deflate] = Self::ALL.map(|coding| listed(coding.name()).or_else(|| listed("*")).unwrap_or(0.0));
        let best = gzip.max(deflate);
        (best > 0.0 && Some(best) >= listed("identity")).then_some(if gzip >= deflate {
            Self::Gzip
        } else {
            Self::Deflate
        })
    }

    /// Stops after `limit` bytes.
    pub(super) fn decode(self, body: &[u8], limit: usize) -> io::Result<Vec<u8>> {
        match self {
            Self::Gzip => read_all(MultiGzDecoder::new(body).take(limit as u64)),
            Self::Deflate => read_all(ZlibDecoder::new(body).take(limit as u64)),
        }
    }

    pub(super) fn encode(self, body: &[u8]) -> Vec<u8> {
        let encoded = match self {
            Self::Gzip => read_all(GzEncoder::new(body, Compression::fast())),
            Self::Deflate => read_all(ZlibEncoder::new(body, Compression::fast())),
        };
        encoded.expect("compressing in memory cannot fail")
    }
}

fn read_all(mut source: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    source.read_to_end(&mut bytes).map(|_| bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_response_gets_the_coding_with_the_highest_weight() {
        for (accepted, expected) in [
            ("deflate, GZIP", Some(Coding::Gzip)),
            ("gzip; q=0, *", Some(Coding::Deflate)),
            ("gzip;q=0.5, identity", None),
            ("br, gzip;q=0", None),
        ] {
            let headers = HeaderMap::from_iter([(ACCEPT_ENCODING, accepted.parse().unwrap())]);
            assert_eq!(Coding::of_response(&headers, 1 << 20), expected, "{accepted}");
            assert_eq!(Coding::of_response(&headers, 100), None);
        }
    }

    #[test]
    fn decoding_stops_at_the_limit_and_refuses_other_bytes() {
        for coding in Coding::ALL {
            assert_eq!(coding.decode(&coding.encode(&[7; 10_000]), 100).unwrap(), [7; 100]);
            assert!(coding.decode(b"{\"TableName\": 1}", 100).is_err());
        }
    }
}
