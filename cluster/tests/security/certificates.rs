//! Certificates from OpenSSL, their validation at startup, and their replacement on a running node.
//! No step restarts the node.

use std::process::Command;

use super::secured::{Secured, run_in};
use crate::support::{lacks, wait_until};

const ROOT: [&str; 4] = ["--cert", "certs/root/tls.crt", "--key", "certs/root/tls.key"];

/// RSA keys, an intermediate CA, and a chain in one file.
const OPENSSL: &str = r#"
set -e; mkdir -p certs/n1 certs/root
new() { openssl req -x509 -newkey rsa:2048 -nodes -days 30 "$@"; }
new -subj /CN=top -keyout top.key -out certs/ca.crt
new -subj /CN=middle -keyout middle.key -out middle.crt -CA certs/ca.crt -CAkey top.key
leaf() { d=certs/$1; shift; new -keyout $d/tls.key -out $d/tls.crt -CA middle.crt -CAkey middle.key -addext basicConstraints=CA:FALSE "$@"
         cat middle.crt >> $d/tls.crt; cp certs/ca.crt $d; }
leaf n1 -subj /O=Example/CN=db -addext subjectAltName=DNS:n1,IP:127.0.0.1
leaf root -subj /O=Example/CN=root
"#;

#[test]
fn ordinary_pem_files_work() {
    if lacks("curl") || lacks("openssl") {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let made = Command::new("sh").current_dir(&folder).args(["-c", OPENSSL]).output().unwrap();
    assert!(made.status.success(), "{made:?}");
    let secured = Secured::with_certificates(folder);
    secured.must("put k v");
    assert_eq!(secured.curl("/v1/keys/k", &ROOT), (200, "v".to_string()));
}

#[test]
fn check_names_the_file_that_is_wrong() {
    let folder = tempfile::tempdir().unwrap();
    run_in(&folder, "cert init n1 n2");
    run_in(&folder, "cert init n1 --dir foreign");
    for (security, expected) in [
        ("certs: certs/n1", ""),
        ("certs: certs/n2", "certs/n2/tls.crt: the certificate is not that of n1"),
        ("certs: certs/root", "certs/root/tls.crt: the certificate is not that of n1"),
        ("certs: certs/n1, key: certs/n2/tls.key", "certs/n2/tls.key: the key does not belong"),
        ("certs: certs/n1, ca: foreign/ca.crt", "certs/n1/tls.crt: the certificate is not signed by a trusted CA"),
        ("certs: certs/n1, ca: certs/ca.key", "certs/ca.key: no certificate found"),
        ("certs: nowhere", "nowhere/ca.crt: No such file"),
    ] {
        let text = format!("node: n1\ndata: d\nlisten: 127.0.0.1:1\nsecurity: {{ {security} }}\n");
        std::fs::write(folder.path().join("n1.yaml"), text).unwrap();
        let checked = run_in(&folder, "serve --check --config n1.yaml");
        assert!(
            checked.code == if expected.is_empty() { 0 } else { 2 } && checked.err.contains(expected),
            "{checked:?}"
        );
    }
    assert!(!folder.path().join("d").exists());
    assert_eq!(run_in(&folder, "cert init").code, 2, "a CA is never replaced");
}

#[test]
fn the_ca_is_rotated_and_invalid_files_are_survived() {
    if lacks("curl") {
        return;
    }
    let secured = Secured::new();
    run_in(&secured.folder, "cert init n1 --dir new --valid-for 1h");
    let read = |name: &str| std::fs::read(secured.path(name)).unwrap();
    let write = |name: &str, bytes: Vec<u8>| std::fs::write(secured.path(name), bytes).unwrap();
    let has_metric = |line: &str| secured.curl("/metrics", &ROOT).1.contains(line);
    for holder in ["certs/n1", "certs/root", "new/root"] {
        write(&format!("{holder}/ca.crt"), [read("certs/ca.crt"), read("new/ca.crt")].concat());
    }
    wait_until("the new CA is trusted", || secured.run("status --certs new/root").code == 0);

    let expiry =
        || secured.curl("/metrics", &ROOT).1.lines().find(|line| line.contains("kind=\"node\"")).unwrap().to_string();
    let before = expiry();
    write("certs/n1/tls.crt", read("new/n1/tls.crt"));
    wait_until("the mismatch with the key is noticed", || has_metric("stormglass_certificate_files_invalid 1"));
    assert_eq!(expiry(), before);
    write("certs/n1/tls.key", read("new/n1/tls.key"));
    wait_until("the new certificate is used", || expiry() != before);

    write("certs/n1/ca.crt", read("new/ca.crt"));
    wait_until("the old CA is refused", || secured.run("status --certs certs/root").code == 2);
    assert_eq!(secured.run("status --certs new/root").code, 0);
}
