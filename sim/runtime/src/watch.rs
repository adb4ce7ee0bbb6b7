//! Triggers, which fire on an event instead of at a fixed time.
//!
//! ```text
//!   watch(n2's third WAL sync after a heal)
//!      ... heal ... sync 1 ... sync 2 ... sync 3 ─▶ fires at this instant ─▶ the harness task runs before time advances
//!                                            ╰ has started but not completed: every call takes at least a microsecond
//! ```
//!
//! A disk call is observed when it takes effect, and a message when it is sent. Watching consumes no random numbers and does not
//! affect the simulated processes. Frames are decoded only while a message watch is active.

use std::future::{Future, poll_fn};
use std::path::Path;
use std::sync::Arc;
use std::task::{Poll, Waker};

use bytes::Bytes;
use stormglass_world::{NodeId, Peer};

use super::events::Action;
use super::predicate::{FileKind, FileOperation, MessageClass, MessageKind};
use super::state::{Shared, State};

/// What a watch waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Watched {
    /// A call of a node's disk.
    Operation {
        /// The node; `None` for any node.
        node: Option<NodeId>,
        /// Which call.
        operation: FileOperation,
        /// Only of files of this kind; `None` for every file and folder.
        file: Option<FileKind>,
    },
    /// A message.
    Message {
        /// Which; `None` for every kind.
        message: Option<MessageKind>,
        /// Its sender; `None` for anyone.
        from: Option<Peer>,
        /// Its receiver; `None` for anyone.
        to: Option<Peer>,
    },
    /// An action of the test harness.
    Mark(Mark),
}

/// An action that the test harness reports to triggers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mark {
    /// A fault of the network ended.
    Heal,
    /// This node restarted after a crash. In a watch, `None` matches any node.
    Restart(Option<NodeId>),
}

impl Mark {
    /// Whether this mark matches the pattern `asked`.
    fn answers(self, asked: Self) -> bool {
        self == asked || matches!((self, asked), (Self::Restart(_), Self::Restart(None)))
    }
}

/// A trigger that fires on the `count`-th matching event, optionally counting only after a mark.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Watch {
    /// What is counted.
    pub what: Watched,
    /// Which of them fires; at least 1.
    pub count: u64,
    /// Counting starts only once this mark occurs after the watch was set.
    pub after: Option<Mark>,
}

/// A watch that was set.
#[derive(Debug)]
struct Waiting {
    watch: Watch,
    /// The messages that it counts, if it counts messages; `None` for all.
    message: Option<MessageClass>,
    armed: bool,
    seen: u64,
    fired_micros: Option<u64>,
    waker: Option<Waker>,
    active: bool,
}

/// Every watch of a run.
#[derive(Debug, Default)]
pub(super) struct Watches {
    waiting: Vec<Waiting>,
    /// The numbers of active operation watches and message watches.
    operations: usize,
    messages: usize,
}

impl Watches {
    fn set(&mut self, message: Option<MessageClass>, watch: Watch) -> usize {
        *self.counter(watch.what) += 1;
        let armed = watch.after.is_none();
        self.waiting.push(Waiting { watch, message, armed, seen: 0, fired_micros: None, waker: None, active: true });
        self.waiting.len() - 1
    }

    fn counter(&mut self, what: Watched) -> &mut usize {
        match what {
            Watched::Message { .. } => &mut self.messages,
            // Mark watches count as operation watches because they need no frame decoding.
            Watched::Operation { .. } | Watched::Mark(_) => &mut self.operations,
        }
    }

    fn end(&mut self, place: usize) -> Option<Waker> {
        let waiting = &mut self.waiting[place];
        let waker = waiting.waker.take();
        if std::mem::replace(&mut waiting.active, false) {
            let what = waiting.watch.what;
            *self.counter(what) -= 1;
        }
        waker
    }
}

impl State {
    /// Counts an event for every watch that matches it, and fires those that reach their count.
    fn seen(&mut self, now: u64, is_about: impl Fn(&Waiting) -> bool) {
        let mut fired = Vec::new();
        for (place, waiting) in self.watches.waiting.iter_mut().enumerate() {
            if waiting.active && waiting.armed && is_about(waiting) {
                waiting.seen += 1;
                if waiting.seen == waiting.watch.count {
                    waiting.fired_micros = Some(now);
                    fired.push(place);
                }
            }
        }
        for place in fired {
            let waker = self.watches.end(place);
            self.watches.waiting[place].waker = waker;
            let watch = u32::try_from(place).expect("fewer than four billion watches");
            self.schedule.push(now, Action::Watched { watch });
            self.record_harness("trigger", &[place as u64]);
        }
    }

    /// A call takes effect at `at_micros`. `other` is its second path, if it has one.
    pub(super) fn watch_operation(
        &mut self,
        peer: Peer,
        operation: &'static str,
        (path, other): (&Path, Option<&Path>),
        at_micros: u64,
    ) {
        if self.watches.operations == 0 {
            return;
        }
        let (Peer::Node(node), Some(operation)) = (peer, FileOperation::of_call(operation)) else { return };
        let kinds = [FileKind::of(path), other.and_then(FileKind::of)];
        self.seen(at_micros, |waiting| match waiting.watch.what {
            Watched::Operation { node: whose, operation: wanted, file } => {
                whose.is_none_or(|whose| whose == node)
                    && wanted == operation
                    && file.is_none_or(|file| kinds.contains(&Some(file)))
            }
            _ => false,
        });
    }

    /// A frame was handed to the network.
    pub(super) fn watch_message(&mut self, from: Peer, to: Peer, frame: &Bytes) {
        if self.watches.messages == 0 {
            return;
        }
        let kind = self.protocol.classify(frame, from);
        self.seen(self.now_micros(), |waiting| match waiting.watch.what {
            Watched::Message { from: sender, to: receiver, .. } => {
                waiting.message.is_none_or(|message| Some(message) == kind)
                    && sender.is_none_or(|sender| sender == from)
                    && receiver.is_none_or(|receiver| receiver == to)
            }
            _ => false,
        });
    }

    /// Fires or arms the watches that wait for `mark`.
    pub(super) fn mark(&mut self, mark: Mark) {
        if self.watches.waiting.is_empty() {
            return;
        }
        self.seen(
            self.now_micros(),
            |waiting| matches!(waiting.watch.what, Watched::Mark(asked) if mark.answers(asked)),
        );
        for waiting in &mut self.watches.waiting {
            waiting.armed |= waiting.watch.after.is_some_and(|asked| mark.answers(asked));
        }
    }

    /// Takes the waker of the task waiting on a watch that fired.
    pub(super) fn watch_fired(&mut self, watch: u32) -> Option<Waker> {
        self.watches.waiting[watch as usize].waker.take()
    }
}

/// A watch that is set until it is dropped.
#[derive(Debug)]
pub struct WatchHandle {
    shared: Arc<Shared>,
    place: usize,
}

impl WatchHandle {
    pub(super) fn set(shared: &Arc<Shared>, message: Option<MessageClass>, watch: Watch) -> Self {
        assert!(watch.count >= 1, "a trigger's count is at least 1");
        let place = shared.lock().watches.set(message, watch);
        Self { shared: Arc::clone(shared), place }
    }

    /// Waits until the watch fires and returns the firing time.
    pub fn fired(&self) -> impl Future<Output = u64> + Send {
        poll_fn(|context| {
            let mut state = self.shared.lock();
            let waiting = &mut state.watches.waiting[self.place];
            if let Some(micros) = waiting.fired_micros {
                return Poll::Ready(micros);
            }
            let outdated = waiting.waker.replace(context.waker().clone());
            drop(state);
            drop(outdated);
            Poll::Pending
        })
    }
}

impl Drop for WatchHandle {
    fn drop(&mut self) {
        // The waker may hold a task: it is dropped outside the lock.
        let waker = self.shared.lock().watches.end(self.place);
        drop(waker);
    }
}
