//! The schema versions of a document model, and the commands that begin, undo, pause and close its migrations.
//!
//! The next migration is drawn in advance, so that documents can block it.

use cluster::client::Client;
use cluster::documents::Reshape;
use cluster::metadata::{Command, MigrationStep};
use engine::world::Rng;
use serde_json::Value;

use super::session::{Session, TIMEOUT};
use super::structure::{Record, Structure};
use crate::fault::dice::one_of;

/// A backfill takes a minute.
const BACKFILL_MICROS: u64 = 150_000_000;
const POLL_MICROS: u64 = 2_000_000;

pub(super) struct Versions {
    old: (u32, Structure),
    new: (u32, Structure),
    changes: Vec<Reshape>,
    is_open: bool,
    serves_new: bool,
}

impl Versions {
    pub(super) fn draw(rng: &mut Rng) -> Self {
        Self::before((0, Structure::draw(rng)), 1, rng)
    }

    fn before(old: (u32, Structure), number: u32, rng: &mut Rng) -> Self {
        let (new, changes) = old.1.migrated(rng);
        Self { old, new: (number, new), changes, is_open: false, serves_new: false }
    }

    fn target(&self) -> &(u32, Structure) {
        if self.serves_new { &self.new } else { &self.old }
    }

    pub(super) fn served(&self) -> &Structure {
        &self.target().1
    }

    /// A version that the keyspace accepts.
    pub(super) fn writable(&self, rng: &mut Rng) -> (u32, Structure) {
        if self.is_open && rng.chance(1, 2) { self.new.clone() } else { self.old.clone() }
    }

    /// See [`Structure::blocked`]. Only documents of the old version are made so.
    pub(super) fn blocked(&self, written: &Structure, record: &Record) -> Option<Value> {
        (*written == self.old.1).then(|| written.blocked(&self.new.1, record))?
    }

    /// Begins the migration, or reverses, pauses or resumes it.
    pub(super) async fn step(&mut self, session: &mut Session, rng: &mut Rng) {
        let step = match self.is_open {
            true => {
                one_of(rng, &[MigrationStep::Undo, MigrationStep::Undo, MigrationStep::Pause, MigrationStep::Resume])
            }
            false => MigrationStep::Begin { changes: self.changes.clone() },
        };
        if matches!(step, MigrationStep::Pause | MigrationStep::Resume) {
            return session.submit(command(session, step)).await;
        }
        let (keyspace, wanted, before) =
            (session.keyspace.clone(), (self.new.0, self.serves_new), last_change(session));
        let is_applied = Box::new(move |catalog: &cluster::metadata::Keyspaces| {
            catalog.migration(&keyspace).is_some_and(|open| open.id > before && (open.number, open.is_undone) == wanted)
        });
        if session.change(command(session, step), is_applied).await {
            (self.is_open, self.serves_new) = (true, !self.serves_new);
        }
    }

    /// Waits for the backfill, closes the migration, and draws the next. Returns whether it did.
    pub(super) async fn close(&mut self, session: &mut Session, rng: &mut Rng) -> bool {
        session.prolong(BACKFILL_MICROS);
        while self.is_open && session.pause(POLL_MICROS).await {
            match backfill(session).await {
                Some((_, true)) => session.submit(command(session, MigrationStep::Resume)).await,
                Some((true, _)) => {
                    let keyspace = session.keyspace.clone();
                    let is_applied = Box::new(move |catalog: &cluster::metadata::Keyspaces| {
                        catalog.get(&keyspace).is_some() && catalog.migration(&keyspace).is_none()
                    });
                    if session.change(command(session, MigrationStep::Close), is_applied).await {
                        *self = Self::before(self.target().clone(), self.new.0 + 1, rng);
                        return true;
                    }
                }
                _ => {}
            }
        }
        false
    }
}

fn command(session: &Session, step: MigrationStep) -> Command {
    Command::Migrate { keyspace: session.keyspace.clone(), step }
}

/// The log index of the last change to the migration that any node has applied.
fn last_change(session: &Session) -> u64 {
    let serving = session.cluster.nodes().filter_map(|node| session.cluster.member(node).serving());
    serving.filter_map(|node| Some(node.keyspaces().migration(&session.keyspace)?.id)).max().unwrap_or(0)
}

/// Whether the leader's backfill is done, and whether it is paused.
async fn backfill(session: &Session) -> Option<(bool, bool)> {
    let mut client = Client::within(&*session.cluster.member(session.cluster.metadata_leader()?).serving()?);
    let state = session.cluster.unless_it_dies(client.migration(&session.keyspace, TIMEOUT), TIMEOUT).await?.ok()??;
    Some((state.is_done, state.is_paused))
}
