//! Every Rust name that the manual of 0.1.5 shows, but for the earlier client. Removing one breaks programs that follow that manual.
//!
//! The examples of `rust-client.md` are doctests of `cluster`. `sim/examples` uses the names of `stormglass_tokio`.

#[expect(unused_imports, reason = "the imports are the test")]
mod names {
    use cluster::config::TlsFiles;
    use sim::world::SoloWorld;
    use stormglass_client::{BatchPut, Client, Error, Event, Level, Start};
    use stormglass_harness::campaign::{Campaign, Driver};
    use stormglass_harness::{
        Bytes, Call, CountingAllocator, Custom, CustomWorkload, Error as _, Host, Limits, Model, NodeId, Operation,
        Reply, Request, Setting, Simulation, System, Verdict, Workload, always, setting, sometimes,
    };
    use stormglass_server::security::{BearerToken, ClientSecurity};
    use stormglass_server::tls::{Role, Tls};
    use stormglass_world::{Limit, invariant, observer, probe};
}

use engine::{Db, Error, Options};

#[expect(dead_code, reason = "it only has to compile")]
async fn engine_names(db: Db, error: Error) -> bool {
    let _ = (db.reclaimer(), db.probe_disk().await, db.stalled_for());
    let options = Options::default();
    let _ = (options.durability, options.memory_bytes, options.memtable_bytes, options.segment_bytes);
    let _ = (options.group_bytes_max, options.block_bytes, options.compression, options.filter_millibits_per_key);
    let _ = (options.filter_by_level, options.cache_policy, options.strategy, options.compaction_jobs);
    let _ =
        (options.snapshot_age_max, options.change_retention_bytes, options.open_files_most, options.create_if_missing);
    matches!(
        error,
        Error::PreconditionFailed { .. }
            | Error::Conflict { .. }
            | Error::OutOfSpace { .. }
            | Error::Overloaded { .. }
            | Error::CommitFailed { .. }
            | Error::Poisoned { .. }
            | Error::ChangesGone { .. }
            | Error::SnapshotTooOld { .. }
            | Error::Corrupt { .. }
    )
}

#[expect(dead_code, reason = "it only has to compile")]
async fn the_example_of_tls(
    address: &str,
    token: &str,
) -> Result<stormglass_client::Client, Box<dyn std::error::Error>> {
    use cluster::config::TlsFiles;
    use stormglass_client::Client;
    use stormglass_server::security::{BearerToken, ClientSecurity};
    use stormglass_server::tls::{Role, Tls};

    let tls = Tls::load(&TlsFiles::in_directory("certs".as_ref()), Role::Client)?;
    let security = ClientSecurity::new(tls, Some(BearerToken::parse(token)?));
    Ok(Client::builder().security(security).connect(address).await?)
}

#[test]
fn the_example_of_the_engine_reads_what_it_wrote() {
    let folder = tempfile::tempdir().unwrap();
    let db = engine::open(folder.path().join("data")).unwrap();
    db.put("storm", "glass").unwrap();
    assert_eq!(db.get(b"storm").unwrap().unwrap().value, "glass");
}
