//! Summarises a CSV trace of operations in one pass, with memory for its distinct keys only.
//!
//! ```text
//!   time,operation,key,value_bytes      the header may follow a title; `time` and `value_bytes` are optional
//!   0.013,put,user:17,240               rows may be in any order
//! ```

mod cells;
mod header;
#[cfg(test)]
mod tests;

use std::io::Read;
use std::ops::RangeInclusive;

use hashbrown::HashTable;
use xxhash_rust::xxh3::xxh3_64;

use self::cells::Kind;
use self::header::Header;
use super::{Profile, Progress};
use crate::skew;

/// About 600 MB of counters.
const KEYS_MAX: usize = 20_000_000;

/// No row is this long. The limit ends a file without line breaks, or with an unclosed quote.
const ROW_BYTES_MAX: u64 = 16 << 20;

/// A note names a value that is this many times the mean.
const UNEVEN_TIMES: f64 = 3.0;

/// The years 2000 to 2099, as a spreadsheet saves a date that has lost its format.
const SPREADSHEET_DAYS: RangeInclusive<f64> = 36_526.0..=73_050.0;
const SPREADSHEET_SPAN_DAYS_MAX: f64 = 366.0;

/// If the mean time is within this share of the trace's first or last, a few stray times decide its rate.
const STRAY_SHARE: f64 = 0.01;

/// The sizes of values.
#[derive(Default)]
struct Sizes {
    count: u64,
    sum: u128,
    largest: u64,
}

#[derive(Default)]
struct Tally {
    kinds: [u64; 3],
    scans: u64,
    /// The hash of each key, and its requests.
    keys: HashTable<(u64, u64)>,
    /// Pairs of requests for the same key.
    collisions: u128,
    key_bytes: u64,
    written: Sizes,
    read: Sizes,
    seconds: Option<RangeInclusive<f64>>,
    seconds_sum: f64,
}

/// `head` is the beginning of the file, and `rest` what follows it.
pub(super) fn read(head: &[u8], rest: impl Read, progress: Progress<'_>) -> Result<Profile, String> {
    let header = Header::find(head)?;
    let mut reader =
        header::dialect(header.delimiter).from_reader(head[header.offset..].chain(rest).take(ROW_BYTES_MAX));
    let mut row = csv::ByteRecord::new();
    let mut tally = Tally::default();
    for number in 0_u64.. {
        let has_row = reader.read_byte_record(&mut row).map_err(|error| format!("cannot be read: {error}"))?;
        // Blank lines before a row count towards its start, but not towards its end.
        let line = header.line - 1 + (reader.position().line() - u64::from(!header.ends_with_return)).max(number + 1);
        if reader.get_ref().limit() == 0 {
            return Err(format!("a row is longer than {ROW_BYTES_MAX} bytes; a closing quote may be missing"));
        }
        if !has_row {
            break;
        }
        reader.get_mut().set_limit(ROW_BYTES_MAX);
        if !header.skips(&row) {
            tally.add(&header, &row).map_err(|why| format!("line {line}: {why}"))?;
        }
        if number.is_multiple_of(1 << 16) {
            progress(reader.position().byte());
        }
    }
    tally.profile(&header)
}

impl Tally {
    fn add(&mut self, header: &Header, row: &csv::ByteRecord) -> Result<(), String> {
        if row.iter().skip(header.names.len()).any(|cell| !cell.trim_ascii().is_empty()) {
            return Err(format!(
                "the row has {} fields, but the header has {}; quote a field that contains the delimiter",
                row.len(),
                header.names.len()
            ));
        }
        let cell = |column: usize| row.get(column).unwrap_or_default().trim_ascii();
        let text = |column: usize| String::from_utf8_lossy(cell(column));
        let kind = cells::kind(text(header.operation).trim())?;
        self.add_key(cell(header.key))?;
        self.scans += u64::from(kind == Kind::Scan);
        self.kinds[kind.position()] += 1;
        if let Some((column, unit)) = header.time {
            let at = cells::seconds(text(column).trim(), unit, header.delimiter)?;
            self.seconds_sum += at;
            let seen = self.seconds.take().unwrap_or(at..=at);
            self.seconds = Some(seen.start().min(at)..=seen.end().max(at));
        }
        match header.size.map(|column| cells::bytes(text(column).trim(), header.delimiter)) {
            Some(bytes) if kind == Kind::Write => self.written.add(bytes?),
            // A read that found nothing may have any remark here, or a size of 0.
            Some(bytes) if kind == Kind::Read => self.read.add(bytes.ok().flatten().filter(|bytes| *bytes > 0)),
            _ => {}
        }
        Ok(())
    }

    fn add_key(&mut self, key: &[u8]) -> Result<(), String> {
        if key.is_empty() {
            return Err("the key is empty".to_string());
        }
        if key.contains(&b'\n') {
            return Err("the key spans several lines; a closing quote may be missing".to_string());
        }
        let hash = xxh3_64(key);
        let entry = self.keys.entry(hash, |(other, _)| *other == hash, |(other, _)| *other);
        let (_, requests) = entry.or_insert((hash, 0)).into_mut();
        self.collisions += u128::from(*requests);
        *requests += 1;
        self.key_bytes += key.len() as u64;
        if self.keys.len() > KEYS_MAX {
            return Err(format!(
                "the trace has over {KEYS_MAX} distinct keys; use a part of it, and set `workload.keys`"
            ));
        }
        Ok(())
    }

    fn profile(self, header: &Header) -> Result<Profile, String> {
        let operations = self.kinds.iter().sum::<u64>() as f64;
        if operations == 0.0 {
            return Err("the trace has a header, but no operations".to_string());
        }
        let keys = self.keys.len() as u64;
        let pairs = (operations * (operations - 1.0) / 2.0).max(1.0);
        let mean_seconds = self.seconds_sum / operations;
        let rate = self.seconds.map(|seconds| rate(operations, &seconds, mean_seconds, header)).transpose()?;
        let mut profile = Profile {
            rate: rate.map(|rate| (rate.round() as u64).max(1)),
            keys,
            zipf_exponent: skew::exponent_for(keys, self.collisions as f64 / pairs),
            key_bytes: Some((self.key_bytes as f64 / operations).round() as u64),
            ..Profile::default()
        };
        profile.notes.push(format!(
            "The figures are means over the trace's {} operations. It names {} keys; set the count if the data has more.",
            reports::count(operations as u64),
            reports::count(keys)
        ));
        if rate.is_some_and(|rate| rate < 0.5) {
            profile.notes.push("The trace has far less than the lowest rate, one operation a second.".to_string());
        }
        if self.scans > 0 {
            profile.notes.push("A scan counts as a read of one key, which understates its cost.".to_string());
        }
        if !header.unused().is_empty() {
            profile.notes.push(format!("These columns are not used: {}.", header.unused().join(", ")));
        }
        let mut profile = profile.with_mix(self.kinds.map(|count| count as f64));
        let Some(sizes) = [self.written, self.read].into_iter().find(|sizes| sizes.count > 0) else {
            return Ok(profile);
        };
        let mean = sizes.sum as f64 / sizes.count as f64;
        if sizes.largest as f64 > UNEVEN_TIMES * mean {
            profile.notes.push(format!(
                "The largest value has {} bytes. A mean size understates the p99; load.large_values describes a mix of two.",
                reports::count(sizes.largest)
            ));
        }
        profile.with_value_bytes(mean)
    }
}

impl Sizes {
    fn add(&mut self, bytes: Option<u64>) {
        let Some(bytes) = bytes else { return };
        self.count += 1;
        self.sum += u128::from(bytes);
        self.largest = self.largest.max(bytes);
    }
}

fn rate(operations: f64, seconds: &RangeInclusive<f64>, mean_seconds: f64, header: &Header) -> Result<f64, String> {
    let span = seconds.end() - seconds.start();
    if span <= 0.0 {
        return Err("all operations have the same time, so the trace has no rate; remove that column".to_string());
    }
    let has_unit = header.time.is_some_and(|(_, unit)| unit.is_some());
    if !has_unit && SPREADSHEET_DAYS.contains(seconds.start()) && span < SPREADSHEET_SPAN_DAYS_MAX {
        return Err(format!(
            "times such as {} may be seconds or a spreadsheet's dates; name the column `time_s` or `time_days`",
            seconds.start()
        ));
    }
    if (mean_seconds - seconds.start()).min(seconds.end() - mean_seconds) < STRAY_SHARE * span {
        return Err(format!(
            "the times range from {} to {} s, but nearly all lie at one end; remove the stray rows, or that column",
            seconds.start(),
            seconds.end()
        ));
    }
    Ok((operations - 1.0) / span)
}
