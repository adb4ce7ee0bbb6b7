//! Describes a workload from what the user already has.
//!
//! ```text
//!   YCSB properties ──┐
//!   CSV trace ────────┼─▶ Profile ─▶ the keys of a workload file's `workload`
//!   system tables ────┘
//! ```

pub mod statistics;
mod trace;
mod ycsb;

use std::fs::File;
use std::io::{BufReader, Read};
use std::path::Path;

use cluster::text::Decoded;

use serde::Serialize;

pub(crate) const KEY_BYTES_DEFAULT: u64 = 16;

/// What a node stores with each key and value: the keyspace, the partition and the version.
pub(crate) const ROW_OVERHEAD_BYTES: u64 = 22;

/// So much of a file decides its format. It is also the limit of a properties file.
const HEAD_BYTES: u64 = 64 << 10;

/// Receives the bytes of a trace that have been read.
pub type Progress<'p> = &'p dyn Fn(u64);

/// What a source says about a workload.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct Profile {
    /// Operations per second.
    pub rate: Option<u64>,
    pub keys: u64,
    /// 0 if all keys are equally popular.
    pub zipf_exponent: f64,
    /// Reads, writes and deletes, in thousandths of all operations.
    pub mix: [u64; 3],
    pub key_bytes: Option<u64>,
    /// The mean.
    pub value_bytes: Option<u64>,
    /// What was assumed or left out.
    pub notes: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    Yaml,
    Ycsb,
    Trace,
}

impl Format {
    /// By the file's extension, or else by its first line that is no comment.
    fn of(path: &Path, head: &[u8]) -> Self {
        let extension = path.extension().map(|extension| extension.to_string_lossy().to_lowercase());
        match extension.as_deref() {
            Some("yaml" | "yml" | "json") => return Self::Yaml,
            Some("csv" | "tsv") => return Self::Trace,
            Some("properties") => return Self::Ycsb,
            _ => {}
        }
        let text = String::from_utf8_lossy(head);
        let mut lines = text.split(['\r', '\n']).map(str::trim);
        let line = lines.find(|line| !line.is_empty() && !line.starts_with(['#', '!'])).unwrap_or("---");
        match line.chars().find(|letter| "=:{".contains(*letter)) {
            Some('=') => Self::Ycsb,
            None if line != "---" => Self::Trace,
            _ => Self::Yaml,
        }
    }
}

/// An open file whose format is known. It is read only once, so it may be a pipe.
pub(crate) struct Opened {
    pub(crate) format: Format,
    head: Vec<u8>,
    rest: Decoded<File>,
}

impl Opened {
    pub(crate) fn open(path: &Path) -> Result<Self, String> {
        let mut rest = File::open(path).and_then(Decoded::open).map_err(unreadable)?;
        let mut head = Vec::new();
        rest.by_ref().take(HEAD_BYTES + 1).read_to_end(&mut head).map_err(unreadable)?;
        Ok(Self { format: Format::of(path, &head), head, rest })
    }

    pub(crate) fn text(self) -> Result<String, String> {
        if self.head.len() as u64 > HEAD_BYTES {
            return Err(format!("the file has over {HEAD_BYTES} bytes, which only a trace may; name a trace NAME.csv"));
        }
        cluster::text::decode(self.head)
    }

    pub(crate) fn profile(self, progress: Progress<'_>) -> Result<Profile, String> {
        match self.format {
            Format::Yaml => Err("expected YCSB properties or a CSV trace, but this looks like YAML".to_string()),
            Format::Ycsb => ycsb::read(&self.text()?),
            Format::Trace => trace::read(&self.head, BufReader::new(self.rest), progress),
        }
    }
}

fn unreadable(error: std::io::Error) -> String {
    error.to_string()
}

impl Profile {
    /// Reads YCSB properties or a CSV trace. The error starts with the file's name.
    pub fn load(path: &Path, progress: Progress<'_>) -> Result<Self, String> {
        Opened::open(path).and_then(|file| file.profile(progress)).map_err(|why| format!("{}: {why}", path.display()))
    }

    /// The section `workload` of a workload file, with the notes as comments.
    pub fn to_yaml(&self) -> String {
        let mut text: String = self.notes.iter().map(|note| comment(note)).collect();
        text.push_str("workload:\n");
        if let Some(rate) = self.rate {
            text += &format!("  rate: {rate}/s\n");
        }
        let distribution = if self.zipf_exponent > 0.0 {
            format!("{{ zipf: {} }}", self.zipf_exponent)
        } else {
            "uniform".to_string()
        };
        let [read, write, delete] = self.mix;
        text += &format!("  keys: {{ count: {}, distribution: {distribution} }}\n", self.keys);
        text += &format!("  mix: {{ read: {read}, write: {write}, delete: {delete} }}\n");
        for (key, bytes) in [("key_bytes", self.key_bytes), ("value_bytes", self.value_bytes)] {
            if let Some(bytes) = bytes {
                text += &format!("  {key}: {bytes}\n");
            }
        }
        text
    }

    /// Sets the mix from any weights. A kind that occurs at all keeps a thousandth.
    fn with_mix(self, weights: [f64; 3]) -> Self {
        let total: f64 = weights.iter().sum();
        Self {
            mix: weights.map(|weight| ((1_000.0 * weight / total).round() as u64).max((weight > 0.0).into())),
            ..self
        }
    }

    /// Sets the size of values, within what the simulator takes.
    fn with_value_bytes(mut self, mean: f64) -> Result<Self, String> {
        let bytes = mean.round() as u64;
        if bytes > cluster::limits::MAX_VALUE_BYTES as u64 {
            return Err(format!(
                "values of {bytes} bytes exceed the database's limit of {}",
                cluster::limits::MAX_VALUE_BYTES
            ));
        }
        if bytes < VALUE_BYTES_MIN {
            self.notes.push(format!("Values of {bytes} bytes count as {VALUE_BYTES_MIN}, the simulator's minimum."));
        }
        Ok(Self { value_bytes: Some(bytes.max(VALUE_BYTES_MIN)), ..self })
    }
}

pub(crate) const VALUE_BYTES_MIN: u64 = 16;

fn comment(text: &str) -> String {
    let mut lines = vec!["#".to_string()];
    for word in text.replace(char::is_control, " ").split_whitespace() {
        match lines.last_mut().filter(|line| line.len() + word.len() < 80) {
            Some(line) => *line += &format!(" {word}"),
            None => lines.push(format!("# {word}")),
        }
    }
    lines.join("\n") + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_without_an_extension_is_recognised_by_its_content() {
        for (head, format) in [
            ("# a: b\n\nrecordcount=1000\n", Format::Ycsb),
            ("\u{feff}time,op,key\n", Format::Trace),
            ("workload: { rate: a=b }\n", Format::Yaml),
            ("", Format::Yaml),
        ] {
            assert_eq!(Format::of(Path::new("workloada"), head.as_bytes()), format, "{head}");
        }
    }
}
