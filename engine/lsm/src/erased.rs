//! What lets the engine be compiled once, in this crate, whichever worlds its callers use.
//!
//! ```text
//!   the caller's crate   Db, Iter, verify<D>, ...           `async fn`s and generic code that only forward
//!   this crate           Handle, Core, ... on AnyWorld      everything else
//! ```
//!
//! Rust compiles three things in each crate that uses them: generic code, the body of an `async fn`, and drop glue. So a wrapper calls
//! non-generic `#[inline(never)]` functions that return a [`BoxFuture`] or a [`Started`], and holds large state in an [`Opaque`].

use std::mem::ManuallyDrop;
use std::ops::{Deref, DerefMut};

pub(crate) use stormglass_world::any::{AnyDisk, AnyFile, AnyLock, AnyWorld, BoxFuture};

use crate::error::Error;

/// An operation that has run as far as it can without waiting. One that never waits needs no boxed future.
#[must_use]
pub(crate) enum Started<'a, T> {
    Done(T),
    Waiting(BoxFuture<'a, Result<T, Error>>),
}

/// Awaits a `Result<Started<T>, Error>`. An `async fn` would copy every result into its future and out again.
macro_rules! finish {
    ($started:expr) => {
        'finished: {
            let waiting = match $started {
                Ok($crate::erased::Started::Done(value)) => break 'finished Ok(value),
                Ok($crate::erased::Started::Waiting(future)) => future,
                Err(error) => break 'finished Err(error),
            };
            waiting.await
        }
    };
}
pub(crate) use finish;

/// A value whose drop glue is compiled where it is created, and not in each crate that drops it.
#[derive(Clone)]
pub(crate) struct Opaque<T> {
    value: ManuallyDrop<Option<T>>,
    clear: fn(&mut Option<T>),
}

impl<T> Opaque<T> {
    pub(crate) fn new(value: T) -> Self {
        Self { value: ManuallyDrop::new(Some(value)), clear: |value| *value = None }
    }
}

impl<T> Deref for Opaque<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.value.as_ref().expect("only dropping clears the value")
    }
}

impl<T> DerefMut for Opaque<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.value.as_mut().expect("only dropping clears the value")
    }
}

impl<T> Drop for Opaque<T> {
    fn drop(&mut self) {
        (self.clear)(&mut self.value);
    }
}
