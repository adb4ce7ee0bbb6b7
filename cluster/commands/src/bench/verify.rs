//! `stormglass bench --verify`: checks that every acknowledged key has its value and that no unsent key exists.
//! An unacknowledged key may or may not exist, because its outcome is unknown.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;

use serde_json::json;
use stormglass_node::client::requester::Requester;
use stormglass_server::render::readable;

use super::arguments::Bench;
use super::ledger::{self, Sent};
use super::store::{Store, patiently};
use crate::connection::dial;
use crate::data::keys::warn;
use crate::error::Failed;
use crate::output::print;

/// The most violations printed.
const NAMED_MAX: usize = 10;

pub(super) async fn verify(file: &Path, bench: &Bench, json: bool) -> Result<ExitCode, Failed> {
    let sent = ledger::read(file)?;
    let address = &super::nodes(bench)[0];
    let store = Store::look_up(bench, address).await?;
    let (world, node) = dial(address).await?;
    let mut client = Requester::new(world, node).in_keyspace(&store.keyspace);
    let mut violations = Vec::new();
    let acknowledged = sent.values().filter(|sent| sent.acknowledged).count();
    let mut found_unacknowledged = 0_usize;
    for (key, Sent { value, acknowledged }) in &sent {
        match (patiently(async || store.get(&mut client, key).await).await?, acknowledged) {
            (Some(found), _) if found != *value => violations.push(format!("{key} has {found} instead of {value}")),
            (Some(_), false) => found_unacknowledged += 1,
            (None, true) => violations.push(format!("{key} was acknowledged and is lost")),
            _ => {}
        }
    }
    let scanned = scan_for_strangers(&mut client, &store, &sent, &mut violations).await?;
    if scanned == 0 {
        let why = match acknowledged {
            0 => "the file has no acknowledged write to verify",
            _ => "no key was found at all; is --keyspace that of the load, and has nothing expired?",
        };
        warn(why, json);
    }
    if json {
        let facts = json!({
            "sent": sent.len(), "acknowledged": acknowledged, "found_unacknowledged": found_unacknowledged,
            "keys_scanned": scanned, "violations": violations,
        });
        print(&facts.to_string());
    } else {
        print(&format!("{} keys sent, {acknowledged} acknowledged, {scanned} found by scanning", sent.len()));
        print(&format!("{found_unacknowledged} writes with an unknown outcome were applied, which is allowed"));
        for violation in violations.iter().take(NAMED_MAX) {
            print(&format!("violation: {violation}"));
        }
        print(&format!("{} violations", violations.len()));
    }
    Ok(if violations.is_empty() { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

/// Scans all keys in the benchmark's key ranges for ones that were never sent. Returns the number scanned.
async fn scan_for_strangers(
    client: &mut Requester,
    store: &Store,
    sent: &std::collections::BTreeMap<String, Sent>,
    violations: &mut Vec<String>,
) -> Result<usize, Failed> {
    let mut scanned = 0;
    for run in runs(sent) {
        // All keys of a run start with `RUN-`, and `.` is the byte after `-`.
        for key in store.keys(client, format!("{run}-").into(), format!("{run}.").into()).await? {
            scanned += 1;
            if !sent.contains_key(&readable(&key)) {
                violations.push(format!("{} exists but was never sent", readable(&key)));
            }
        }
    }
    Ok(scanned)
}

/// The runs that wrote these keys: everything before a key's last dash.
fn runs(sent: &std::collections::BTreeMap<String, Sent>) -> BTreeSet<String> {
    sent.keys().filter_map(|key| key.rsplit_once('-')).map(|(run, _)| run.to_string()).collect()
}
