//! Reads the properties of YCSB's core workload. Omitted ones have YCSB's defaults.
//!
//! ```text
//!   recordcount=1000000   fieldcount=10   fieldlength=100   readproportion=0.5   requestdistribution=zipfian   target=5000
//! ```

use std::collections::BTreeMap;

use cluster::config::parse_count;

use super::Profile;

/// YCSB's own exponent.
const ZIPF_EXPONENT: f64 = 0.99;

/// The values that have not been used yet, with their lines.
struct Properties(BTreeMap<String, (usize, String)>);

pub(super) fn read(text: &str) -> Result<Profile, String> {
    let mut properties = Properties::parse(text)?;
    let keys = properties.count("recordcount")?.filter(|keys| *keys > 0);
    let keys = keys.ok_or("`recordcount` is missing or 0: set it to the number of keys")?;
    let rate = properties.count("target")?.filter(|rate| *rate > 0);
    let mut profile = Profile { keys, ..Profile::default() };
    let mix = mix(&mut properties, &mut profile.notes)?;
    profile.rate = rate.map(|rate| (rate as f64 * mix.iter().sum::<f64>()).round() as u64);
    profile.zipf_exponent = zipf_exponent(&mut properties, &mut profile.notes)?;
    let value_bytes = record_bytes(&mut properties)?;
    if !properties.0.is_empty() {
        let names: Vec<&str> = properties.0.keys().map(String::as_str).collect();
        profile.notes.push(format!("These YCSB properties are not used: {}.", names.join(", ")));
    }
    profile.with_mix(mix).with_value_bytes(value_bytes)
}

/// The reads, writes and deletes in one of YCSB's operations.
fn mix(properties: &mut Properties, notes: &mut Vec<String>) -> Result<[f64; 3], String> {
    let read = properties.proportion("readproportion", 0.95)?;
    let update = properties.proportion("updateproportion", 0.05)?;
    let insert = properties.proportion("insertproportion", 0.0)?;
    let scan = properties.proportion("scanproportion", 0.0)?;
    let modify = properties.proportion("readmodifywriteproportion", 0.0)?;
    for (share, note) in [
        (update, "An update writes the whole record."),
        (insert, "An insert counts as a write of an existing key, so the data does not grow."),
        (scan, "A scan counts as a read of one key, which understates its cost."),
        (modify, "A read-modify-write counts as a read and a write, in the rate too."),
    ] {
        if share > 0.0 {
            notes.push(note.to_string());
        }
    }
    let weights = [read + scan + modify, update + insert + modify, 0.0];
    if weights == [0.0; 3] {
        Err("every proportion is 0: the workload has no operations".to_string())
    } else {
        Ok(weights.map(|weight| weight / (read + update + insert + scan + modify)))
    }
}

fn zipf_exponent(properties: &mut Properties, notes: &mut Vec<String>) -> Result<f64, String> {
    let exponent = properties.take("requestdistribution", |name| match name.to_lowercase().as_str() {
        "uniform" | "sequential" => Ok(0.0),
        "zipfian" | "zipf" => Ok(ZIPF_EXPONENT),
        "latest" => {
            notes.push("The distribution `latest` counts as `zipfian`.".to_string());
            Ok(ZIPF_EXPONENT)
        }
        _ => Err(format!("`{name}` is not supported: expected uniform, zipfian, latest or sequential")),
    })?;
    Ok(exponent.unwrap_or(0.0))
}

fn record_bytes(properties: &mut Properties) -> Result<f64, String> {
    let fields = properties.count("fieldcount")?.unwrap_or(10) as f64;
    let longest = properties.count("fieldlength")?.unwrap_or(100) as f64;
    let is_uniform = properties.take("fieldlengthdistribution", |name| match name.to_lowercase().as_str() {
        "constant" => Ok(false),
        "uniform" => Ok(true),
        _ => Err(format!("`{name}` is not supported: expected constant or uniform")),
    })?;
    if is_uniform == Some(true) {
        return Ok(fields * longest.midpoint(properties.count("minfieldlength")?.unwrap_or(1) as f64));
    }
    Ok(fields * longest)
}

impl Properties {
    /// As in Java, a name ends at `=`, `:` or a space, and a later line replaces an earlier one.
    fn parse(text: &str) -> Result<Self, String> {
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let mut properties = BTreeMap::new();
        let mut lines = (1..).zip(text.lines().map(str::trim));
        while let Some((number, line)) = lines.next() {
            if line.is_empty() || line.starts_with(['#', '!']) {
                continue;
            }
            let mut line = line.to_string();
            while line.ends_with('\\') {
                line.pop();
                line.push_str(lines.next().map_or("", |(_, next)| next));
            }
            let is_separator = |letter: char| letter == '=' || letter == ':' || letter.is_whitespace();
            let (name, value) = line.split_once(is_separator).ok_or(format!("line {number}: expected NAME=VALUE"))?;
            properties.insert(name.to_lowercase(), (number, value.trim_start_matches(is_separator).to_string()));
        }
        Ok(Self(properties))
    }

    fn take<T>(&mut self, name: &str, parse: impl FnOnce(&str) -> Result<T, String>) -> Result<Option<T>, String> {
        let Some((line, value)) = self.0.remove(name) else { return Ok(None) };
        parse(&value).map(Some).map_err(|why| format!("line {line}: {name}: {why}"))
    }

    fn count(&mut self, name: &str) -> Result<Option<u64>, String> {
        self.take(name, |text| {
            if text.contains('.') && text.ends_with(|letter: char| letter.is_ascii_digit()) {
                return Err(format!("`{text}` is not a whole number: write it without separators"));
            }
            parse_count(text)
        })
    }

    fn proportion(&mut self, name: &str, default: f64) -> Result<f64, String> {
        let share = self.take(name, |text| {
            let share = text.parse().ok().filter(|share| (0.0..=1.0).contains(share));
            share.ok_or(format!("`{text}` is not a number from 0 to 1, such as 0.5"))
        })?;
        Ok(share.unwrap_or(default))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn properties_are_read_as_java_reads_them() {
        let text = "# half and half\r\nrecordcount = 10k\r\nreadproportion: 0.5\r\nupdateproportion 0\r\n\
                    readmodifywriteproportion=0.5\r\nrequestdistribution=zip\\\r\n  fian\r\ntarget=1\r\ntarget=300\r\nthreadcount=8\r\n";
        let profile = read(text).unwrap();
        // Half of the 300 operations are two requests.
        assert_eq!((profile.keys, profile.rate, profile.value_bytes), (10_000, Some(450), Some(1_000)));
        assert_eq!((profile.mix, profile.zipf_exponent), ([667, 333, 0], 0.99));
        assert!(profile.notes.iter().any(|note| note.ends_with("not used: threadcount.")), "{profile:?}");
    }

    #[test]
    fn a_wrong_property_is_refused_with_its_line() {
        for (text, cause) in [
            ("readproportion=1", "`recordcount` is missing"),
            ("recordcount=1B", "line 1: recordcount: `1B` is a size"),
            ("recordcount=1.000", "not a whole number"),
            ("recordcount=5\nreadproportion=0,5", "line 2: readproportion"),
            ("recordcount=5\nrequestdistribution=hotspot", "`hotspot` is not supported"),
            ("recordcount=5\nreadproportion=0\nupdateproportion=0", "no operations"),
            ("recordcount=5\nfieldlength=1M", "exceed the database's limit"),
        ] {
            let error = read(text).unwrap_err();
            assert!(error.contains(cause), "{text}: {error}");
        }
    }
}
