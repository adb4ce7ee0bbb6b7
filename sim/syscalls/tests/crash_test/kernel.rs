//! Compares the replay with the real kernel: a recording is refused unless its model equals the directory that was left.

use stormglass_syscalls::{Report, Verdict};

use crate::support::{Case, has_tools};

#[track_caller]
fn recorded(setup: &str, workload: &str) -> Report {
    let report = Case::new(setup, workload, "true").with(|options| options.states = Some(3)).run();
    report.unwrap_or_else(|error| panic!("{workload}: {error}"))
}

#[test]
fn random_calls_are_replayed_exactly() {
    if has_tools(&["python3"]) {
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/crash_test/random_calls.py");
        let each = format!(
            "for seed in 1 2 3; do mkdir $seed; (cd $seed && \"$python\" -S '{script}' $seed 500) || exit; done"
        );
        let report = recorded("", &format!("python=$(python3 -c 'import sys; print(sys.executable)'); {each}"));
        assert!(report.operations > 500, "{}", report.text());
    }
}

#[test]
fn common_tools_are_replayed_exactly() {
    if has_tools(&[]) {
        let setup =
            "mkdir -p d/e; seq 999 >d/e/f; ln d/e/f hard; ln -s d/e soft; ln -s \"$PWD/d\" absolute; chmod 555 d/e";
        let workload = "set -e; cp -a d copy; cp /bin/sh shell; sed -i s/1/one/ hard; cat hard soft/f >>absolute/log; \
            dd if=hard of=sparse bs=100 seek=50 count=3 conv=notrunc; fallocate -p -o 5100 -l 50 sparse; mkfifo pipe; \
            tar cf t.tar d; mkdir x; tar xf t.tar -C x; mv x/d moved; chmod -R u+w copy; rm -r copy pipe; \
            (cd soft && echo up >../../up); echo odd >\"$(printf 'a\\n\\377\"')\"; cat hard; echo done >/dev/stdout";
        assert!(recorded(setup, workload).operations > 20);
    }
}

#[test]
fn a_file_linked_from_o_tmpfile_after_its_sync_is_never_partial() {
    if has_tools(&["python3"]) {
        let workload = r#"python3 -c '
import os
d = os.open(".", os.O_RDONLY); f = os.open(".", os.O_TMPFILE | os.O_WRONLY, 0o644)
os.write(f, b"whole"); os.fsync(f); os.link(f"/proc/self/fd/{f}", "x", dst_dir_fd=d); os.fsync(d); print("saved")'"#;
        let report = Case::new("", workload, "if grep -q saved || test -e x; then grep -qx whole x; fi").run().unwrap();
        assert_eq!((report.verdict, report.notes.len()), (Verdict::Holds, 0), "{}", report.text());
    }
}

#[test]
fn io_uring_is_disabled_and_named() {
    if has_tools(&["python3"]) {
        // `io_uring_setup` is call 425 on every common architecture.
        let probe = "python3 -c 'import ctypes; assert ctypes.CDLL(None).syscall(425, 1, ctypes.create_string_buffer(120)) < 0'";
        let report = recorded("", &format!("{probe} && echo x >x"));
        assert!(report.text().contains("io_uring_setup was made to fail"), "{}", report.text());
    }
}
