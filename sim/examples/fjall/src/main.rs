//! A workload and a check of fjall for `storm syscalls`, on real files: `fjall-commits setup | workload | check`.
//!
//! The commits and the exit statuses are those of `sim/syscalls/examples/stores.py`.

use std::collections::BTreeMap;
use std::error::Error;
use std::process::ExitCode;

use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};

const COMMITS: u64 = 48;
const COMMITS_A_SESSION: usize = 24;

fn open() -> fjall::Result<(Database, Keyspace)> {
    let database = Database::builder("db").worker_threads(1).open()?;
    let keyspace = database.keyspace("rows", || KeyspaceCreateOptions::default().max_memtable_size(32 << 10))?;
    Ok((database, keyspace))
}

/// What a commit writes. Its value does not compress.
fn rows_of(commit: u64) -> [(String, Vec<u8>); 3] {
    let noise = std::iter::successors(Some(commit), |state| {
        Some(state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1))
    });
    let value: Vec<u8> = noise.map(|state| (state >> 56) as u8).take((commit * 613 % 5_000) as usize).collect();
    [
        (format!("a{}", commit % 7), value.clone()),
        ("last".to_string(), commit.to_string().into_bytes()),
        (format!("z{}", commit % 5), value),
    ]
}

fn workload() -> fjall::Result<()> {
    for session in Vec::from_iter(1..=COMMITS).chunks(COMMITS_A_SESSION) {
        let (database, keyspace) = open()?;
        for commit in session {
            let mut batch = database.batch().durability(Some(PersistMode::SyncAll));
            rows_of(*commit).into_iter().for_each(|(key, value)| batch.insert(&keyspace, key, value));
            batch.commit()?;
            println!("{commit}");
        }
    }
    Ok(())
}

fn check() -> Result<u8, Box<dyn Error>> {
    let acknowledged = std::io::stdin().lines().count() as u64;
    let (_database, keyspace) = open()?;
    let mut found = BTreeMap::new();
    for row in keyspace.iter() {
        let (key, value) = row.into_inner()?;
        found.insert(String::from_utf8(key.to_vec())?, value.to_vec());
    }
    let last: u64 = found.get("last").map_or(Ok(0), |text| String::from_utf8_lossy(text).parse())?;
    if found != (1..=last).flat_map(rows_of).collect() {
        println!("the rows are not those after commit {last}");
        return Ok(3);
    }
    if last < acknowledged {
        println!("commit {acknowledged} is lost");
        return Ok(1);
    }
    Ok(0)
}

fn main() -> ExitCode {
    let status = match std::env::args().nth(1).as_deref() {
        Some("setup") => open().map(|_| 0).map_err(Box::from),
        Some("workload") => workload().map(|()| 0).map_err(Box::from),
        Some("check") => check(),
        _ => {
            eprintln!("usage: fjall-commits setup | workload | check");
            Ok(64)
        }
    };
    ExitCode::from(status.inspect_err(|error| eprintln!("fjall fails: {error}")).unwrap_or(2))
}
