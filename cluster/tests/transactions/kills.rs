//! Clients check out and transfer while nodes are killed.
//! A request that fails is repeated on the next node, under its idempotency key.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use cluster::client::requester::{Pool, Requester, Routing};
use cluster::client::{Item, Requirement, Search, Start, Transaction, Watch};
use cluster::world::real::RealClusterWorld;
use engine::world::Rng;
use tokio::runtime::Runtime;

use super::{TIMEOUT, balance, connect, insist, transfer};
use crate::support::{ClusterFiles, PATIENCE, quick_or_thorough, stormglass};

const CLIENTS: u64 = 16;
const ACCOUNTS: u64 = 100;

/// Returns how many requests it had to repeat, and how many of those had been applied.
async fn check_out(mut clients: Vec<Requester>, next: Arc<AtomicU64>, orders: u64) -> (u64, u64) {
    let (mut repeated, mut replayed) = (0, 0);
    loop {
        let order = next.fetch_add(1, Ordering::Relaxed);
        if order >= orders {
            return (repeated, replayed);
        }
        let mut rng = Rng::from_seed(order);
        let from = rng.below(ACCOUNTS);
        let payment = transfer(from, (from + rng.within(1..ACCOUNTS)) % ACCOUNTS, rng.within(1..100) as i64);
        let items = payment.into_iter().chain([Item::put("orders", order.to_string(), "{}").when(Requirement::Absent)]);
        let (checkout, began) = (Transaction::new(items).with_idempotency_key(order.to_string()), Instant::now());
        for attempt in 0.. {
            match clients[0].transact(&checkout, Duration::from_millis(500 << attempt.min(3))).await {
                Ok(result) => {
                    assert!(result.is_committed, "order {order} was placed before: {result:?}");
                    (repeated, replayed) = (repeated + attempt.min(1), replayed + u64::from(result.is_replay));
                    break;
                }
                Err(error) => assert!(!error.code.is_caller_error() && began.elapsed() < PATIENCE, "{error}"),
            }
            clients.rotate_left(1);
        }
    }
}

/// Builds the balances from the feed alone. Every order must change two accounts, each from its last value.
async fn follow(mut client: Requester, orders: u64) -> Vec<i64> {
    let (mut watch, mut heard) = (Watch::new(Start::Oldest), Instant::now());
    let (mut balances, mut versions, mut transactions) = (vec![0; ACCOUNTS as usize], BTreeMap::new(), BTreeSet::new());
    let mut count = 0;
    while count < 2 * orders {
        assert!(heard.elapsed() < PATIENCE, "the feed has only {count} changes");
        let events = client.watch(&mut watch, 1_000, Duration::from_secs(2)).await.unwrap_or_default();
        for change in &events.changes {
            let account: usize = std::str::from_utf8(&change.key).unwrap().parse().unwrap();
            assert_eq!(balance(change.old_value.as_deref()), balances[account], "{change:?}");
            assert!(versions.insert(account, change.version) < Some(change.version), "{change:?}");
            transactions.insert(change.transaction.unwrap());
            (balances[account], count, heard) = (balance(change.value.as_deref()), count + 1, Instant::now());
        }
        tokio::time::sleep(Duration::from_millis(if events.changes.len() < 500 { 100 } else { 0 })).await;
    }
    assert_eq!((count, transactions.len() as u64), (2 * orders, orders));
    balances
}

async fn balances(client: &mut Requester, keyspace: &str) -> Vec<i64> {
    let reads = Transaction::new((0..ACCOUNTS).map(|account| Item::get(keyspace, account.to_string())));
    let items = client.transact(&reads, TIMEOUT).await.unwrap().committed().unwrap();
    items.iter().map(|item| balance(item.value.as_deref())).collect()
}

#[test]
#[ignore = "slow"]
fn every_checkout_happens_once_and_the_feed_and_a_backup_agree() {
    let (orders, uptime) = quick_or_thorough((1_000, Duration::from_millis(1_500)), (100_000, Duration::from_secs(3)));
    let (folder, runtime) = (tempfile::tempdir().unwrap(), Runtime::new().unwrap());
    let cluster = ClusterFiles::new(folder.path(), 3, "");
    let mut servers = [1, 2, 3].map(|node| Some(cluster.serve(node)));
    let first = cluster.address(1);
    for words in ["create accounts --kind document", "create orders --kind document", "feed enable accounts"] {
        insist(&first, &format!("keyspace {words}"));
    }
    let (next, began) = (Arc::new(AtomicU64::new(0)), Instant::now());
    let shoppers = Vec::from_iter((0..CLIENTS as usize).map(|number| {
        let clients = [0, 1, 2].map(|turn| runtime.block_on(connect(&cluster.address(1 + (number + turn) % 3))));
        runtime.spawn(check_out(clients.into(), next.clone(), orders))
    }));
    let (world, seed) = runtime.block_on(RealClusterWorld::connect(&first)).unwrap();
    let follower = runtime.spawn(async move {
        follow(Pool::new(world, seed, &[], Routing::ByKey).requester().in_keyspace("accounts"), orders).await
    });
    let (mut kills, mut is_backed_up) = (0, false);
    while !is_backed_up || !shoppers.iter().all(|shopper| shopper.is_finished()) {
        thread::sleep(uptime);
        if !is_backed_up && next.load(Ordering::Relaxed) > orders / 4 {
            insist(&first, "cluster backup");
            is_backed_up = true;
        }
        servers[kills % 3].take().unwrap().kill();
        thread::sleep(uptime / 3);
        servers[kills % 3] = Some(cluster.serve(kills % 3 + 1));
        kills += 1;
    }
    let counts = Vec::from_iter(shoppers.into_iter().map(|shopper| runtime.block_on(shopper).unwrap()));
    let (repeated, replayed) = counts.iter().fold((0, 0), |sum, one| (sum.0 + one.0, sum.1 + one.1));
    println!(
        "{orders} orders in {:?} with {kills} kills; {repeated} repeated, of which {replayed} had been applied",
        began.elapsed()
    );
    let backups = folder.path().join("backups");
    let restore =
        format!("cluster restore --into {first} --backups {} --keyspace accounts --as restored", backups.display());
    let restored = stormglass(&Vec::from_iter(restore.split(' ')));
    assert_eq!(restored.code, 0, "{restored:?}");
    runtime.block_on(async {
        let mut client = connect(&first).await.in_keyspace("orders");
        let (last, restored) = (balances(&mut client, "accounts").await, balances(&mut client, "restored").await);
        assert_eq!((last.iter().sum::<i64>(), restored.iter().sum::<i64>()), (0, 0));
        assert!(restored.iter().any(|balance| *balance != 0), "the backup is empty");
        assert_eq!(follower.await.unwrap(), last);
        let (all, mut next, mut count) = (Search::default(), Some(Default::default()), 0);
        while let Some(after) = next {
            let page = client.search(&all, after, 1_000, None, TIMEOUT).await.result.unwrap();
            (next, count) = (page.next, count + page.rows.len() as u64);
        }
        assert_eq!(count, orders);
    });
}

/// Returns its commits after `is_measured` is set, and the longest that one of them took.
async fn contend(mut client: Requester, seed: u64, flags: Arc<[AtomicBool; 2]>) -> (u64, Duration) {
    let ([is_measured, is_over], mut rng) = (&*flags, Rng::from_seed(seed));
    let (mut commits, mut longest) = (0, Duration::ZERO);
    while !is_over.load(Ordering::Relaxed) || commits == 0 {
        let (from, began) = (rng.below(10), Instant::now());
        let items = transfer(from, (from + rng.within(1..10)) % 10, 1);
        let Ok(result) = client.transact(&Transaction::new(items), TIMEOUT).await else { break };
        assert!(result.is_committed, "{result:?}");
        if is_measured.load(Ordering::Relaxed) {
            (commits, longest) = (commits + 1, longest.max(began.elapsed()));
        }
    }
    if is_over.load(Ordering::Relaxed) { (commits, longest) } else { (0, longest) }
}

/// A frozen node is worse than a killed one, whose connections close.
#[test]
fn every_client_of_ten_accounts_progresses_when_a_coordinator_dies() {
    for signal in quick_or_thorough(&["STOP"][..], &["KILL", "STOP"]) {
        let (folder, runtime) = (tempfile::tempdir().unwrap(), Runtime::new().unwrap());
        let cluster = ClusterFiles::new(folder.path(), 3, "");
        let servers = [1, 2, 3].map(|node| cluster.serve(node));
        insist(&cluster.address(1), "keyspace create accounts --kind document");
        let flags = Arc::new([false, false].map(AtomicBool::new));
        let start =
            |seed, node| runtime.spawn(contend(runtime.block_on(connect(&cluster.address(node))), seed, flags.clone()));
        let _doomed = Vec::from_iter((100..108).map(|seed| start(seed, 1)));
        let survivors = Vec::from_iter((0..CLIENTS).map(|seed| start(seed, 2 + seed as usize % 2)));
        thread::sleep(Duration::from_secs(1));
        flags[0].store(true, Ordering::Relaxed);
        servers[0].signal(signal);
        thread::sleep(Duration::from_secs(quick_or_thorough(2, 6)));
        flags[1].store(true, Ordering::Relaxed);
        let results = Vec::from_iter(survivors.into_iter().map(|task| runtime.block_on(task).unwrap()));
        let (commits, longest) = (results.iter().map(|it| it.0), results.iter().map(|it| it.1).max().unwrap());
        println!("{signal}: {:?} commits; the longest took {longest:?}", Vec::from_iter(commits.clone()));
        assert!(commits.min() > Some(0), "{results:?}");
        // A machine that runs other tests may be too busy for the bound.
        assert!(longest < quick_or_thorough(TIMEOUT, Duration::from_secs(2)), "{results:?}");
    }
}
