//! A keyspace of the driver, and the changes to its definition: indexes, a schema, migrations, its replicas and truncation.
//! The next migration is drawn in advance, so that documents can block it.

use std::collections::BTreeSet;

use cluster::documents::{IndexDefinition, Reshape};
use cluster::metadata::Command;
use cluster::metadata::{self, Conflict, KeyspaceSchema, Kind, MigrationStep};
use engine::world::Rng;
use serde_json::json;
use stormglass_client::{Error, ErrorCode};

use super::follower::Follower;
use super::reference::{Definition, Enforced};
use super::session::{Session, not_yet};
use super::structure::{EMAIL, RANK, Structure, TAGS, WORD};
use crate::fault::dice::one_of;

/// A backfill cannot end before the longest timeout has passed.
const BACKFILL_MICROS: u64 = 60_000_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Index {
    Rank,
    Word,
    Tags,
    WordAndRank,
    Email,
}

impl Index {
    pub(super) const ALL: [Self; 5] = [Self::Rank, Self::Word, Self::Tags, Self::WordAndRank, Self::Email];

    pub(super) fn name(self) -> String {
        format!("{self:?}")
    }

    pub(super) fn fields(self) -> &'static [usize] {
        match self {
            Self::Rank => &[RANK],
            Self::Word => &[WORD],
            Self::Tags => &[TAGS],
            Self::WordAndRank => &[WORD, RANK],
            Self::Email => &[EMAIL],
        }
    }
}

#[derive(Debug, Clone)]
pub(super) struct SchemaVersion {
    pub(super) number: u32,
    pub(super) structure: Structure,
}

pub(super) struct Keyspace {
    pub(super) name: String,
    pub(super) has_documents: bool,
    pub(super) is_linearizable: bool,
    pub(super) replication: usize,
    pub(super) indexes: BTreeSet<Index>,
    pub(super) follower: Option<Follower>,
    pub(super) is_unique: bool,
    /// `None` if it never had one.
    has_schema: Option<bool>,
    pub(super) old: SchemaVersion,
    pub(super) new: SchemaVersion,
    changes: Vec<Reshape>,
    pub(super) is_migrating: bool,
    is_paused: bool,
    serves_new: bool,
}

impl Keyspace {
    pub(super) fn new(name: String, kind: &Kind, is_linearizable: bool, replication: usize, rng: &mut Rng) -> Self {
        let structure = Structure::draw(rng);
        let (migrated, changes) = structure.migrated(rng);
        Self {
            name,
            has_documents: *kind == Kind::Document,
            is_linearizable,
            replication,
            indexes: BTreeSet::new(),
            follower: None,
            is_unique: false,
            has_schema: None,
            old: SchemaVersion { number: 0, structure },
            new: SchemaVersion { number: 1, structure: migrated },
            changes,
            is_migrating: false,
            is_paused: false,
            serves_new: false,
        }
    }

    pub(super) fn create(&self) -> Command {
        let conflict = if self.is_linearizable { Conflict::Linearizable } else { Conflict::Lww };
        let keyspace = metadata::Keyspace { replication: self.replication, conflict, ..Default::default() };
        let kind = if self.has_documents { Kind::Document } else { Kind::Kv };
        Command::CreateKeyspaceOfKind { name: self.name.clone(), keyspace, kind }
    }

    pub(super) fn served(&self) -> &SchemaVersion {
        if self.serves_new { &self.new } else { &self.old }
    }

    pub(super) fn was_migrated(&self) -> bool {
        self.is_migrating || self.new.number > 1
    }

    pub(super) fn definition(&self, session: &Session, is_change_everywhere: bool) -> Definition {
        let uniqueness = match self.is_unique.then(|| self.is_unique_index_built(session)) {
            Some(true) => Enforced::Yes,
            None if is_change_everywhere => Enforced::No,
            _ => Enforced::Perhaps,
        };
        let schema = match self.has_schema {
            Some(_) if !is_change_everywhere => Enforced::Perhaps,
            Some(true) => Enforced::Yes,
            _ => Enforced::No,
        };
        Definition {
            is_linearizable: self.is_linearizable,
            has_true_clocks: session.has_true_clocks,
            served: self.served().structure.clone(),
            migration: self.new.number,
            was_migrated: self.was_migrated(),
            uniqueness,
            schema,
        }
    }

    pub(super) fn is_unique_index_built(&self, session: &Session) -> bool {
        let uniqueness = session.catalog().and_then(|catalog| catalog.uniqueness(&self.name, &Index::Email.name()));
        uniqueness.is_some_and(|uniqueness| uniqueness.is_built)
    }

    /// Creates an index, or now and then drops it.
    pub(super) async fn change_index(&mut self, session: &mut Session, index: Index) {
        let keyspace = self.name.clone();
        if !self.indexes.contains(&index) {
            let paths: Vec<String> = index.fields().iter().map(|field| self.old.structure.path(*field)).collect();
            let on =
                IndexDefinition::new(&paths, index != Index::Word, index == Index::Tags).expect("the paths are valid");
            if session.change(Command::CreateIndex { keyspace, name: index.name(), on }).await {
                self.indexes.insert(index);
            }
        } else if session.rng.chance(1, 3) {
            self.drop_index(session, index).await;
        }
    }

    async fn drop_index(&mut self, session: &mut Session, index: Index) {
        // Dropping it destroys the evidence.
        self.check_local_indexes(session).await;
        if session.change(Command::DropIndex { keyspace: self.name.clone(), name: index.name() }).await {
            self.indexes.remove(&index);
            self.is_unique &= index != Index::Email;
        }
    }

    /// Compares each replica's indexes with its rows, unless they are being built or cannot be read.
    pub(super) async fn check_local_indexes(&self, session: &mut Session) {
        let cluster = session.cluster.clone();
        for (node, serving) in cluster.serving() {
            let checked = cluster.unless_it_dies(serving.check_indexes(&self.name), session.timeout).await;
            if let Some(Ok(Some((_, faults)))) = checked {
                let result = faults.into_iter().next().map_or(Ok(()), Err);
                session.compared(format_args!("the indexes of {} on {node}", self.name), result);
            }
        }
    }

    pub(super) async fn make_unique(&mut self, session: &mut Session) {
        if !self.indexes.contains(&Index::Email) {
            self.change_index(session, Index::Email).await;
        }
        if self.indexes.contains(&Index::Email) && !self.is_unique && session.pause(1).await {
            let command = Command::MakeUnique { keyspace: self.name.clone(), name: Index::Email.name() };
            self.is_unique = session.change(command).await;
        }
    }

    /// Replaces the unique index with a new one.
    pub(super) async fn renew_unique(&mut self, session: &mut Session) {
        if self.is_unique {
            self.drop_index(session, Index::Email).await;
        }
        if session.pause(1).await {
            self.make_unique(session).await;
        }
    }

    pub(super) async fn toggle_schema(&mut self, session: &mut Session) {
        let is_wanted = self.has_schema != Some(true);
        let text = json!({ "properties": { "n": { "minimum": 0 } } }).to_string();
        let schema = is_wanted.then_some(KeyspaceSchema { id: 0, refuses: true, text });
        if session.change(Command::SetSchema { keyspace: self.name.clone(), schema }).await {
            self.has_schema = Some(is_wanted);
        }
    }

    /// Enables the feed, or now and then disables it.
    pub(super) async fn change_feed(&mut self, session: &mut Session) {
        let follower = self.follower.is_none().then(|| Follower::draw(&self.name, &mut session.rng));
        let retention_micros = follower.as_ref().map(Follower::retention_micros);
        if (follower.is_some() || session.rng.chance(1, 6))
            && session.change(Command::SetFeed { keyspace: self.name.clone(), retention_micros }).await
        {
            self.follower = follower;
        } else if let Some(follower) = &mut self.follower
            && session.pause(1).await
        {
            follower.vary(session).await;
        }
    }

    pub(super) async fn change_replication(&mut self, session: &mut Session) {
        let replication = 1 + session.rng.below(session.cluster.nodes().count().min(5) as u64) as usize;
        if change_if_nodes_allow(session, Command::SetReplication { keyspace: self.name.clone(), replication }).await {
            self.replication = replication;
        }
    }

    pub(super) fn check_replication(&self, session: &Session) -> Result<(), Error> {
        match session.catalog().and_then(|catalog| Some(catalog.get(&self.name)?.replication)) {
            Some(replication) if replication == self.replication => Ok(()),
            other => Err(not_yet(format!("{} has {other:?} replicas instead of {}", self.name, self.replication))),
        }
    }

    /// Truncates it or, if it has no definition to lose, drops it and creates another of its name. Returns whether it was emptied.
    pub(super) async fn empty(&mut self, session: &mut Session) -> bool {
        let name = self.name.clone();
        if self.has_documents || self.follower.is_some() || session.rng.chance(1, 2) {
            let is_truncated = change_if_nodes_allow(session, Command::Truncate { keyspace: name }).await;
            self.follower.iter_mut().filter(|_| is_truncated).for_each(Follower::restart);
            return is_truncated;
        }
        let Some(id) = session.catalog().and_then(|catalog| Some(catalog.get(&name)?.id)) else { return false };
        if !session.change(Command::DropKeyspace { name: name.clone() }).await {
            return false;
        }
        // A node that has missed the drop may still write to it.
        super::refusals::expect(session, self.create(), ErrorCode::InvalidState).await;
        for command in [Command::ReleaseName { keyspace: name, id }, self.create()] {
            loop {
                if !session.pause(super::PAUSE_MICROS).await {
                    session.give_up();
                    return true;
                }
                if change_if_nodes_allow(session, command.clone()).await {
                    break;
                }
            }
        }
        true
    }

    /// Begins the migration, or reverses, pauses or resumes it. Often the next step comes before the backfill can act.
    pub(super) async fn migrate(&mut self, session: &mut Session) {
        loop {
            let step = if self.is_migrating {
                let toggle = if self.is_paused { MigrationStep::Resume } else { MigrationStep::Pause };
                one_of(&mut session.rng, &[MigrationStep::Undo, toggle])
            } else {
                MigrationStep::Begin { changes: self.changes.clone() }
            };
            if !(self.take_step(session, step).await && session.rng.chance(1, 2) && session.pause(1).await) {
                return;
            }
            if let Some(follower) = self.follower.as_mut().filter(|_| session.rng.chance(1, 2)) {
                let copied = follower.copy_rows(session).await;
                session.accept("reading the rows for a feed", copied);
            }
        }
    }

    async fn take_step(&mut self, session: &mut Session, step: MigrationStep) -> bool {
        if !session.change(Command::Migrate { keyspace: self.name.clone(), step: step.clone() }).await {
            return false;
        }
        self.is_migrating = step != MigrationStep::Close;
        self.is_paused = step == MigrationStep::Pause;
        match step {
            MigrationStep::Begin { .. } | MigrationStep::Undo => self.serves_new = !self.serves_new,
            MigrationStep::Close => {
                self.old = self.served().clone();
                (self.new.structure, self.changes) = self.old.structure.migrated(&mut session.rng);
                self.new.number += 1;
                self.serves_new = false;
            }
            _ => {}
        }
        true
    }

    /// The backfill must complete a pass. With `closes` it must end, and the migration is closed.
    pub(super) async fn finish_migration(&mut self, session: &mut Session, closes: bool) {
        let mut attempt = async |session: &mut Session, closes: bool| {
            if self.is_paused {
                self.take_step(session, MigrationStep::Resume).await;
            }
            let leader = session.cluster.metadata_leader().ok_or_else(|| not_yet("there is no metadata leader"))?;
            let state = session.client_of(leader, "").requester().migration(&self.name, session.timeout).await?;
            match &state {
                Some(state) if state.passes > 0 && !closes => Ok(()),
                Some(state) if state.is_done && self.take_step(session, MigrationStep::Close).await => Ok(()),
                _ => Err(not_yet(format!("{state:?}"))),
            }
        };
        session.insist("a pass of the backfill", async |session| attempt(session, false).await).await;
        if closes {
            session.simulator.sleep_micros(BACKFILL_MICROS).await;
            session.insist("closing the migration", async |session| attempt(session, true).await).await;
        }
    }
}

/// A change that is refused while nodes are drained, or data moves.
async fn change_if_nodes_allow(session: &mut Session, command: Command) -> bool {
    match session.try_change(command.clone()).await {
        Err(error) if error.code == ErrorCode::InvalidState => false,
        Err(_) if session.cluster.judge.may_lack_nodes(&command) => false,
        result => session.accept(format_args!("{command:?}"), result).is_some(),
    }
}
