//! A simulated object store that loses, delays and damages requests, and audits its backups after every change.
//! The audit reads names and indexes by itself, without the code under test.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use stormglass_runtime::Simulator;
use stormglass_server::archive::{Error, Object, Store};
use stormglass_world::Rng;
use stormglass_world::any::BoxFuture;

use super::{KEEP, SECOND_MICROS};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fault {
    LostRequest,
    LostReply,
    /// The request fails, and takes effect up to a minute later.
    Late,
    Damage,
}

pub(super) const FAULTS: [Fault; 4] = [Fault::LostRequest, Fault::LostReply, Fault::Late, Fault::Damage];

pub(super) struct Bucket {
    simulator: Simulator,
    rng: Mutex<Rng>,
    state: Mutex<State>,
}

#[derive(Default)]
pub(super) struct State {
    pub(super) faults_per_thousand: u64,
    pub(super) down_until_micros: u64,
    pub(super) extra_latency_micros: u64,
    pub(super) faults: BTreeSet<Fault>,
    pub(super) chunks_deleted: u64,
    /// Writes of a chunk whose content its node had in the store already.
    pub(super) chunks_repeated: u64,
    objects: BTreeMap<String, Bytes>,
    damaged: BTreeSet<String>,
    /// The objects that were written after their request had failed.
    pub(super) written_late: BTreeSet<String>,
    /// The parts that have had such a marker.
    degraded: BTreeSet<String>,
    /// The objects of a lost cluster, which nothing may change.
    sealed: BTreeSet<String>,
    /// When each takes effect, the name, and the content unless it is a delete.
    late: Vec<(u64, String, Option<Bytes>)>,
    /// The chunks that each index names, by its name without the extension.
    needs: BTreeMap<String, Vec<String>>,
    /// Every backup that has been complete, with its parts.
    pub(super) completed: BTreeMap<String, Vec<String>>,
}

impl State {
    fn apply(&mut self, name: &str, content: Option<Bytes>, is_damaged: bool) {
        assert!(!self.sealed.contains(name), "{name} of the lost cluster was changed");
        self.damaged.remove(name);
        match content {
            Some(content) if is_damaged && !content.is_empty() => {
                self.damaged.insert(name.to_string());
                self.objects.insert(name.to_string(), damage(&content));
            }
            Some(content) => {
                if let Some(part) = name.strip_suffix(".json") {
                    self.needs.insert(part.to_string(), chunks_of(part, &content));
                }
                if let Some((folder, _)) = name.rsplit_once('/').filter(|_| name.starts_with("chunks/")) {
                    let mut own = self.objects.iter().filter(|(other, _)| other.starts_with(folder));
                    self.chunks_repeated += u64::from(own.any(|(_, stored)| *stored == content));
                }
                self.objects.insert(name.to_string(), content);
                self.degraded.extend(name.strip_suffix(".degraded").map(String::from));
                match marked_part(name) {
                    Some(part) => self.note_done(part),
                    None => return,
                }
            }
            None => {
                self.chunks_deleted += u64::from(self.objects.remove(name).is_some() && name.starts_with("chunks/"))
            }
        }
        for needed in self.needed() {
            let is_intact = self.objects.contains_key(&needed) && !self.damaged.contains(&needed);
            assert!(is_intact, "a kept backup lacks {needed} after a change of {name}");
        }
    }

    /// The cluster is lost, and later backups are those of another.
    pub(super) fn seal(&mut self) {
        for (_, name, content) in std::mem::take(&mut self.late) {
            self.apply(&name, content, false);
        }
        self.faults_per_thousand = 0;
        self.down_until_micros = 0;
        self.sealed = self.objects.keys().cloned().collect();
        self.completed.clear();
    }

    fn note_done(&mut self, part: &str) {
        let fields: Vec<&str> = part.split('-').collect();
        let backup = fields[..2].join("-");
        let parts = self.objects.keys().filter(|name| name.starts_with(&backup)).filter_map(|name| marked_part(name));
        let by_node: BTreeMap<_, _> = parts.map(|part| (part.split('-').nth(2), part.to_string())).collect();
        if by_node.len().to_string() == fields[3] {
            self.completed.insert(backup, by_node.into_values().collect());
        }
    }

    /// The objects of the backups that must be kept.
    fn needed(&self) -> impl Iterator<Item = String> {
        let sound = self.completed.values().rfind(|parts| !parts.iter().any(|part| self.degraded.contains(part)));
        self.completed.values().rev().take(KEEP).chain(sound).flatten().flat_map(|part| {
            let marker = if self.degraded.contains(part) { "degraded" } else { "done" };
            self.needs[part].iter().cloned().chain([format!("{part}.json"), format!("{part}.{marker}")])
        })
    }

    /// The chunks that no index names.
    pub(super) fn orphans(&self) -> Vec<&String> {
        let parts = self.objects.keys().filter_map(|name| name.strip_suffix(".json"));
        let named: BTreeSet<&String> = parts.flat_map(|part| &self.needs[part]).collect();
        self.objects.keys().filter(|name| name.starts_with("chunks/") && !named.contains(name)).collect()
    }
}

fn marked_part(name: &str) -> Option<&str> {
    name.strip_suffix(".done").or(name.strip_suffix(".degraded"))
}

fn chunks_of(part: &str, index: &[u8]) -> Vec<String> {
    let fields: Vec<&str> = part.split(['/', '-']).collect();
    let index: serde_json::Value = serde_json::from_slice(index).unwrap();
    let chunks = index["files"].as_array().unwrap().iter().flat_map(|file| file["chunks"].as_array().unwrap());
    let name = |chunk: &serde_json::Value| {
        let origin = chunk["origin"].as_u64().unwrap();
        format!("chunks/{}/{}/{origin:010}-{}", fields[1], fields[4], chunk["checksum"].as_str().unwrap())
    };
    chunks.map(name).collect()
}

/// Not a flipped bit, which a damaged read of a damaged object would flip back.
fn damage(content: &[u8]) -> Bytes {
    content.iter().enumerate().map(|(offset, byte)| byte.wrapping_add(u8::from(offset == content.len() / 2))).collect()
}

impl Bucket {
    pub(super) fn new(simulator: &Simulator) -> Self {
        Self { simulator: simulator.clone(), rng: Mutex::new(simulator.rng("bucket")), state: Mutex::default() }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    fn below(&self, bound: u64) -> u64 {
        self.rng.lock().below(bound)
    }

    async fn request<T>(&self, effect: impl FnOnce(&mut State, Option<Fault>) -> T) -> Result<T, Error> {
        let extra_micros = self.state().extra_latency_micros;
        self.simulator.sleep_micros(self.below(20_000 + extra_micros)).await;
        let result = self.arrive(effect);
        self.simulator.sleep_micros(self.below(20_000)).await;
        result
    }

    fn arrive<T>(&self, effect: impl FnOnce(&mut State, Option<Fault>) -> T) -> Result<T, Error> {
        let now = self.simulator.now_micros();
        let mut state = self.state();
        let due: Vec<_> = state.late.extract_if(.., |(at, ..)| *at <= now).collect();
        for (_, name, content) in due {
            state.written_late.extend(content.is_some().then(|| name.clone()));
            state.apply(&name, content, false);
        }
        if now < state.down_until_micros {
            return Err(Error::Store("it is down".to_string()));
        }
        let fault = (self.below(1000) < state.faults_per_thousand).then(|| FAULTS[self.below(4) as usize]);
        state.faults.extend(fault);
        let value = effect(&mut state, fault);
        match fault {
            None | Some(Fault::Damage) => Ok(value),
            Some(fault) => Err(Error::Store(format!("{fault:?}"))),
        }
    }

    fn change<'a>(&'a self, name: &'a str, content: Option<Bytes>) -> BoxFuture<'a, Result<(), Error>> {
        Box::pin(self.request(move |state, fault| match fault {
            Some(Fault::LostRequest) => {}
            Some(Fault::Late) => {
                let at = self.simulator.now_micros() + self.below(60 * SECOND_MICROS);
                state.late.push((at, name.to_string(), content));
            }
            _ => state.apply(name, content, fault == Some(Fault::Damage)),
        }))
    }
}

impl Store for Bucket {
    fn put<'a>(&'a self, name: &'a str, content: Bytes) -> BoxFuture<'a, Result<(), Error>> {
        self.change(name, Some(content))
    }

    fn get<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Option<Bytes>, Error>> {
        Box::pin(self.request(move |state, fault| {
            state.objects.get(name).map(|content| if fault.is_some() { damage(content) } else { content.clone() })
        }))
    }

    fn list<'a>(&'a self, prefix: &'a str) -> BoxFuture<'a, Result<Vec<Object>, Error>> {
        Box::pin(self.request(move |state, _| {
            let below = state.objects.iter().rev().filter(|(name, _)| name.starts_with(prefix));
            below.map(|(name, content)| Object { name: name.clone(), bytes: content.len() as u64 }).collect()
        }))
    }

    fn delete<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<(), Error>> {
        self.change(name, None)
    }
}
