//! Access to the queue of a tokio runtime's ready tasks, between two ticks.
//!
//! ```text
//!   LocalEventLoop ── a pointer, null during a tick ──▶ Core { .., VecDeque of one pointer for each task, .. }
//! ```
//!
//! tokio runs that queue in order, and none of its hooks can postpone a task. Both offsets are private, so an experiment on a scratch
//! runtime finds them, and then checks that reordering works. If a release of tokio fails it, the order stays fixed, and verdicts say so.
#![allow(unsafe_code, reason = "tokio has no interface for the order of its tasks")]

use std::collections::VecDeque;
use std::io::{self, PipeReader, PipeWriter, Read as _};
use std::os::fd::AsRawFd as _;
use std::ptr::{self, NonNull};
use std::sync::{Arc, Mutex};

use tokio::runtime::event_loop::LocalEventLoop;
use tokio::runtime::{Builder, LocalOptions};

use crate::current::locked;

const WORD: usize = size_of::<usize>();

/// How far into the core the queue is looked for.
const CORE_WORDS_MAX: usize = 128;

/// The capacity with which tokio creates the queue.
const CAPACITY: usize = 64;

/// The experiment spawns so many tasks, and runs the first few.
const SPAWNED: usize = 7;
const RUN: usize = 2;

/// A ready task. It must return to the queue that it came from.
#[repr(transparent)]
pub(crate) struct Ready(NonNull<()>);

/// Where the queue is, in words.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Layout {
    core: usize,
    queue: usize,
}

/// Copies memory through the kernel, for which padding and a wrong address are harmless.
struct Inspector(PipeReader, PipeWriter);

impl Inspector {
    fn words<T>(&mut self, address: *const T) -> Option<Vec<usize>> {
        let mut bytes = vec![0; size_of::<T>()];
        // SAFETY: the kernel only reads, and checks the address.
        let written = unsafe { libc::write(self.1.as_raw_fd(), address.cast(), bytes.len()) };
        (usize::try_from(written) == Ok(bytes.len())).then(|| self.0.read_exact(&mut bytes).ok())??;
        Some(bytes.as_chunks::<WORD>().0.iter().copied().map(usize::from_ne_bytes).collect())
    }
}

impl Layout {
    pub(crate) fn find() -> Option<Self> {
        let mut inspector = io::pipe().map(|(reader, writer)| Inspector(reader, writer)).ok()?;
        let mut event_loop = Builder::new_current_thread().build_local_event_loop(LocalOptions::default()).ok()?;
        let address = &raw const event_loop;
        let order = Arc::<Mutex<Vec<usize>>>::default();
        let (_, during) = event_loop.tick_with(RUN, || {
            for number in 0..SPAWNED {
                let order = order.clone();
                tokio::spawn(async move { locked(&order).push(number) });
            }
            inspector.words(address)
        });
        let after = inspector.words(address)?;
        let is_taken = |(during, after): (&usize, &usize)| *during == 0 && *after != 0 && after.is_multiple_of(WORD);
        let core = during?.iter().zip(&after).position(is_taken)?;
        let layout = Self { core, queue: find_queue(&mut inspector, after[core])? };
        layout.queue(&mut event_loop)?.make_contiguous().reverse();
        event_loop.tick(SPAWNED);
        locked(&order).iter().copied().eq((0..RUN).chain((RUN..SPAWNED).rev())).then_some(layout)
    }

    /// `None` if a panic has lost the core.
    pub(crate) fn queue(self, event_loop: &mut LocalEventLoop) -> Option<&mut VecDeque<Ready>> {
        // SAFETY: `find` has seen the pointer and the queue at these offsets, which are the same in all values of the types. Only a tick
        // uses the core, and it needs the `&mut` that the result borrows.
        unsafe {
            let core = NonNull::new(ptr::from_mut(event_loop).cast::<*mut usize>().add(self.core).read())?;
            Some(core.add(self.queue).cast().as_mut())
        }
    }
}

/// The offset of the words that equal those of a queue with the same past, except for the address of its buffer.
fn find_queue(inspector: &mut Inspector, core: usize) -> Option<usize> {
    let mut twin = VecDeque::with_capacity(CAPACITY);
    twin.extend((0..SPAWNED).map(|_| Ready(NonNull::dangling())));
    let buffer = twin.as_slices().0.as_ptr().addr();
    (0..RUN).for_each(|_| _ = twin.pop_front());
    let pattern = inspector.words(&raw const twin)?;
    let window = |offset| inspector.words(ptr::without_provenance::<VecDeque<Ready>>(core + offset * WORD));
    (0..CORE_WORDS_MAX).map_while(window).position(|words| {
        words
            .iter()
            .zip(&pattern)
            .all(|(word, expected)| if *expected == buffer { *word > CAPACITY } else { word == expected })
    })
}
