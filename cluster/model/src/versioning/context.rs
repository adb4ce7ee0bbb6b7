//! Binds a causal context to the key that it was read from.
//!
//! Dots are times, so the context of one key also covers the older values of every other key, which its reader never saw. The coordinator
//! therefore puts a fingerprint of the keyspace and the key in front of the version vector, and checks it on a write.
//!
//! The fingerprint is a protobuf field that replicas skip, so nodes of earlier releases accept such a context. The contexts that those
//! nodes issue have no fingerprint, and are accepted for any key.

use bytes::Bytes;
use prost::Message;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::VersionVector;

#[derive(Clone, PartialEq, Message)]
struct Binding {
    #[prost(fixed64, optional, tag = "15")]
    fingerprint: Option<u64>,
}

/// The causal context that a reader of this key gets.
pub fn context_of_key(seen: &VersionVector, keyspace: &str, key: &[u8]) -> Bytes {
    let binding = Binding { fingerprint: Some(fingerprint(keyspace, key)) };
    [&binding.encode_to_vec()[..], &seen.encode()].concat().into()
}

/// Whether the context was read from another key. A malformed context is left to the replica, which decodes it.
pub fn is_context_of_other_key(context: &[u8], keyspace: &str, key: &[u8]) -> bool {
    let bound = Binding::decode(context).ok().and_then(|binding| binding.fingerprint);
    bound.is_some_and(|bound| bound != fingerprint(keyspace, key))
}

fn fingerprint(keyspace: &str, key: &[u8]) -> u64 {
    xxh3_64_with_seed(key, xxh3_64(keyspace.as_bytes()))
}

#[cfg(test)]
mod tests {
    use stormglass_world::NodeId;

    use super::super::{Actor, Siblings};
    use super::*;

    #[test]
    fn a_context_fits_only_its_key_and_stays_readable_by_earlier_releases() {
        let mut row = Siblings::default();
        row.update(&VersionVector::default(), Some(Bytes::new()), (Actor { node: NodeId(1), disk: 1, life: 0 }, 5))
            .unwrap();
        let context = context_of_key(row.seen(), "carts", b"ann");
        assert!(!is_context_of_other_key(&context, "carts", b"ann"));
        assert!(is_context_of_other_key(&context, "carts", b"bob"));
        assert!(is_context_of_other_key(&context, "lists", b"ann"));
        assert_eq!(&VersionVector::decode(context).unwrap(), row.seen());
        assert!(!is_context_of_other_key(&row.seen().encode(), "carts", b"bob"), "issued by an earlier release");
    }
}
