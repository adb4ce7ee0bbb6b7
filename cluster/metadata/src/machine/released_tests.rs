//! Replays logs of cluster version 4. A different result would make the members of a cluster diverge during an upgrade from 0.1.4.
//!
//! The logs are random commands, as in `random_tests.rs`. A line either founds a cluster, or has an entry after the hash of the snapshot
//! that the state machine of 0.1.4 encoded once it had applied that entry.

use xxhash_rust::xxh3::xxh3_64;

use super::state::Metadata;
use crate::Proposal;

const LOGS: &str = include_str!("testdata/version-4.txt");

#[test]
fn every_entry_of_cluster_version_4_has_the_released_result() {
    for log in LOGS.split("found ").skip(1) {
        let (founding, entries) = log.split_once('\n').unwrap();
        let mut metadata = Metadata::found(&serde_json::from_str(founding).unwrap()).unwrap();
        assert_eq!(metadata.version(), 4);
        for (index, line) in (2..).zip(entries.lines()) {
            let (released, entry) = line.split_once(' ').unwrap();
            // The snapshot has refusals too.
            let result = metadata.apply_entry(index, &Proposal::decode(entry.as_bytes(), 4).unwrap());
            let hash = format!("{:08x}", xxh3_64(&metadata.encode()) as u32);
            assert_eq!(hash, released, "{entry} gives {result:?} in the cluster {founding}");
        }
    }
}
