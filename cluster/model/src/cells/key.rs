//! Cell keys: an order-preserving encoding of a cell's address, so that cells read together are stored together.
//!
//! ```text
//!   row        00 01 │ family 00 │ qualifier  00 01 │ timestamp, inverted (8)        a zero byte within a part is 00 ff
//!   station-7        │ readings  │ temperature      │ 13:05
//!                                                   │ 13:00
//!
//!   markers row 00 01 │ 00                                deletes all earlier writes to the row
//!           row 00 01 │ family 00 │ 00 00                 ... to the family
//!           row 00 01 │ family 00 │ qualifier 00 01 │ 0   ... to the column
//! ```
//!
//! A delete marker is an ordinary tombstone that sorts before the cells it covers, so a forward scan sees it first.

use std::fmt;

use bytes::{BufMut, Bytes, BytesMut};

use super::layout::check_family_name;

/// Ends a row key or a qualifier.
const END: [u8; 2] = [0, 1];

/// The address of a cell.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Address {
    /// The row key.
    pub row: Bytes,
    /// The family's name.
    pub family: String,
    /// The column within the family; may be empty.
    pub qualifier: Bytes,
    /// By convention, microseconds since the Unix epoch. `u64::MAX` is reserved.
    pub timestamp: u64,
}

/// The scope of a deletion.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Deleted {
    /// All earlier writes to a row.
    Row(Bytes),
    /// All earlier writes to a family of a row.
    Family(Bytes, String),
    /// All earlier writes to a column.
    Column(Bytes, String, Bytes),
    /// One cell.
    Cell(Address),
}

/// Why a key is not a valid cell key.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotACell {
    /// The key is not in the cell encoding.
    #[error("this is a wide-column keyspace; use `stormglass cell`")]
    Key,
    /// The row key is empty.
    #[error("the row key is empty: expected at least one byte")]
    EmptyRow,
    /// There is no such family.
    #[error("unknown column family `{0}`: the keyspace has {1}")]
    NoFamily(String, String),
    /// A value was written at the key of a delete marker.
    #[error("the timestamp is too large: expected microseconds since 1970")]
    Timestamp,
}

/// The end offsets of a key's row, family and column; 0 for a part that the key lacks.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Scopes {
    pub row: usize,
    pub family: usize,
    pub column: usize,
}

/// What a complete key addresses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// This and the next two variants are delete markers.
    Row,
    Family,
    Column,
    /// A cell, with its timestamp.
    Cell(u64),
}

impl Scopes {
    /// Parses a possibly partial key. An unterminated part counts as absent.
    pub fn of(key: &[u8]) -> Self {
        let Some(row) = end_of_part(key, 0) else { return Self::default() };
        let name = key[row..].iter().position(|byte| *byte == 0);
        let Some(family) = name.filter(|length| *length > 0).map(|length| row + length + 1) else {
            return Self { row, ..Self::default() };
        };
        Self { row, family, column: end_of_part(key, family).unwrap_or_default() }
    }

    /// Classifies the key; `None` if it is malformed.
    pub fn place(self, key: &[u8]) -> Option<Place> {
        match (self.row, self.family, self.column) {
            (0, ..) => None,
            (row, 0, _) => (key[row..] == [0]).then_some(Place::Row),
            (_, family, 0) => (key[family..] == [0, 0]).then_some(Place::Family),
            (.., column) => match u64::from_be_bytes(key[column..].try_into().ok()?) {
                0 => Some(Place::Column),
                inverted => Some(Place::Cell(!inverted)),
            },
        }
    }

    /// The first key after this one and after all that it deletes, if it is a delete marker.
    pub fn end_of_covered(self, key: &[u8]) -> Bytes {
        match self.place(key) {
            Some(Place::Row) => behind(&key[..self.row]).into(),
            Some(Place::Family) => behind(&key[..self.family]).into(),
            Some(Place::Column) => behind(&key[..self.column]).into(),
            Some(Place::Cell(_)) | None => [key, &[0]].concat().into(),
        }
    }

    /// The name of the family.
    pub(crate) fn family_name(self, key: &[u8]) -> &str {
        let name = key.get(self.row..self.family.saturating_sub(1)).unwrap_or_default();
        std::str::from_utf8(name).unwrap_or_default()
    }
}

impl Address {
    /// Encodes the address as a key.
    pub fn key(&self) -> Bytes {
        let mut key = prefix_of_column(&self.row, &self.family, &self.qualifier);
        key.put_u64(!self.timestamp);
        key.freeze()
    }

    /// Decodes a cell key.
    pub fn of_key(key: &Bytes) -> Result<Self, NotACell> {
        let scopes = Scopes::of(key);
        let Some(Place::Cell(timestamp)) = scopes.place(key) else { return Err(NotACell::Key) };
        let (row, qualifier) = (unescape(&key[..scopes.row]), unescape(&key[scopes.family..scopes.column]));
        Ok(Self { row, family: scopes.family_name(key).to_string(), qualifier, timestamp })
    }
}

impl Deleted {
    /// The key of the tombstone.
    pub fn key(&self) -> Bytes {
        match self {
            Self::Row(row) => {
                let mut key = prefix_of_row(row);
                key.put_u8(0);
                key.freeze()
            }
            Self::Family(row, family) => {
                let mut key = prefix_of_family(row, family);
                key.put_slice(&[0, 0]);
                key.freeze()
            }
            Self::Column(row, family, qualifier) => {
                let mut key = prefix_of_column(row, family, qualifier);
                key.put_u64(0);
                key.freeze()
            }
            Self::Cell(address) => address.key(),
        }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { row, family, qualifier, timestamp } = self;
        write!(formatter, "{} {family}:{}@{timestamp}", row.escape_ascii(), qualifier.escape_ascii())
    }
}

/// The key prefix of a row.
pub(super) fn prefix_of_row(row: &[u8]) -> BytesMut {
    let mut key = BytesMut::with_capacity(row.len() + 32);
    put_part(&mut key, row);
    key
}

/// The key prefix of a family within a row.
pub(super) fn prefix_of_family(row: &[u8], family: &str) -> BytesMut {
    let mut key = prefix_of_row(row);
    key.put_slice(family.as_bytes());
    key.put_u8(0);
    key
}

/// The key prefix of a column.
pub(super) fn prefix_of_column(row: &[u8], family: &str, qualifier: &[u8]) -> BytesMut {
    let mut key = prefix_of_family(row, family);
    put_part(&mut key, qualifier);
    key
}

/// The exclusive upper bound of a row, family or column prefix. Such a prefix never ends in 255.
pub(super) fn behind(prefix: &[u8]) -> Vec<u8> {
    let mut end = prefix.to_vec();
    if let Some(last) = end.last_mut() {
        *last += 1;
    }
    end
}

/// Escapes a row key, without the terminator.
pub(super) fn escape(part: &[u8]) -> Bytes {
    let mut escaped = BytesMut::with_capacity(part.len() + END.len());
    put_part(&mut escaped, part);
    escaped.truncate(escaped.len() - END.len());
    escaped.freeze()
}

/// Extracts the row key from a possibly partial key.
pub fn row_of(key: &[u8]) -> Bytes {
    match Scopes::of(key).row {
        0 => Bytes::copy_from_slice(key),
        row => unescape(&key[..row]),
    }
}

/// Validates a key for a write. Only a deletion may use a marker's key.
pub(super) fn check(key: &[u8], is_deletion: bool) -> Result<Scopes, NotACell> {
    let scopes = Scopes::of(key);
    match scopes.place(key).ok_or(NotACell::Key)? {
        _ if scopes.row == END.len() => Err(NotACell::EmptyRow),
        Place::Row => is_deletion.then_some(scopes).ok_or(NotACell::Timestamp),
        _ if check_family_name(scopes.family_name(key)).is_err() => Err(NotACell::Key),
        Place::Family | Place::Column if !is_deletion => Err(NotACell::Timestamp),
        _ => Ok(scopes),
    }
}

fn put_part(key: &mut BytesMut, part: &[u8]) {
    for byte in part {
        key.put_u8(*byte);
        if *byte == 0 {
            key.put_u8(u8::MAX);
        }
    }
    key.put_slice(&END);
}

/// The offset just past the terminator of the part that starts at `from`.
fn end_of_part(key: &[u8], from: usize) -> Option<usize> {
    let mut at = from;
    loop {
        at += key.get(at..)?.iter().position(|byte| *byte == 0)?;
        match key.get(at + 1) {
            Some(1) => return Some(at + 2),
            Some(&u8::MAX) => at += 2,
            _ => return None,
        }
    }
}

/// Decodes a terminated part.
fn unescape(part: &[u8]) -> Bytes {
    let part = &part[..part.len() - END.len()];
    if !part.contains(&0) {
        return Bytes::copy_from_slice(part);
    }
    let mut plain = BytesMut::with_capacity(part.len());
    let mut bytes = part.iter();
    while let Some(byte) = bytes.next() {
        plain.put_u8(*byte);
        if *byte == 0 {
            bytes.next();
        }
    }
    plain.freeze()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn address() -> impl Strategy<Value = Address> {
        let part = || proptest::collection::vec(prop_oneof![Just(0_u8), Just(1), Just(255), any::<u8>()], 1..5);
        let family = prop_oneof![Just("a"), Just("ab"), Just("b")];
        (part(), family, part(), 0..u64::MAX).prop_map(|(row, family, qualifier, timestamp)| Address {
            row: row.into(),
            family: family.to_string(),
            qualifier: qualifier[1..].to_vec().into(),
            timestamp,
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn keys_sort_as_addresses_do_with_the_newest_first(one in address(), other in address()) {
            let order = |address: &Address| (address.row.clone(), address.family.clone(), address.qualifier.clone(), !address.timestamp);
            prop_assert_eq!(one.key().cmp(&other.key()), order(&one).cmp(&order(&other)));
            prop_assert_eq!(Address::of_key(&one.key()).unwrap(), one);
        }

        #[test]
        fn tombstones_sort_directly_before_the_cells_they_cover(one in address(), other in address()) {
            let Address { row, family, qualifier, .. } = one.clone();
            let marks = [
                Deleted::Row(row.clone()),
                Deleted::Family(row.clone(), family.clone()),
                Deleted::Column(row.clone(), family.clone(), qualifier.clone()),
            ];
            let within = [
                other.row == row,
                other.row == row && other.family == family,
                other.row == row && other.family == family && other.qualifier == qualifier,
            ];
            for (mark, is_within) in marks.iter().zip(within) {
                prop_assert!(mark.key() < one.key());
                prop_assert!(check(&mark.key(), true).is_ok() && check(&mark.key(), false).is_err());
                if !is_within {
                    prop_assert_eq!(other.key() < mark.key(), other.key() < one.key());
                }
            }
        }

        #[test]
        fn no_bytes_make_a_reader_panic(key in proptest::collection::vec(prop_oneof![Just(0_u8), Just(1), Just(255), any::<u8>()], 0..12)) {
            let _ = (Address::of_key(&key.clone().into()), check(&key, true), row_of(&key));
        }
    }

    #[test]
    fn the_bytes_of_a_key_never_change_because_they_are_on_disk() {
        let address =
            Address { row: "r".into(), family: "f".into(), qualifier: Bytes::from_static(b"q\0"), timestamp: 1 };
        assert_eq!(&address.key()[..], b"r\x00\x01f\x00q\x00\xff\x00\x01\xff\xff\xff\xff\xff\xff\xff\xfe");
        assert_eq!(address.to_string(), "r f:q\\x00@1");
    }
}
