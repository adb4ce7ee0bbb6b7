//! The calls whose signatures differ between SlateDB's releases.
//!
//! `begin` and `snapshot` are `async` before 0.18.

use std::sync::Arc;

use slatedb::{Db, DbSnapshot, DbTransaction, Error, IsolationLevel};

pub async fn begin(db: &Db, level: IsolationLevel) -> Result<DbTransaction, Error> {
    let transaction = db.begin(level);
    #[cfg(not(since_0_18))]
    let transaction = transaction.await;
    transaction
}

pub async fn snapshot(db: &Db) -> Result<Arc<DbSnapshot>, Error> {
    let snapshot = db.snapshot();
    #[cfg(not(since_0_18))]
    let snapshot = snapshot.await;
    snapshot
}
