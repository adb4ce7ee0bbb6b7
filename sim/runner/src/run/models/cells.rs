//! Drives a wide keyspace: cells in any timestamp order, deletes of every scope, changes of retention, and reads with every option.
//!
//! With wrong clocks the families have no age limit and never change, because both depend on the time.

use std::collections::BTreeMap;

use bytes::Bytes;
use cluster::cells::{self, Address, Deleted, Family, Layout, Rows, Selection};
use cluster::metadata::Command;
use cluster::metadata::{Keyspace, Kind};
use engine::world::Rng;
use stormglass_client::Error;

use super::columns::{Column, Filter};
use super::session::Session;
use crate::fault::dice::one_of;
use crate::scenario::Scenario;

/// Some are prefixes of others, or contain the bytes that the key encoding escapes.
const FAMILIES: [&str; 4] = ["f", "f1", "g", "h"];
const QUALIFIERS: [&[u8]; 5] = [b"", b"\0", b"q", b"q\0", b"\xff"];
const ROWS: [&str; 4] = ["m", "m\0", "m1", "n"];

/// A row, a family and a qualifier.
type Name = (&'static str, &'static str, &'static [u8]);

pub(super) struct Cells {
    name: String,
    replication: usize,
    layout: Layout,
    rows: Vec<&'static str>,
    qualifiers: Vec<&'static [u8]>,
    columns: BTreeMap<Name, Column>,
    serial: u64,
    rng: Rng,
}

fn limits(rng: &mut Rng, has_true_clocks: bool) -> Family {
    let age_micros = one_of(rng, &[None, None, Some(1_000_000), Some(3_000_000), Some(600_000_000)]);
    let versions = one_of(rng, &[None, None, Some(1), Some(2), Some(4)]);
    Family { versions, age_micros: age_micros.filter(|_| has_true_clocks) }
}

fn some<T: Clone>(rng: &mut Rng, items: &[T]) -> Vec<T> {
    let mut items = items.to_vec();
    rng.shuffle(&mut items);
    items.truncate(rng.within(1..4) as usize);
    items
}

impl Cells {
    pub(super) fn draw(name: String, replication: usize, mut rng: Rng, plan: &Scenario) -> Self {
        let family = |name: &str| (name.to_string(), limits(&mut rng, plan.keeps_true_time()));
        let families = FAMILIES.map(family);
        let splits = one_of(&mut rng, &[&[][..], &["m1"]]).iter().take(plan.cluster.partition_count as usize - 1);
        let layout = Layout {
            families: some(&mut rng, &families).into_iter().collect(),
            splits: splits.map(ToString::to_string).collect(),
        };
        let (rows, qualifiers) = (some(&mut rng, &ROWS), some(&mut rng, &QUALIFIERS));
        Self { name, replication, layout, rows, qualifiers, columns: BTreeMap::new(), serial: 0, rng }
    }

    pub(super) fn create(&self) -> Command {
        let keyspace = Keyspace { replication: self.replication, ..Keyspace::default() };
        Command::CreateKeyspaceOfKind { name: self.name.clone(), keyspace, kind: Kind::Wide(self.layout.clone()) }
    }

    pub(super) async fn step(&mut self, session: &mut Session) {
        match self.rng.below(100) {
            0..3 if session.has_true_clocks => self.alter(session).await,
            0..40 => {
                let result = self.read(session, false).await;
                session.accept("a read of cells", result);
            }
            40..45 => self.delete(session).await,
            _ => self.write(session).await,
        }
    }

    fn name(&mut self) -> Name {
        let families: Vec<_> = FAMILIES.into_iter().filter(|name| self.layout.families.contains_key(*name)).collect();
        (one_of(&mut self.rng, &self.rows), one_of(&mut self.rng, &families), one_of(&mut self.rng, &self.qualifiers))
    }

    /// Every column that the run can have.
    fn names(&self) -> Vec<Name> {
        let of_row =
            |row| FAMILIES.into_iter().flat_map(move |family| self.qualifiers.iter().map(move |it| (row, family, *it)));
        self.rows.iter().copied().flat_map(of_row).collect()
    }

    fn column(&mut self, session: &Session, name: Name) -> &mut Column {
        let column = self.columns.entry(name).or_default();
        column.is_purged = session.cluster.forgets_deletions();
        column
    }

    /// Writes a new cell, or replaces or deletes one.
    async fn write(&mut self, session: &mut Session) {
        let name @ (row, family, qualifier) = self.name();
        let known = self.column(session, name).timestamps();
        let timestamp = match self.rng.chance(1, 4).then(|| self.rng.pick(&known)).flatten() {
            Some(known) => *known,
            None => session.now() + 500_000 - self.rng.below(3_000_000),
        };
        self.serial += 1;
        let address = Address { row: row.into(), family: family.to_string(), qualifier: qualifier.into(), timestamp };
        let is_deletion = self.rng.chance(1, if known.contains(&timestamp) { 2 } else { 30 });
        let value = (!is_deletion).then(|| format!("v{}", self.serial));
        let call = match &value {
            Some(value) => session.client(&self.name).put_cell(&address, value),
            None => session.client(&self.name).delete_cells(&Deleted::Cell(address)),
        };
        let reply = call.timeout(session.timeout).await;
        self.column(session, name).is_unknown |= reply.as_ref().is_err_and(Error::is_unknown);
        if let Some(written) = session.accept(format_args!("a write of {name:?}"), reply) {
            self.column(session, name).write(timestamp, value, written.version);
        }
    }

    /// Deletes a row, a family or a column.
    async fn delete(&mut self, session: &mut Session) {
        let ((row, family, qualifier), scope) = (self.name(), self.rng.below(4));
        let deleted = match scope {
            0 => Deleted::Row(row.into()),
            1 => Deleted::Family(row.into(), family.to_string()),
            _ => Deleted::Column(row.into(), family.to_string(), qualifier.into()),
        };
        let reply = session.client(&self.name).delete_cells(&deleted).timeout(session.timeout).await;
        let is_covered =
            |name: &Name| name.0 == row && (scope == 0 || (name.1 == family && (scope == 1 || name.2 == qualifier)));
        for name in self.names().into_iter().filter(is_covered) {
            match &reply {
                Ok(written) => self.column(session, name).delete(written.version),
                Err(error) => self.column(session, name).is_unknown |= error.is_unknown(),
            }
        }
        session.accept(format_args!("{deleted:?}"), reply);
    }

    /// Changes the limits of a family, or adds it.
    async fn alter(&mut self, session: &mut Session) {
        let family = one_of(&mut self.rng, &FAMILIES);
        let from = session.now();
        let families = BTreeMap::from([(family.to_string(), limits(&mut self.rng, true))]);
        let command =
            Command::AlterFamilies { keyspace: self.name.clone(), families: families.clone(), at_micros: None };
        if session.change(command).await {
            let former = self.layout.families.get(family).copied().unwrap_or_default();
            let columns = self.columns.iter_mut().filter(|(name, _)| name.1 == family);
            columns.for_each(|(_, column)| column.end_limits(former, session.since(from)));
            self.layout.families.extend(families);
        }
    }

    /// Draws a read. Returns it with the columns that it covers.
    fn selection(&mut self, now: u64, is_whole: bool) -> (Selection, Vec<Name>) {
        let (named, mut covered) = ([self.name(), self.name()], self.names());
        let mut option = |most: u64| if is_whole || self.rng.chance(1, 2) { 0 } else { self.rng.within(1..most + 1) };
        let ((one, _, _), (other, _, _)) = (named[0], named[1]);
        let rows = match option(2) {
            0 => Rows::Between(Bytes::new(), Bytes::new()),
            1 if one < other => Rows::Between(one.into(), other.into()),
            _ => Rows::One(one.into()),
        };
        let column = |(_, family, qualifier): &Name, is_family: bool| cells::Column {
            family: family.to_string(),
            qualifier: (!is_family).then(|| Bytes::from_static(qualifier)),
        };
        let columns: Vec<_> = named[..option(2) as usize].iter().map(|name| column(name, option(1) == 0)).collect();
        covered.retain(|name| {
            let is_in_rows = match &rows {
                Rows::One(row) => row == name.0,
                Rows::Between(from, until) => *from <= name.0 && (until.is_empty() || *until > name.0),
            };
            is_in_rows && (columns.is_empty() || [true, false].iter().any(|it| columns.contains(&column(name, *it))))
        });
        let (latest, backwards) = (option(3) as u32, option(1) == 1);
        let (since, before) = (option(3_000_000), option(2_000_000));
        let since = if since == 0 { 0 } else { now - 2_000_000 - since };
        let before = if before == 0 { 0 } else { now - before };
        let limit = one_of(&mut self.rng, &[2, 5, 1_000]);
        (Selection { latest, since, before, limit, backwards, ..Selection::of(&rows, &columns) }, covered)
    }

    pub(super) async fn read(&mut self, session: &mut Session, is_whole: bool) -> Result<(), Error> {
        let from = session.now();
        let (selection, covered) = self.selection(from, is_whole);
        let mut found = session.client(&self.name).cells(selection.clone()).timeout(session.timeout).await?;
        let in_order = |one: &Address, next: &Address| match one.row == next.row {
            true => (&one.family, &one.qualifier) <= (&next.family, &next.qualifier),
            false => (one.row < next.row) != selection.backwards,
        };
        if !found.is_sorted_by(|one, next| in_order(&one.address, &next.address)) {
            session.wrong(format_args!("{selection:?} returned cells out of order: {found:?}"));
        }
        let filter = Filter {
            timestamps: selection.since..if selection.before == 0 { u64::MAX } else { selection.before },
            latest: if selection.latest == 0 { usize::MAX } else { selection.latest as usize },
        };
        for name @ (row, family, qualifier) in covered {
            let is_own =
                |Address { row: r, family: f, qualifier: q, .. }: &Address| r == row && f == family && q == qualifier;
            let own = found.extract_if(.., |cell| is_own(&cell.address));
            let own: Vec<_> =
                own.map(|cell| (cell.address.timestamp, String::from_utf8_lossy(&cell.value).into())).collect();
            let limits = self.layout.families.get(family).copied().unwrap_or_default();
            let column = self.column(session, name);
            if !column.is_unknown {
                session.compared(
                    format_args!("a read of {name:?}"),
                    column.read(&own, &filter, limits, session.since(from)),
                );
            }
        }
        if let Some(cell) = found.first() {
            session.wrong(format_args!("{selection:?} returned {cell:?}, which it does not select"));
        }
        Ok(())
    }
}
