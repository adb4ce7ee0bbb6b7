//! Tasks run in any order, and are preempted at awaits that are ready.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::{Notify, RwLock, mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::alone;

/// The results of many seeds, each of which must repeat.
fn outcomes<T: Ord + Send + 'static, F: Future<Output = T> + Send + 'static>(work: impl Fn() -> F) -> BTreeSet<T> {
    let all = || (1..=200).map(|seed| alone(seed, work())).collect::<Vec<T>>();
    let first = all();
    assert!(first == all());
    first.into_iter().collect()
}

/// The order in which three tasks get past `wait`.
async fn order_after<F: Future<Output = ()> + Send + 'static>(wait: impl Fn() -> F) -> Vec<u8> {
    let order = Arc::new(Mutex::new(Vec::new()));
    let mut tasks = JoinSet::new();
    for number in 0..3 {
        let order = order.clone();
        let waiting = wait();
        tasks.spawn(async move {
            waiting.await;
            order.lock().unwrap().push(number);
        });
    }
    tasks.join_all().await;
    order.lock().unwrap().clone()
}

#[test]
fn spawned_and_woken_tasks_run_in_every_order() {
    assert_eq!(outcomes(|| order_after(async || ())).len(), 6);
    assert_eq!(outcomes(|| order_after(|| sleep(Duration::from_secs(1)))).len(), 6);
    let notified = async || {
        let notify = Arc::new(Notify::new());
        let release = async {
            sleep(Duration::from_secs(1)).await;
            notify.notify_waiters();
        };
        tokio::join!(order_after(|| notify.clone().notified_owned()), release).0
    };
    assert_eq!(outcomes(notified).len(), 6);
}

#[test]
fn a_task_is_preempted_between_two_sends() {
    let is_interleaved = async || {
        let (sender, mut receiver) = mpsc::channel(4);
        for (number, sender) in [sender.clone(), sender].into_iter().enumerate() {
            tokio::spawn(async move { (sender.send(number).await, sender.send(number).await) });
        }
        receiver.recv().await != receiver.recv().await
    };
    assert_eq!(outcomes(is_interleaved), [false, true].into());
}

#[test]
fn requests_to_an_actor_interleave_although_they_take_no_time() {
    let is_interleaved = async || {
        let (actor, mut requests) = mpsc::unbounded_channel();
        for millis in 0..20 {
            let actor = actor.clone();
            tokio::spawn(tokio::task::unconstrained(async move {
                sleep(Duration::from_millis(5 * millis)).await;
                for _ in 0..2 {
                    let (reply, replied) = oneshot::channel();
                    actor.send((millis, reply)).unwrap();
                    replied.await.unwrap();
                }
            }));
        }
        drop(actor);
        let mut order = Vec::new();
        while let Some((client, reply)) = requests.recv().await {
            order.push(client);
            reply.send(()).unwrap();
        }
        order.chunks(2).any(|pair| pair[0] != pair[1])
    };
    assert_eq!(outcomes(|| tokio::task::unconstrained(is_interleaved())), [false, true].into());
}

#[test]
fn tasks_that_wake_at_different_times_race_unless_they_hold_the_lock() {
    let is_exact = async |holds_lock: bool| {
        let sum = Arc::new(RwLock::new(0));
        let add = |millis, sum: Arc<RwLock<u64>>| async move {
            sleep(Duration::from_millis(millis)).await;
            let old = *sum.read().await;
            let mut sum = sum.write().await;
            *sum = 1 + if holds_lock { *sum } else { old };
        };
        (0..50).map(|millis| add(millis, sum.clone())).collect::<JoinSet<()>>().join_all().await;
        *sum.read().await == 50
    };
    assert_eq!(outcomes(|| is_exact(false)), [false, true].into());
    assert_eq!(outcomes(|| is_exact(true)), [true].into());
}
