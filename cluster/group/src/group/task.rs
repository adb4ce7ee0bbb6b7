//! The task that runs the local member of the metadata group.
//! It feeds the member its events and ticks, and publishes the resulting state to the handle.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use stormglass_metadata::Diverged;
use stormglass_protocol::rpc::Contact;
use stormglass_world::{Clock, World};
use tokio::sync::mpsc;

use super::{Shared, view};
use crate::member::{Event, Participant, Stopped, TICK};

pub(super) async fn run(shared: Arc<Shared>, mut participant: Participant, mut events: mpsc::Receiver<Event>) {
    let clock = shared.world.clock().clone();
    let mut next_tick = clock.now() + TICK;
    loop {
        let mut written = Ok(());
        tokio::select! {
            biased;
            done = participant.written() => written = done,
            () = clock.sleep_until(next_tick) => {}
            event = events.recv() => match event {
                Some(Event::Close(closed)) => {
                    let _ = closed.send(participant.close().await);
                    return;
                }
                Some(event) => participant.take(event),
                None => return,
            },
        }
        let addresses_sent = shared.addresses_sent.load(Ordering::Acquire);
        // Drain the inbox so that all queued events share one sync.
        let mut closing = None;
        while let Ok(event) = events.try_recv() {
            match event {
                Event::Close(closed) => closing = Some(closed),
                event => participant.take(event),
            }
        }
        let is_tick = clock.now() >= next_tick;
        if is_tick {
            participant.tick();
            next_tick = clock.now() + TICK;
        }
        if participant.is_stalled() {
            shared.lineage.fall_behind();
            written = participant.written().await;
        }
        let done = match written {
            Ok(()) => participant.carry_out(is_tick).await,
            Err(error) => Err(error.into()),
        };
        participant.publish_lineage();
        let mut next = view(&participant);
        if done.is_ok() && next.status.epoch > shared.placement.load().epoch() {
            participant.placement().into_iter().for_each(|placement| shared.advance(placement));
        }
        if done.is_ok() {
            let keyspaces = participant.metadata().keyspaces();
            if !Arc::ptr_eq(&shared.keyspaces.load(), keyspaces) {
                shared.keyspaces.store(keyspaces.clone());
                shared.keyspaces_bell.notify_waiters();
            }
        }
        let principals = participant.metadata().principals();
        if !Arc::ptr_eq(&shared.principals.load(), principals) {
            shared.principals.store(principals.clone());
        }
        let outgoing = participant.outgoing_voters();
        if outgoing != **shared.outgoing_voters.load() {
            shared.outgoing_voters.store(Arc::new(outgoing));
        }
        let waits_for = participant.waits_for();
        if waits_for.as_ref() != shared.waits_for.load().as_deref() {
            shared.waits_for.store(waits_for.map(Arc::new));
        }
        shared.awaits_move.store(participant.awaits_move(), Ordering::Release);
        shared.is_held_back.store(participant.is_held_back(), Ordering::Release);
        let out_of_service = participant.out_of_service();
        if out_of_service.as_ref() != shared.out_of_service.load().as_deref() {
            shared.out_of_service.store(out_of_service.map(Arc::new));
        }
        let moved = participant.moved();
        if moved.as_ref() != shared.moved.load().as_deref() {
            shared.moved.store(moved.map(Arc::new));
        }
        shared.addresses_published.store(addresses_sent, Ordering::Release);
        let has_disk_failed = matches!(&done, Err(Stopped::Disk(error)) if !error.is_corruption());
        shared.has_disk_failed.store(has_disk_failed, Ordering::Release);
        if participant.is_rolled_back() {
            shared.is_rolled_back.store(true, Ordering::Release);
            shared.rollback_bell.notify_one();
        }
        if let Err(Stopped::Diverged(diverged @ Diverged::State { .. })) = &done {
            shared.lineage.diverge(diverged.to_string());
        } else if participant.matches_leader() && !shared.matches_leader.swap(true, Ordering::AcqRel) {
            shared.match_bell.notify_one();
        }
        next.status.stopped = done.err().map(|stopped| stopped.error().to_reason());
        let is_over = next.status.stopped.is_some();
        if let Some(leader) = next.status.leader.filter(|leader| shared.view.load().status.leader != Some(*leader)) {
            tracing::info!("{leader} is the metadata leader in term {}", next.status.term);
        }
        shared.view.store(Arc::new(next));
        participant.status_published();
        if let Some(closed) = closing {
            let _ = closed.send(participant.close().await);
            return;
        }
        if is_over {
            shared.lineage.set_contact(Contact::Detached);
            return;
        }
    }
}
