//! Divides `memory_limit` between the engine and the requests in progress.
//!
//! ```text
//!   the program and its connections │ memory_bytes: by default a quarter, up to 256 MiB │ requests, each value three times
//! ```

use super::ServeConfig;

/// The memory for requests in a node without a memory limit.
pub(crate) const REQUEST_MEMORY_MAX: usize = 512 << 20;

/// What no budget counts: the program, stacks, connections and the metadata.
const BASE_BYTES: usize = 80 << 20;

/// A value is copied into frames, rows and the log.
const COPIES: usize = 3;

const REQUEST_MEMORY_MIN: usize = 16 << 20;
const ENGINE_BYTES_MIN: usize = 8 << 20;

/// The default of `memory_bytes`.
pub(super) fn engine_share(limit: Option<usize>) -> usize {
    (limit.unwrap_or(usize::MAX) / 4).clamp(ENGINE_BYTES_MIN, engine::Options::default().memory_bytes)
}

pub(super) fn check(limit: usize, memory_bytes: usize) -> Result<(), String> {
    let rest = BASE_BYTES + COPIES * REQUEST_MEMORY_MIN;
    if limit.saturating_sub(memory_bytes) < rest {
        return Err(format!(
            "invalid size {limit}: a node needs {} MiB besides `memory_bytes` ({memory_bytes})",
            rest >> 20
        ));
    }
    Ok(())
}

impl ServeConfig {
    /// Sets `memory_limit` to that of the process's container, unless it is configured. Configured sizes are kept, even if they exceed it.
    pub fn default_memory_limit(&mut self, limit: usize) {
        if self.memory_limit.is_some() {
            return;
        }
        self.memory_limit = Some(limit);
        if !self.has_engine_sizes {
            self.node.memory_bytes = engine_share(self.memory_limit);
            self.node.memtable_bytes = self.node.memtable_bytes.min(self.node.memory_bytes / 4);
        }
    }

    /// Checks a limit that was not configured, but given to [`Self::default_memory_limit`].
    ///
    /// # Errors
    ///
    /// It is too low for `memory_bytes`.
    pub fn check_memory_limit(&self) -> Result<(), String> {
        self.memory_limit.map_or(Ok(()), |limit| check(limit, self.node.memory_bytes))
    }

    /// What `memory_limit` leaves for [`Node::keep_requests_within`](crate::node::Node::keep_requests_within).
    pub fn request_memory_bytes(&self) -> usize {
        let rest =
            self.memory_limit.unwrap_or(usize::MAX).saturating_sub(BASE_BYTES).saturating_sub(self.node.memory_bytes);
        (rest / COPIES).clamp(REQUEST_MEMORY_MIN, REQUEST_MEMORY_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// In MiB, in a container of 512.
    fn shares(settings: &str) -> Result<[usize; 3], String> {
        let text = format!("node: n1\ndata: d\nlisten: 127.0.0.1:1\n{settings}");
        let mut config = ServeConfig::parse("node.yaml".as_ref(), &text).map_err(|error| error.to_string())?;
        config.default_memory_limit(512 << 20);
        Ok([config.node.memory_bytes, config.node.memtable_bytes, config.request_memory_bytes()]
            .map(|bytes| bytes >> 20))
    }

    #[test]
    fn the_limit_sizes_the_engine_and_the_requests() {
        assert_eq!(shares(""), Ok([128, 32, 101]));
        assert_eq!(shares("memory_limit: 256MiB"), Ok([64, 16, 37]));
        assert_eq!(shares("memory_limit: 8GiB"), Ok([256, 64, 512]));
        assert_eq!(shares("memory_bytes: 1GiB"), Ok([1024, 64, 16]));
        assert!(shares("memory_limit: 1GiB\nmemory_bytes: 1GiB").unwrap_err().starts_with("node.yaml:4: memory_limit"));
    }
}
