//! Exactly which states each disk model allows at the end of a hand-written trace.

use stormglass_syscalls::Disk;

use crate::support::{EXT4, POSIX, TORN, assert_states, final_states, history, replayed, shown};

const OLD: &[(&str, &str)] = &[("x", "old")];

const REPLACE: &str = r#"
    creat("t", 0666) = 3
    write(3, "new", 3) = 3
    rename("t", "x") = 0
"#;

#[test]
fn an_unsynced_replacement_may_be_empty_or_zeros_under_posix() {
    let expected = ["x=old", "t= x=old", "t=000 x=old", "t=new x=old", "x=", "x=000", "x=new"];
    assert_states(POSIX, OLD, REPLACE, &expected);
}

#[test]
fn ext4_writes_the_data_before_a_rename_over_another_file_only() {
    assert_states(EXT4, OLD, REPLACE, &["x=old", "t= x=old", "t=new x=old", "x=new"]);
    assert_states(EXT4, &[], REPLACE, &["", "t=", "t=new", "x=", "x=new"]);
}

#[test]
fn syncing_a_file_persists_its_name_on_ext4_only() {
    let calls = "creat(\"a\", 0666) = 3\nwrite(3, \"1\", 1) = 1\nfsync(3) = 0";
    assert_states(POSIX, &[], calls, &["", "a=1"]);
    assert_states(EXT4, &[], calls, &["a=1"]);
}

#[test]
fn names_persist_independently_under_posix_and_in_order_on_ext4() {
    let calls = "creat(\"a\", 0666) = 3\nunlink(\"x\") = 0";
    assert_states(POSIX, OLD, calls, &["x=old", "a= x=old", "a=", ""]);
    assert_states(EXT4, OLD, calls, &["x=old", "a= x=old", "a="]);
}

#[test]
fn a_directory_whose_name_is_lost_takes_its_synced_contents_with_it() {
    let calls = r#"
        mkdir("d", 0777) = 0
        creat("d/f", 0666) = 3
        open("d", O_RDONLY) = 4
        fsync(4) = 0
    "#;
    assert_states(POSIX, &[], calls, &["", "d d/f="]);
}

#[test]
fn a_renamed_file_always_has_one_of_its_names() {
    assert_states(POSIX, OLD, "rename(\"x\", \"y\") = 0\ncreat(\"x\", 0666) = 3", &["x=old", "y=old", "x= y=old"]);
    assert_states(POSIX, OLD, "mkdir(\"d\", 0777) = 0\nrename(\"x\", \"d/x\") = 0", &["x=old", "d x=old", "d d/x=old"]);
    let emptied = "rename(\"d/x\", \"x\") = 0\nrmdir(\"d\") = 0";
    assert_states(POSIX, &[("d/", ""), ("d/x", "1")], emptied, &["d d/x=1", "d x=1", "x=1"]);
    let exchange = r#"renameat2(AT_FDCWD, "x", AT_FDCWD, "y", RENAME_EXCHANGE) = 0"#;
    assert_states(POSIX, &[("x", "1"), ("y", "2")], exchange, &["x=1 y=2", "x=2 y=1"]);
}

#[test]
fn a_sync_of_either_directory_persists_a_move() {
    for directory in [".", "d"] {
        let calls = format!("rename(\"x\", \"d/x\") = 0\nopen(\"{directory}\", O_RDONLY) = 3\nfsync(3) = 0");
        assert_states(POSIX, &[("d/", ""), ("x", "1")], &calls, &["d d/x=1"]);
    }
}

#[test]
fn bytes_between_two_unsynced_writes_never_change() {
    let calls = "open(\"x\", O_RDWR) = 3\npwrite64(3, \"AAAA\", 4, 0) = 4\npwrite64(3, \"BBBB\", 4, 1996) = 4";
    let states = final_states(&history(&[("x", &".".repeat(2000))], calls).unwrap(), TORN);
    let files = || states.iter().map(|tree| tree.file("x").unwrap());
    assert!(files().all(|bytes| bytes.len() == 2000 && bytes[4..1996] == [b'.'; 1992]));
    assert!(files().any(|bytes| bytes.starts_with(b"....") && bytes.ends_with(b"BBBB")), "writes are reordered");
    assert!(files().any(|bytes| bytes[0] == b'A' && bytes[3] == b'.'), "a write stops within a sector");
    assert!(files().any(|bytes| !b"A.".contains(&bytes[3])), "a torn sector has garbage");
}

#[test]
fn an_atomic_sector_holds_only_contents_that_it_once_had() {
    let calls = "open(\"x\", O_RDWR) = 3\npwrite64(3, \"A\", 1, 0) = 1\npwrite64(3, \"B\", 1, 2) = 1";
    assert_states(POSIX, OLD, calls, &["x=old", "x=Ald", "x=AlB"]);
}

#[test]
fn an_append_is_a_prefix_on_ext4_and_may_have_holes_under_posix() {
    let calls = format!("open(\"x\", O_WRONLY|O_APPEND) = 3\nwrite(3, \"{}\", 9000) = 9000", "a".repeat(9000));
    let history = history(OLD, &calls).unwrap();
    for tree in final_states(&history, EXT4) {
        let bytes = tree.file("x").unwrap();
        assert!([3, 4096, 8192, 9003].contains(&bytes.len()) && !bytes.contains(&0), "{}", bytes.len());
    }
    let has_hole = |bytes: &[u8]| bytes.contains(&0) && bytes.ends_with(b"a");
    assert!(final_states(&history, POSIX).iter().any(|tree| has_hole(tree.file("x").unwrap())));
}

#[test]
fn a_truncation_may_be_undone_but_never_goes_further() {
    let calls = "open(\"x\", O_RDWR) = 3\nftruncate(3, 1) = 0\npwrite64(3, \"N\", 1, 1) = 1";
    assert_states(POSIX, OLD, calls, &["x=old", "x=oNd", "x=o", "x=o0", "x=oN"]);
    assert_states(EXT4, OLD, calls, &["x=old", "x=o", "x=oN"]);
}

#[test]
fn every_kind_of_sync_makes_a_write_durable() {
    let write = "write(3, \"N\", 1) = 1";
    for calls in [
        format!("open(\"x\", O_RDWR|O_SYNC) = 3\n{write}"),
        format!("open(\"x\", O_RDWR|O_DSYNC) = 4\ndup(4) = 3\n{write}"),
        format!("open(\"x\", O_RDWR) = 3\n{write}\nsync() = 0"),
        format!("open(\"x\", O_RDWR) = 3\n{write}\nsyncfs(3) = 0"),
        format!("open(\"x\", O_RDWR) = 3\n{write}\nopen(\"/r/x\", O_RDONLY) = 4\nfdatasync(4) = 0"),
        format!(
            "open(\"x\", O_RDWR) = 3\n{write}\nmmap(NULL, 3, PROT_READ, MAP_SHARED, 3, 0) = 0x1000\nmsync(0x1000, 3, MS_SYNC) = 0"
        ),
        "open(\"x\", O_RDWR) = 3\npwritev2(3, [{iov_base=\"N\", iov_len=1}], 1, 0, RWF_DSYNC) = 1".into(),
    ] {
        assert_states(POSIX, OLD, &calls, &["x=Nld"]);
    }
}

#[test]
fn a_failed_or_partial_sync_makes_nothing_durable() {
    for sync in ["fsync(3) = -1 EIO (Input/output error)", "sync_file_range(3, 0, 0, SYNC_FILE_RANGE_WRITE) = 0"] {
        let calls = format!("open(\"x\", O_RDWR) = 3\nwrite(3, \"N\", 1) = 1\n{sync}");
        assert_states(POSIX, OLD, &calls, &["x=old", "x=Nld"]);
    }
}

#[test]
fn a_synchronous_write_persists_the_truncation_before_it() {
    assert_states(POSIX, OLD, "open(\"x\", O_WRONLY|O_TRUNC|O_DSYNC) = 3\nwrite(3, \"N\", 1) = 1", &["x=N"]);
}

#[test]
fn a_sync_covers_only_what_had_ended_when_it_began() {
    let calls = r#"
        7 open("x", O_RDWR) = 3
        7 clone(child_stack=NULL, flags=CLONE_FILES|CLONE_THREAD) = 8
        8 pwrite64(3, "N", 1, 0 <unfinished ...>
        7 fdatasync(3 <unfinished ...>
        8 <... pwrite64 resumed>) = 1
        7 <... fdatasync resumed>) = 0
    "#;
    assert_states(POSIX, OLD, calls, &["x=old", "x=Nld"]);
}

#[test]
fn a_mode_needs_fsync_rather_than_fdatasync() {
    for (sync, expected) in [("fdatasync", 2), ("fsync", 1)] {
        let history = history(OLD, &format!("open(\"x\", O_RDWR) = 3\nfchmod(3, 0755) = 0\n{sync}(3) = 0")).unwrap();
        let hashes: std::collections::BTreeSet<_> =
            final_states(&history, POSIX).iter().map(|tree| tree.hash()).collect();
        assert_eq!(hashes.len(), expected, "{sync}");
    }
}

#[test]
fn changes_stay_unsynced_after_a_kill() {
    let whole = history(OLD, "unlink(\"x\") = 0\nsync() = 0").unwrap();
    let during_sync = Disk::new(&whole, POSIX).crash_points().into_iter().find(|point| point.line == 2).unwrap();
    let mut killed = whole.killed_at(during_sync);
    replayed(&mut killed, "open(\".\", O_RDONLY) = 3").unwrap();
    assert_eq!(shown(&killed.tree()), "");
    assert!(final_states(&killed, POSIX).iter().any(|tree| shown(tree) == "x=old"));
}

#[test]
fn a_sample_starts_with_nothing_lost_and_everything_lost() {
    let calls: String = (0..12).map(|file| format!("creat(\"{file}\", 0666) = 3\n")).collect();
    let history = history(&[], &calls).unwrap();
    let disk = Disk::new(&history, POSIX);
    let end = disk.crash_points().pop_last().unwrap();
    for most in [40, 4096] {
        let sizes: Vec<_> =
            disk.sample(end, most, 1).iter().map(|losses| disk.state(end, &losses).paths().count()).collect();
        assert_eq!((sizes.len(), sizes[0], sizes[1]), (most, 12, 0));
    }
}
