//! The tables that a flush or compaction removes and adds. The engine and the compaction simulator apply the same edits, and the
//! manifest stores them.
//!
//! ```text
//!   Edit  removed (level, number) ...     added (level, place, tables) ...
//!
//!   place   Newest    a new run, the newest of its level                           flush, tiered
//!           InPlace   a new run that replaces runs emptied by this edit            merges inside a level
//!           Oldest    joins the level's oldest run, or becomes its only one        leveled
//! ```
//!
//! Places are relative, so an edit keeps its meaning if other edits are applied first.

use super::{HasFacts, Run, Shape, Whereabouts};

/// Where in a level added tables go.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// A new run in front of the others.
    Newest,
    /// A new run in the position of the runs that this edit empties. It must empty at least one.
    InPlace,
    /// The level's oldest run, which is created if the level is empty.
    Oldest,
}

/// Tables that an edit adds to one run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Added<T> {
    /// The target level.
    pub level: usize,
    /// Where in the level.
    pub place: Place,
    /// The tables, disjoint, in any order.
    pub tables: Vec<T>,
}

/// An atomic set of table removals and additions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Edit<T> {
    /// Level and number of each removed table.
    pub removed: Vec<(usize, u64)>,
    /// The added tables.
    pub added: Vec<Added<T>>,
}

impl<T> Edit<T> {
    /// The empty edit.
    pub fn none() -> Self {
        Self { removed: Vec::new(), added: Vec::new() }
    }

    /// The edit of a flush: adds the newest run of level 0.
    pub fn flush(tables: Vec<T>) -> Self {
        Self { removed: Vec::new(), added: vec![Added { level: 0, place: Place::Newest, tables }] }
    }
}

/// Why an edit cannot be applied. Indicates corruption if the edit came from a manifest, and a bug if it came from a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Misfit {
    /// A table to remove is not in the given level.
    #[error("table {number} to remove is not in the given level")]
    Missing {
        /// Its number.
        number: u64,
    },
    /// An added table's number is already in use.
    #[error("table {number} already exists")]
    Present {
        /// Its number.
        number: u64,
    },
    /// Two tables of one run overlap.
    #[error("tables {number} and {other} overlap within a run")]
    Overlap {
        /// The added table.
        number: u64,
        /// The existing table.
        other: u64,
    },
    /// A table's key range is empty.
    #[error("the key range of table {number} is empty")]
    EmptyRange {
        /// Its number.
        number: u64,
    },
    /// `InPlace` where no run was emptied.
    #[error("no run to replace in level {level}")]
    NoPlace {
        /// The level.
        level: usize,
    },
    /// A level beyond [`LEVELS_MOST`].
    #[error("invalid level {level}: the maximum is {}", LEVELS_MOST - 1)]
    TooDeep {
        /// The level.
        level: usize,
    },
}

/// The maximum number of levels, far more than any data set needs.
pub const LEVELS_MOST: usize = 32;

/// Applies an edit, leaving the shape unchanged on error. Costs O(log tables) per table of the edit plus O(1) per run.
pub fn apply<T: HasFacts + Clone>(shape: &mut Shape<T>, edit: &Edit<T>) -> Result<(), Misfit> {
    *shape = applied(shape.clone(), edit)?;
    Ok(())
}

/// Like [`apply`], but consumes the shape, so that unshared nodes are updated in place.
pub fn applied<T: HasFacts + Clone>(mut shape: Shape<T>, edit: &Edit<T>) -> Result<Shape<T>, Misfit> {
    let mut removed = &edit.removed[..];
    while !removed.is_empty() {
        removed = remove(&mut shape, removed)?;
    }
    for added in &edit.added {
        add(&mut shape, added)?;
    }
    for runs in &mut shape.levels {
        runs.retain(|run| !run.is_empty());
    }
    while shape.levels.last().is_some_and(Vec::is_empty) {
        shape.levels.pop();
    }
    Ok(shape)
}

/// Removes the first listed table, together with the following ones that are adjacent in its run, as a job's inputs are. Returns the
/// rest of the list. An emptied run keeps its position until the edit is complete.
fn remove<'e, T: HasFacts + Clone>(
    shape: &mut Shape<T>,
    removed: &'e [(usize, u64)],
) -> Result<&'e [(usize, u64)], Misfit> {
    let (level, number) = removed[0];
    let missing = Misfit::Missing { number };
    let first = shape.index.get(&number).filter(|place| place.level == level).ok_or(missing)?.smallest.clone();
    let holds = |run: &&mut Run<T>| run.find(&first).is_some_and(|table| table.facts().number == number);
    let run = shape.levels.get_mut(level).and_then(|runs| runs.iter_mut().find(holds)).ok_or(missing)?;
    let (mut together, mut last) = (0, first.clone());
    for (table, _) in run.from(&first).zip(removed).take_while(|(table, next)| **next == (level, table.facts().number))
    {
        together += 1;
        last = table.facts().smallest.clone();
    }
    run.remove(&first, &last);
    let (gone, left) = removed.split_at(together);
    for numbers in gone.chunk_by(|(_, one), (_, next)| one.checked_add(1) == Some(*next)) {
        shape.index.remove_together(&numbers[0].1, &numbers[numbers.len() - 1].1);
    }
    Ok(left)
}

fn add<T: HasFacts + Clone>(shape: &mut Shape<T>, added: &Added<T>) -> Result<(), Misfit> {
    let level = added.level;
    if level >= LEVELS_MOST {
        return Err(Misfit::TooDeep { level });
    }
    let is_next = |one: &T, next: &T| one.facts().number.checked_add(1) == Some(next.facts().number);
    for tables in added.tables.chunk_by(is_next) {
        let (first, last) = (tables[0].facts().number, tables[tables.len() - 1].facts().number);
        if let Some(present) = shape.index.from(&first).next().filter(|place| place.number <= last) {
            return Err(Misfit::Present { number: present.number });
        }
        shape.index.insert_together(tables.iter().map(|table| {
            let facts = table.facts();
            Whereabouts { number: facts.number, level, smallest: facts.smallest.clone() }
        }));
    }
    if shape.levels.len() <= level {
        shape.levels.resize_with(level + 1, Vec::new);
    }
    let runs = &mut shape.levels[level];
    let position = match added.place {
        Place::Newest => {
            runs.insert(0, Run::default());
            0
        }
        Place::InPlace => runs.iter().position(Run::is_empty).ok_or(Misfit::NoPlace { level })?,
        Place::Oldest => {
            if runs.is_empty() {
                runs.push(Run::default());
            }
            runs.len() - 1
        }
    };
    runs[position].insert_all(&added.tables)
}
