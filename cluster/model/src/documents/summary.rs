//! The value of an overflow entry: a summary of a document with too many values to index, so that most queries need not read it.
//!
//! ```text
//!   length (1) │ lowest value │ length (1) │ highest value │ Bloom filter of all values        values are cut to 255 bytes
//! ```
//!
//! An empty or malformed summary excludes nothing. Entries from before cluster version 3, and rebuilt ones, are empty.

use std::collections::BTreeSet;

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

/// 12 bits and 6 probes for each value give 0.4% false positives.
const BITS_PER_VALUE: usize = 12;
const PROBES: u64 = 6;

/// A summary is no larger than the entries that it replaces. Beyond 40,000 values, false positives rise.
const FILTER_BYTES_MAX: usize = 60 << 10;

/// Summarises encoded values.
pub(super) fn summarise(values: &BTreeSet<Vec<u8>>) -> Bytes {
    let mut summary = Vec::new();
    for bound in values.first().into_iter().chain(values.last()) {
        summary.push(cut(bound).len() as u8);
        summary.extend_from_slice(cut(bound));
    }
    let mut filter = vec![0u8; (values.len() * BITS_PER_VALUE).div_ceil(8).min(FILTER_BYTES_MAX)];
    let bytes = filter.len();
    values.iter().flat_map(|value| probes(value, bytes)).for_each(|(byte, bit)| filter[byte] |= bit);
    [summary, filter].concat().into()
}

/// Whether the document may have this value.
pub(super) fn may_hold(summary: &[u8], value: &[u8]) -> bool {
    let is_in = |filter: &[u8]| probes(value, filter.len()).all(|(byte, bit)| filter[byte] & bit != 0);
    may_reach(summary, value, value) && parts(summary).is_none_or(|[_, _, filter]| is_in(filter))
}

/// Whether the document may have a value between these two, inclusive.
pub(super) fn may_reach(summary: &[u8], first: &[u8], last: &[u8]) -> bool {
    parts(summary).is_none_or(|[lowest, highest, _]| lowest <= cut(last) && cut(first) <= highest)
}

fn parts(summary: &[u8]) -> Option<[&[u8]; 3]> {
    let (length, rest) = summary.split_first()?;
    let (lowest, rest) = rest.split_at_checked(usize::from(*length))?;
    let (length, rest) = rest.split_first()?;
    let (highest, filter) = rest.split_at_checked(usize::from(*length))?;
    (!filter.is_empty()).then_some([lowest, highest, filter])
}

fn cut(value: &[u8]) -> &[u8] {
    &value[..value.len().min(usize::from(u8::MAX))]
}

/// The bytes and bits of a value in a filter of this length, by double hashing.
fn probes(value: &[u8], bytes: usize) -> impl Iterator<Item = (usize, u8)> + use<> {
    let hash = xxh3_64(value);
    (0..PROBES).map(move |probe| {
        let bit = ((hash >> 32) + probe * (hash & u64::from(u32::MAX))) % (8 * bytes as u64);
        ((bit / 8) as usize, 1 << (bit % 8))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_summary_excludes_most_absent_values_and_no_present_one() {
        let value = |number: u32| number.to_be_bytes().to_vec();
        let summary = summarise(&(1..=8_000).map(|number| value(2 * number)).collect());
        assert!((1..=8_000).all(|number| may_hold(&summary, &value(2 * number))));
        assert!((1..=8_000).filter(|number| may_hold(&summary, &value(2 * number + 1))).count() < 80);
        let reaches = |first, last| may_reach(&summary, &value(first), &value(last));
        assert_eq!(
            [reaches(0, 1), reaches(0, 2), reaches(16_000, 20_000), reaches(16_001, 20_000)],
            [false, true, true, false]
        );
        assert!(may_hold(&[], b"any") && may_hold(&summary[..7], b"any"));
    }

    #[test]
    fn bounds_that_are_cut_exclude_no_present_value() {
        let long = |end: u8| [vec![7; 300], vec![end]].concat();
        let summary = summarise(&[long(1), long(5)].into());
        assert!(may_hold(&summary, &long(5)) && may_reach(&summary, &long(4), &long(6)));
    }
}
