//! The driver: draws the next request from the grammar, sends it, and has its reply compared.
//! Requests for keys also come in short concurrent bursts. Everything else is sequential.

use cluster::metadata::Command;
use engine::world::TaskHandle as _;
use stormglass_client::{Client, Error};
use stormglass_protocol::api::Kind;

use super::cells::Cells;
use super::grammar::{Grammar, Rule};
use super::items::{Body, ItemGenerator, Recent, SLOTS, key_name};
use super::keyspace::{Index, Keyspace};
use super::listing::Listing;
use super::possible::PossibleStates;
use super::reference::{Action, Definition, Enforced, Outcome};
use super::request::Request;
use super::session::{Session, not_yet};
use super::siblings::Siblings;
use super::{PAUSE_MICROS, administration, invalid, refusals, restore};
use crate::fault::dice::one_of;

/// The requests that a burst may add to its first one.
const CONCURRENT: [Kind; 6] = [Kind::Get, Kind::Put, Kind::Delete, Kind::Change, Kind::Register, Kind::Transact];

/// The attempts of a request with an idempotency key.
const ATTEMPTS_MAX: usize = 5;

/// How long requests continue after a migration was closed.
const AFTER_CLOSE_MICROS: u64 = 1_000_000;

#[derive(Default)]
pub(super) struct Driver {
    pub(super) grammar: Grammar,
    pub(super) keyspaces: Vec<Keyspace>,
    pub(super) cells: Option<Cells>,
    pub(super) siblings: Option<Siblings>,
    /// The two keyspaces that have accounts.
    pub(super) banks: Option<[usize; 2]>,
    /// Whether the run may take the minute that a migration needs to end.
    pub(super) closes_migrations: bool,
    /// Only the last one is written.
    groups: Vec<PossibleStates>,
    recent: Recent,
}

impl Driver {
    pub(super) fn create_keyspaces(&self) -> Vec<Command> {
        self.keyspaces
            .iter()
            .map(Keyspace::create)
            .chain(self.cells.iter().map(Cells::create))
            .chain(self.siblings.iter().map(Siblings::create))
            .collect()
    }

    /// Sends requests until the session ends. Most runs first change some definitions, and the others do so over existing rows.
    pub(super) async fn run(&mut self, session: &mut Session) {
        let mut changes = 0..one_of(&mut session.rng, &[0, 3, 6]) * self.keyspaces.len();
        let mut pause_micros = 1;
        while session.pause(pause_micros).await {
            let kind = if changes.next().is_some() { Kind::Metadata } else { self.grammar.kind(&mut session.rng) };
            Box::pin(self.step(session, kind)).await;
            pause_micros = if session.rng.chance(1, 6) { PAUSE_MICROS } else { 1 };
        }
    }

    /// Sends a request of this type, unless the keyspace that it draws has none.
    pub(super) async fn step(&mut self, session: &mut Session, kind: Kind) {
        if let Some(cells) = self.cells.as_mut().filter(|_| kind == Kind::Cells || self.keyspaces.is_empty()) {
            return cells.step(session).await;
        }
        if let Some(siblings) =
            self.siblings.as_mut().filter(|_| matches!(kind, Kind::Get | Kind::Put) && session.rng.chance(1, 2))
        {
            return siblings.step(session).await;
        }
        // Older groups rest, so that their rows reach the tables and their tombstones are purged.
        if !self.groups.last().is_some_and(PossibleStates::takes_writes) || session.rng.chance(1, 200) {
            self.groups.push(PossibleStates::default());
            self.recent = Recent::default();
        }
        let number = session.rng.below(self.keyspaces.len() as u64) as usize;
        let keyspace = &mut self.keyspaces[number];
        if self.grammar.has(Rule::InvalidRequests) && session.rng.chance(1, 20) {
            if session.rng.chance(1, 3) {
                return refusals::send(session, keyspace).await;
            }
            return invalid::send(session, keyspace, key_name(self.groups.len() - 1, 0)).await;
        }
        let result = match kind {
            Kind::Get
            | Kind::Put
            | Kind::Delete
            | Kind::Change
            | Kind::Register
            | Kind::Transact
            | Kind::GetBatch
            | Kind::PutBatch
            | Kind::WriteBatch => {
                return self.access_keys(session, kind, number).await;
            }
            Kind::Scan | Kind::ReadPage => self.list(session, kind, number).await,
            Kind::ClusterBackup => self.compare_restored(session, number).await,
            Kind::Metadata => return self.change_definition(session, number).await,
            Kind::ReadFeed => {
                let was_migrated = keyspace.was_migrated();
                let Some(follower) = &mut keyspace.follower else { return };
                follower.read(session, was_migrated).await.map(drop)
            }
            Kind::BuildStatus
            | Kind::Hot
            | Kind::IndexStatus
            | Kind::Maintenance
            | Kind::MigrationReport
            | Kind::NodeBackup
            | Kind::NodeStatus
            | Kind::Repair
            | Kind::SystemTable => administration::send(session, kind, keyspace).await,
            Kind::Cells | Kind::AwaitTransaction | Kind::BackupHold | Kind::ExchangeMarks => {
                return;
            }
        };
        session.accept(format_args!("{kind:?} of {}", self.keyspaces[number].name), result);
    }

    fn definitions(&self, session: &mut Session) -> Vec<Definition> {
        let is_everywhere = session.is_change_everywhere();
        self.keyspaces.iter().map(|keyspace| keyspace.definition(session, is_everywhere)).collect()
    }

    /// Sends one request for keys, or a burst on a few of them.
    async fn access_keys(&mut self, session: &mut Session, kind: Kind, keyspace: usize) {
        let mut kinds = vec![kind];
        let mut slots = SLOTS;
        if self.grammar.has(Rule::Bursts) && session.rng.chance(1, 3) {
            slots = session.rng.within(1..4) as usize;
            let count = session.rng.within(1..6) as usize;
            let others = std::iter::repeat_with(|| self.grammar.kind(&mut session.rng));
            kinds.extend(others.filter(|kind| CONCURRENT.contains(kind)).take(count));
        }
        let mut definitions = self.definitions(session);
        let spread_micros = one_of(&mut session.rng, &[1, 1_000, 5_000, 30_000]);
        let mut tasks = Vec::new();
        for kind in kinds {
            if !tasks.is_empty() {
                session.simulator.sleep_micros(session.rng.below(spread_micros)).await;
            }
            let request = self.draw_request(session, kind, keyspace, slots);
            tasks.extend(request.map(|request| session.simulator.spawn(request.send())));
        }
        // A unique index may come and go while they run.
        let changed = &mut self.keyspaces[keyspace];
        if self.grammar.has(Rule::UniqueIndexes)
            && changed.has_documents
            && changed.is_linearizable
            && kind == Kind::Transact
            && session.rng.chance(1, 4)
        {
            definitions[keyspace].uniqueness = Enforced::Perhaps;
            changed.renew_unique(session).await;
        }
        let group = self.groups.len() - 1;
        let mut all = Vec::new();
        for task in tasks {
            let (operations, transaction) = match task.join().await.expect("requests are not cancelled") {
                Ok(replied) => replied,
                Err(reason) => return session.wrong(reason),
            };
            session.findings.replies +=
                u64::from(operations.iter().any(|operation| operation.outcome != Outcome::Unknown));
            for operation in operations.iter().filter(|operation| operation.outcome != Outcome::Unknown) {
                session.findings.compared += operation.items.len() as u64;
                let Outcome::Applied(returned) = &operation.outcome else { continue };
                for (item, returned) in operation.items.iter().zip(returned) {
                    self.recent.versions.extend(returned.version.map(|version| (item.key, version)));
                    let writes_value = !matches!(item.action, Action::Read | Action::Delete);
                    if let Some(follower) = self.keyspaces[item.key.keyspace].follower.as_mut().filter(|_| writes_value)
                    {
                        follower.expect(key_name(group, item.key.slot), returned.version, transaction);
                    }
                }
            }
            all.extend(operations);
        }
        if let Err(reason) = self.groups[group].advance(all, &definitions) {
            session.wrong(format_args!("{kind:?} in group {group} of {}: {reason}", self.keyspaces[keyspace].name));
        }
    }

    fn draw_request(&mut self, session: &mut Session, kind: Kind, keyspace: usize, slots: usize) -> Option<Request> {
        let Self { grammar, keyspaces, recent, .. } = &*self;
        let rng = &mut session.rng;
        let banks = self.banks.filter(|_| kind == Kind::Transact && rng.chance(1, 4));
        let group = self.groups.len() - 1;
        let copies = kind == Kind::Transact
            && grammar.has(Rule::UniqueIndexes)
            && keyspaces[keyspace].is_linearizable
            && rng.chance(1, 3);
        let mut generator = ItemGenerator { grammar, keyspaces, recent, group, prefers_new: rng.chance(1, 2), rng };
        let items = match banks {
            // Truncating one keyspace must leave the sum as it is.
            Some([bank, _]) if grammar.has(Rule::Truncation) => generator.transfer([bank; 2]),
            Some(banks) => generator.transfer(banks),
            None if copies => generator.copy(keyspace),
            None => generator.draw(kind, keyspace, slots),
        };
        let may_repeat = keyspaces[items.first()?.item.key.keyspace].is_linearizable && CONCURRENT[1..].contains(&kind);
        let repeats = may_repeat && grammar.has(Rule::IdempotencyKeys) && rng.chance(1, 8);
        for drawn in &items {
            if let Body::Put(value) = &drawn.body {
                self.recent.values.insert(drawn.item.key, value.clone());
            }
        }
        Some(Request {
            kind,
            items,
            idempotency_key: repeats.then(|| rng.next_u64().to_string().into()),
            returns_values: rng.chance(1, 3),
            waits: repeats || rng.chance(7, 8),
            omits_values: rng.chance(1, 6),
            is_undisturbed: session.is_undisturbed,
            timeout: session.timeout,
            clients: (0..if repeats { ATTEMPTS_MAX } else { 1 }).map(|_| self.draw_client(session)).collect(),
        })
    }

    fn draw_client(&self, session: &mut Session) -> Client {
        if session.is_change_everywhere() && self.grammar.has(Rule::RoutedClient) && session.rng.chance(1, 2) {
            session.routed_client()
        } else {
            session.client("")
        }
    }

    async fn list(&self, session: &mut Session, kind: Kind, keyspace: usize) -> Result<(), Error> {
        let rng = &mut session.rng;
        let mut listing = Listing::all(keyspace, self.groups.len(), rng);
        let indexes: Vec<Index> = self.keyspaces[keyspace].indexes.iter().copied().collect();
        if !indexes.is_empty() && rng.chance(2, 3) {
            listing = listing.through(one_of(rng, &indexes), rng);
        } else if rng.chance(1, 2) {
            listing = listing.within_random_bounds(rng);
        }
        listing.is_unversioned = kind == Kind::Scan;
        listing.is_descending = kind == Kind::ReadPage && rng.chance(1, 2);
        self.compare(session, keyspace, &listing).await
    }

    async fn compare(&self, session: &mut Session, keyspace: usize, listing: &Listing) -> Result<(), Error> {
        let definitions = self.definitions(session);
        listing.compare(session, &self.keyspaces[keyspace].name, &self.groups, &definitions).await
    }

    pub(super) async fn compare_restored(&self, session: &mut Session, keyspace: usize) -> Result<(), Error> {
        let was_unique = self.keyspaces[keyspace].is_unique_index_built(session) && {
            session.require_current_metadata();
            session.is_change_everywhere()
        };
        let began = session.simulator.now_micros();
        let copied = restore::copy(session, &self.keyspaces[keyspace].name).await;
        session.cluster.activity.note_feature(crate::run::Feature::Backup, began..session.simulator.now_micros());
        let name = copied.map_err(not_yet)?;
        let mut definitions = self.definitions(session);
        // Like a backfill, a restore gives rows new versions.
        definitions[keyspace].was_migrated = true;
        if session.choose_node() {
            let uniqueness = session.catalog().and_then(|catalog| catalog.uniqueness(&name, &Index::Email.name()));
            if was_unique && !uniqueness.is_some_and(|uniqueness| uniqueness.is_built) {
                session.wrong("a restore has ended before its unique index is in force");
            }
            Listing::all(keyspace, self.groups.len(), &mut session.rng)
                .compare(session, &name, &self.groups, &definitions)
                .await?;
            let indexes = session.client("").requester().indexes(&name, session.timeout).await?;
            if indexes.len() != self.keyspaces[keyspace].indexes.len() {
                session.wrong(format_args!("the restored keyspace has the indexes {indexes:?}"));
            }
        }
        session.change(Command::DropKeyspace { name }).await;
        Ok(())
    }

    async fn change_definition(&mut self, session: &mut Session, number: usize) {
        use Rule::{Feeds, Indexes, Migrations, ReplicationChanges, Schemas, Truncation, UniqueIndexes};
        let keyspace = &mut self.keyspaces[number];
        let Keyspace { has_documents, is_linearizable, .. } = *keyspace;
        let mut rules =
            vec![Feeds, Indexes, Indexes, Migrations, ReplicationChanges, Schemas, Truncation, UniqueIndexes];
        rules.retain(|rule| self.grammar.has(*rule));
        let index = one_of(&mut session.rng, &Index::ALL);
        match session.rng.pick(&rules) {
            Some(Feeds) if is_linearizable => keyspace.change_feed(session).await,
            Some(Indexes) if has_documents => keyspace.change_index(session, index).await,
            Some(Migrations) if has_documents && is_linearizable => keyspace.migrate(session).await,
            Some(UniqueIndexes) if has_documents && is_linearizable => keyspace.make_unique(session).await,
            Some(Schemas) if has_documents => keyspace.toggle_schema(session).await,
            Some(ReplicationChanges) if session.rng.chance(1, 2) => keyspace.change_replication(session).await,
            Some(Truncation) if session.rng.chance(1, 2) && keyspace.empty(session).await => {
                let definitions = self.definitions(session);
                for group in &mut self.groups {
                    group.truncate(number);
                    group.advance(Vec::new(), &definitions).expect("no reply can contradict");
                }
            }
            _ => {}
        }
    }

    /// After the faults, every backfill, build and feed must catch up, and all data is compared.
    pub(super) async fn finish(&mut self, session: &mut Session) {
        for keyspace in self.keyspaces.iter_mut().filter(|keyspace| keyspace.is_migrating) {
            let closes = self.closes_migrations && !session.findings.has_closed_migration;
            keyspace.finish_migration(session, closes).await;
            session.findings.has_closed_migration |= !keyspace.is_migrating;
        }
        if session.findings.has_closed_migration {
            session.prolong(AFTER_CLOSE_MICROS);
            self.run(session).await;
            // That may have begun another migration, and paused it.
            for keyspace in self.keyspaces.iter_mut().filter(|keyspace| keyspace.is_migrating) {
                keyspace.finish_migration(session, false).await;
            }
        }
        for (number, keyspace) in self.keyspaces.iter().enumerate().filter(|_| !self.groups.is_empty()) {
            for index in [None].into_iter().chain(keyspace.indexes.iter().map(Some)) {
                let mut listing = Listing::all(number, self.groups.len(), &mut session.rng);
                if let Some(index) = index {
                    listing = listing.through(*index, &mut session.rng);
                }
                session.insist("a listing", async |session| self.compare(session, number, &listing).await).await;
            }
            keyspace.check_local_indexes(session).await;
        }
        for keyspace in &mut self.keyspaces {
            session
                .insist("a change of the replication factor", async |session| keyspace.check_replication(session))
                .await;
            if keyspace.is_unique && session.has_true_clocks {
                session
                    .insist("the build of a unique index", async |session| unblock_build(session, keyspace).await)
                    .await;
            }
            let was_migrated = keyspace.was_migrated();
            if let Some(follower) = &mut keyspace.follower {
                session
                    .insist("following a feed", async |session| follower.catch_up(session, was_migrated).await)
                    .await;
            }
        }
        if let Some(cells) = &mut self.cells {
            session.insist("a read of all cells", async |session| cells.read(session, true).await).await;
        }
    }
}

/// Deletes the duplicates that a build reports, and fails until it has ended.
async fn unblock_build(session: &mut Session, keyspace: &Keyspace) -> Result<(), Error> {
    if keyspace.is_unique_index_built(session) {
        return Ok(());
    }
    let client = session.client(&keyspace.name);
    let progress =
        client.requester().build_progress(&keyspace.name, Some(&Index::Email.name()), session.timeout).await?;
    for (_, duplicate) in &progress.examples {
        client.delete(duplicate).timeout(session.timeout).await?;
    }
    Err(not_yet(format!("{progress:?}")))
}
