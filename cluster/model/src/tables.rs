//! The stored form of tables, which the DynamoDB endpoint serves. Not a stable API.
//!
//! ```text
//!   item          01 │ attributes                        attribute   length │ name │ type │ length │ payload        (lengths are varints)
//!   key           token (8) │ parts                      part        payload (00 escaped as 00 ff) │ 00 00
//!   index value   03 │ parts
//! ```
//!
//! The token is the hash of the partition key, so the items of one partition key are adjacent, and each partition is one range of keys.
//! The payloads of the types `S`, `N` and `B` sort as their values do. All others are opaque here.

use std::fmt::Write as _;

use bytes::Bytes;
use prost::encoding::{decode_varint, encode_varint};
use serde::{Deserialize, Serialize};

/// The first byte of an item. It is the version of the format.
pub const ITEM: u8 = 0x01;

/// The first byte of an index value. Lower ones have other meanings in an index.
const INDEXED: u8 = 0x03;

/// An item whose index key is longer is left out of the index.
const INDEX_KEY_BYTES_MAX: usize = 3 << 10;

/// The types that a key attribute can have.
const KEY_TYPES: [char; 3] = ['S', 'N', 'B'];

/// An attribute that is part of a key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct KeyAttribute {
    /// Its name.
    pub name: String,
    /// `S`, `N` or `B`.
    #[serde(rename = "type")]
    pub kind: char,
}

impl KeyAttribute {
    /// Whether a key can have it.
    pub fn is_valid(&self) -> bool {
        !self.name.is_empty() && KEY_TYPES.contains(&self.kind)
    }

    /// Its JSON pointer in DynamoDB's notation of an item, such as `/customer/S`.
    pub fn path(&self) -> String {
        format!("/{}/{}", self.name.replace('~', "~0").replace('/', "~1"), self.kind)
    }
}

/// One attribute as it is stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Attribute<'a> {
    /// UTF-8.
    pub name: &'a [u8],
    /// A letter.
    pub kind: u8,
    /// The encoded value.
    pub payload: &'a [u8],
}

impl<'a> Attribute<'a> {
    /// Appends its encoding.
    pub fn write(&self, out: &mut Vec<u8>) {
        write_sized(self.name, out);
        out.push(self.kind);
        write_sized(self.payload, out);
    }

    /// Takes one from the front of `rest`; `None` if that is malformed.
    pub fn read(rest: &mut &'a [u8]) -> Option<Self> {
        let name = read_sized(rest)?;
        let kind = *rest.split_off_first()?;
        Some(Self { name, kind, payload: read_sized(rest)? })
    }
}

/// Appends bytes after their length.
pub fn write_sized(bytes: &[u8], out: &mut Vec<u8>) {
    encode_varint(bytes.len() as u64, out);
    out.extend_from_slice(bytes);
}

/// The reverse of [`write_sized`].
pub fn read_sized<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = usize::try_from(decode_varint(rest).ok()?).ok()?;
    rest.split_off(..length)
}

/// The attributes of an item; `None` if it is malformed.
pub(crate) fn attributes(item: &[u8]) -> Option<Vec<Attribute<'_>>> {
    let (mut rest, mut all) = (item.strip_prefix(&[ITEM])?, Vec::new());
    while !rest.is_empty() {
        all.push(Attribute::read(&mut rest)?);
    }
    Some(all)
}

/// The payloads of a key's attributes, given by name and type; `None` unless the item has them all.
pub fn key_payloads<'a, 'k>(item: &'a [u8], key: impl Iterator<Item = (&'k str, u8)>) -> Option<Vec<&'a [u8]>> {
    let all = attributes(item)?;
    let find = |(name, kind): (&str, u8)| all.iter().find(|it| it.name == name.as_bytes() && it.kind == kind);
    key.map(|wanted| find(wanted).map(|it| it.payload).filter(|payload| !payload.is_empty())).collect()
}

/// Appends a payload without ending the part. The result is a prefix of every part that begins with this payload.
pub fn write_part_prefix(payload: &[u8], out: &mut Vec<u8>) {
    for byte in payload {
        out.push(*byte);
        if *byte == 0 {
            out.push(u8::MAX);
        }
    }
}

/// Appends one part of a key or of an index value.
pub fn write_part(payload: &[u8], out: &mut Vec<u8>) {
    write_part_prefix(payload, out);
    out.extend([0, 0]);
}

/// The token of a partition key.
pub fn token(partition_key: &[u8]) -> u64 {
    xxhash_rust::xxh3::xxh3_64(partition_key)
}

/// The token with which a key, or a bound between keys, begins.
pub fn token_of_key(key: &[u8]) -> u64 {
    let mut token = [0; 8];
    token.iter_mut().zip(key).for_each(|(place, byte)| *place = *byte);
    u64::from_be_bytes(token)
}

/// The key with these payloads, of which the first is the partition key. With fewer than all, it is a prefix of keys.
pub fn key<P: AsRef<[u8]>>(payloads: &[P]) -> Vec<u8> {
    let mut key = payloads.first().map(|first| token(first.as_ref()).to_be_bytes().to_vec()).unwrap_or_default();
    payloads.iter().for_each(|payload| write_part(payload.as_ref(), &mut key));
    key
}

/// Like [`key`], in an index.
pub fn index_value<P: AsRef<[u8]>>(payloads: &[P]) -> Vec<u8> {
    let mut value = vec![INDEXED];
    payloads.iter().for_each(|payload| write_part(payload.as_ref(), &mut value));
    value
}

/// The half-open range of all index values.
pub fn all_index_values() -> (Vec<u8>, Vec<u8>) {
    (vec![INDEXED], vec![INDEXED + 1])
}

/// The value of an item in the index on these attributes. An item that lacks one is not in the index.
pub fn indexed<'k>(item: &[u8], key: impl Iterator<Item = (&'k str, u8)>) -> Option<Vec<u8>> {
    let payloads = key_payloads(item, key)?;
    (payloads.iter().map(|payload| payload.len()).sum::<usize>() <= INDEX_KEY_BYTES_MAX).then(|| index_value(&payloads))
}

/// The position of an item in an index. With an empty key, it is before all items with this value.
pub fn position(index_value: &[u8], key: &[u8]) -> Bytes {
    let mut position = Vec::new();
    write_part(index_value, &mut position);
    position.extend_from_slice(key);
    position.into()
}

/// The name of the secondary index on these attributes. Indexes that differ only in their projection share it.
pub fn index_name(key: &[KeyAttribute]) -> String {
    let paths = key.iter().fold(String::new(), |mut all, attribute| {
        let _ = write!(all, "{} ~ ", attribute.path());
        all
    });
    format!("key-{:016x}", xxhash_rust::xxh3::xxh3_64(paths.as_bytes()))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::documents::{IndexDefinition, Query, ValueFormat};

    fn item(attributes: &[(&str, u8, &[u8])]) -> Vec<u8> {
        let mut item = vec![ITEM];
        attributes
            .iter()
            .for_each(|&(name, kind, payload)| Attribute { name: name.as_bytes(), kind, payload }.write(&mut item));
        item
    }

    #[test]
    fn an_index_finds_an_item_only_if_it_has_all_key_attributes_with_their_types() {
        let key = [KeyAttribute { name: "a/b ~ c".into(), kind: 'S' }, KeyAttribute { name: "n".into(), kind: 'N' }];
        let on = IndexDefinition { paths: key.iter().map(KeyAttribute::path).collect(), range: true, each: false };
        let query = Query::of(ValueFormat::Item, crate::documents::IndexOn::from(on).definition(), all_index_values())
            .in_value_order(true);
        let long = [0; 2_000];
        let found = query.place(b"k", &item(&[("n", b'N', b"1"), ("x", b'M', b""), ("a/b ~ c", b'S', &long)]));
        assert_eq!(found, Some(position(&index_value(&[&long[..], b"1"]), b"k")));
        for other in [("n", b'S', &b"1"[..]), ("m", b'N', b"1"), ("n", b'N', b"")] {
            assert_eq!(query.place(b"k", &item(&[("a/b ~ c", b'S', b"x"), other])), None);
        }
    }

    #[test]
    fn an_index_reads_a_value_only_in_the_format_of_its_keyspace() {
        let on = IndexDefinition::of_table_key(vec!["/a/S".to_string()]);
        let entries =
            |value: &[u8]| [ValueFormat::Item, ValueFormat::Json].map(|format| on.entries(format, b"k", value).len());
        assert_eq!(entries(&item(&[("a", b'S', b"x")])), [1, 0]);
        assert_eq!(entries(br#"{"a":{"S":"x"}}"#), [0, 1]);
    }

    #[test]
    fn a_truncated_item_is_malformed() {
        let whole = item(&[("name", b'S', b"value")]);
        assert_eq!(attributes(&whole).map(|all| all.len()), Some(1));
        assert!((2..whole.len()).all(|length| attributes(&whole[..length]).is_none()));
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn positions_sort_as_their_payloads(
            one in prop::collection::vec(prop::collection::vec(prop_oneof![Just(0u8), Just(1), Just(255)], 0..4), 2),
            other in prop::collection::vec(prop::collection::vec(prop_oneof![Just(0u8), Just(1), Just(255)], 0..4), 2),
        ) {
            prop_assert_eq!(position(&index_value(&one), b"").cmp(&position(&index_value(&other), b"")), one.cmp(&other));
        }
    }
}
