//! Descriptors, offsets and paths in hand-written traces: the interleavings that a real run cannot be made to produce.

use stormglass_syscalls::Error;

use crate::support::{history, shown};

#[track_caller]
fn assert_tree(calls: &str, expected: &str) {
    assert_eq!(shown(&history(&[("x", "old")], calls).unwrap().tree()), expected);
}

#[test]
fn a_fork_copies_the_table_and_shares_the_offsets() {
    let calls = r#"
        7 open("x", O_RDWR) = 3
        7 vfork( <unfinished ...>
        8 write(3, "A", 1) = 1
        8 close(3) = 0
        8 creat("y", 0666) = 3
        7 <... vfork resumed>) = 8
        7 write(3, "B", 1) = 1
    "#;
    assert_tree(calls, "x=ABd y=");
}

#[test]
fn threads_share_the_table_and_the_working_directory() {
    let calls = r#"
        7 clone3({flags=CLONE_VM|CLONE_FS|CLONE_FILES|CLONE_THREAD} => {parent_tid=[8]}, 88) = 8
        8 open("x", O_RDWR) = 3
        8 mkdir("d", 0777) = 0
        8 chdir("d") = 0
        7 write(3, "A", 1) = 1
        7 creat("y", 0666) = 4
    "#;
    assert_tree(calls, "d d/y= x=Ald");
}

#[test]
fn exec_closes_only_marked_descriptors() {
    let calls = r#"
        open("x", O_RDWR|O_CLOEXEC) = 3
        dup(3) = 4
        execve("/bin/next", [], 0x1) = 0
        write(3, "not the file", 12) = 12
        write(4, "A", 1) = 1
    "#;
    assert_tree(calls, "x=Ald");
}

#[test]
fn a_call_that_overlaps_the_one_it_depends_on_takes_effect_at_its_end() {
    let calls = r#"
        7 fork() = 8
        8 open("x", O_WRONLY|O_CREAT|O_EXCL, 0666 <unfinished ...>
        7 rename("x", "y") = 0
        8 <... open resumed>) = 3
        8 write(3, "new", 3) = 3
    "#;
    assert_tree(calls, "x=new y=old");
}

#[test]
fn a_short_write_and_a_cloned_file_have_exactly_their_bytes() {
    let calls = r#"
        open("x", O_RDWR) = 3
        write(3, "ABC", 3) = 1
        creat("y", 0666) = 4
        ioctl(4, BTRFS_IOC_CLONE or FICLONE, 3) = 0
    "#;
    assert_tree(calls, "x=Ald y=Ald");
}

#[test]
fn calls_outside_the_directory_change_nothing() {
    assert_tree("creat(\"/rr/x\", 0666) = 3\nwrite(3, \"A\", 1) = 1\nunlink(\"../x\") = 0", "x=old");
}

#[test]
fn what_cannot_be_modelled_is_refused_with_its_line() {
    for call in [
        r#"rename("/tmp/y", "x") = 0"#,
        r#"link("x", "/tmp/y") = 0"#,
        r#"rename("/r", "/s") = 0"#,
        r#"open("missing", O_RDWR) = 4"#,
        r#"fsync(9</r/x>) = 0"#,
        r#"splice(5<pipe:[1]>, NULL, 3, NULL, 9, 0) = 9"#,
        r#"fallocate(3, FALLOC_FL_COLLAPSE_RANGE, 0, 4096) = 0"#,
        r#"io_uring_setup(8, {}) = 4"#,
        r#"io_setup(8, [0x1]) = 0"#,
        r#"chroot(".") = 0"#,
        r#"9 fsync(3) = 0"#,
    ] {
        let refused = history(&[("x", "old")], &format!("open(\"x\", O_RDWR) = 3\n{call}"));
        assert!(matches!(refused, Err(Error::Unsupported { line: 2, .. })), "{call}: {refused:?}");
    }
}

#[test]
fn huge_lengths_are_refused_before_anything_is_allocated() {
    for call in [
        "ftruncate(3, 9223372036854775807) = 0",
        "pwrite64(3, \"A\", 1, 9223372036854775807) = 1",
        "fallocate(3, FALLOC_FL_ZERO_RANGE, 0, 2199023255552) = 0",
    ] {
        let refused = history(&[], &format!("creat(\"x\", 0666) = 3\n{call}"));
        assert!(matches!(refused, Err(Error::TooLarge { .. })), "{call}: {refused:?}");
    }
}
