//! Tests for reading and writing documents during a migration.

use super::*;
use crate::documents::{Patch, Reshape};

const MOVE: &str = r#"[{"move":{"from":"phone","to":"contact.phone"}}]"#;
const SWAP: &str = r#"[{"move":{"from":"a","to":"t"}},{"move":{"from":"b","to":"a"}},{"move":{"from":"t","to":"b"}}]"#;
const ORIGIN: Option<MigrationOrigin> = Some(MigrationOrigin { tag: 57, old_version: 1 });

fn migration(changes: &str) -> Migration {
    Migration { id: 57, number: 3, changes: Reshape::read(changes).unwrap(), ..Migration::default() }
}

fn open(changes: &str) -> SchemaVersions {
    SchemaVersions::of_migration(&migration(changes), ORIGIN)
}

fn old(document: &'static str) -> Tagged {
    Tagged::plain(Bytes::from(document))
}

fn merged(
    versions: &SchemaVersions,
    current: &'static str,
    patch: &'static str,
    stated: Stated,
) -> Result<Bytes, ErrorCode> {
    match versions.modify(Some(&old(current)), &Modification::Patch(Patch::Merge(patch.into())), stated) {
        Ok(written) => Ok(versions.serve(written.value.unwrap())),
        Err(Rejection::Invalid(failure)) => Err(failure.code),
        Err(other) => panic!("{other:?}"),
    }
}

#[test]
fn a_swap_is_applied_once_and_undone_once() {
    let forward = open(SWAP);
    let converted = forward.migrate(&old(r#"{"a":1,"b":2}"#)).unwrap().unwrap();
    assert_eq!((&converted.value[..], forward.migrate(&converted)), (&br#"{"a":2,"b":1}"#[..], Ok(None)));
    let back = SchemaVersions::of_migration(&Migration { is_undone: true, ..migration(SWAP) }, ORIGIN);
    let restored = back.migrate(&converted).unwrap().unwrap();
    assert!(are_same(&restored.value, br#"{"a":1,"b":2}"#));
    assert_eq!(back.migrate(&restored), Ok(None));
}

#[test]
fn an_ambiguous_write_needs_a_version_that_the_keyspace_accepts() {
    let versions = open(SWAP);
    let write = |versions: &SchemaVersions, stated| {
        let written = versions.write(Bytes::from(r#"{"a":1,"b":2}"#), stated);
        written.map(|written| versions.serve(written.value.unwrap())).map_err(|failure| failure.code)
    };
    assert_eq!(write(&versions, Stated::Nothing), Err(ErrorCode::AmbiguousSchemaVersion));
    assert_eq!(write(&versions, Stated::Version(1)), Ok(r#"{"a":2,"b":1}"#.into()));
    assert_eq!(write(&versions, Stated::Version(3)), Ok(r#"{"a":1,"b":2}"#.into()));
    assert_eq!(write(&versions, Stated::Version(2)), Err(ErrorCode::SchemaVersionMismatch));
    let closed = SchemaVersions::of_migration(&Migration { changes: Vec::new(), ..migration(SWAP) }, ORIGIN);
    assert_eq!(write(&closed, Stated::Version(1)), Err(ErrorCode::SchemaVersionMismatch));
    assert_eq!(write(&closed, Stated::Nothing), Ok(r#"{"a":1,"b":2}"#.into()));
}

#[test]
fn patches_of_old_and_new_writers_take_effect() {
    for origin in [ORIGIN, None] {
        let versions = SchemaVersions::of_migration(&migration(MOVE), origin);
        for (patch, expected) in [
            (r#"{"n":2}"#, r#"{"n":2,"contact":{"phone":"1"}}"#),
            (r#"{"phone":"2"}"#, r#"{"n":1,"contact":{"phone":"2"}}"#),
            (r#"{"contact":{"phone":"2"}}"#, r#"{"n":1,"contact":{"phone":"2"}}"#),
            (r#"{"phone":null,"n":2}"#, r#"{"n":2}"#),
            (r#"{"contact":null}"#, r#"{"n":1}"#),
        ] {
            assert_eq!(
                merged(&versions, r#"{"n":1,"phone":"1"}"#, patch, Stated::Nothing),
                Ok(expected.into()),
                "{patch}"
            );
        }
    }
}

#[test]
fn a_patch_of_swapped_members_needs_a_version() {
    let patched = |patch, stated| merged(&open(SWAP), r#"{"a":1,"b":2}"#, patch, stated);
    assert_eq!(patched(r#"{"a":2}"#, Stated::Nothing), Err(ErrorCode::AmbiguousSchemaVersion));
    assert_eq!(patched(r#"{"a":9}"#, Stated::Version(1)), Ok(r#"{"a":2,"b":9}"#.into()));
    assert_eq!(patched(r#"{"a":9}"#, Stated::Version(3)), Ok(r#"{"a":9,"b":1}"#.into()));
    assert_eq!(patched(r#"{"c":9}"#, Stated::Nothing), Ok(r#"{"a":2,"b":1,"c":9}"#.into()));
}

#[test]
fn a_document_that_cannot_be_converted_is_served_and_patched_as_stored_until_it_can() {
    let versions = open(MOVE);
    let both = r#"{"phone":"1","contact":{"phone":"2"}}"#;
    assert!(versions.migrate(&old(both)).is_err());
    assert_eq!(versions.serve(old(both)), both);
    assert_eq!(merged(&versions, both, r#"{"n":1}"#, Stated::Version(3)), Err(ErrorCode::SchemaVersionMismatch));
    assert_eq!(
        merged(&versions, both, r#"{"contact":null}"#, Stated::Nothing),
        Ok(r#"{"contact":{"phone":"1"}}"#.into())
    );
    assert_eq!(versions.write(both.into(), Stated::Version(1)).unwrap().warnings.len(), 1);
}

#[test]
fn a_restore_states_the_version_wherever_the_content_would_mislead() {
    let undone = SchemaVersions::of_migration(&Migration { is_undone: true, ..migration(MOVE) }, ORIGIN);
    assert_eq!(undone.serve_with_side(old(r#"{"phone":"1"}"#)).1, None);
    assert_eq!(undone.serve_with_side(old(r#"{"contact":{"phone":"1"}}"#)).1, Some(Side::Old));
    assert_eq!(open(MOVE).serve_with_side(old(r#"{"phone":"1","contact":{"phone":"2"}}"#)).1, Some(Side::Old));
    let untagged = SchemaVersions::of_migration(&migration(SWAP), None);
    assert_eq!(untagged.serve_with_side(old(r#"{"a":1}"#)), (r#"{"a":1}"#.into(), Some(Side::New)));
}
