//! Type-erased tasks.
//!
//! A task's result travels through the implementation's handle as a `Box<dyn Any>`, which for `()` allocates nothing. Cancellation,
//! panics and the moment at which an unclaimed result is dropped are therefore the implementation's.

use std::any::Any;
use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;

use parking_lot::Mutex;

use super::future::map;
use super::{BoxFuture, downcast};
use crate::{TaskEnd, TaskHandle, Tasks};

type AnyOutput = Box<dyn Any + Send>;

/// [`Tasks`] of any type.
#[derive(Clone)]
pub struct AnyTasks(Arc<dyn DynTasks>);

impl AnyTasks {
    /// Erases the type of `tasks`.
    pub fn new(tasks: impl Tasks) -> Self {
        match downcast::<Self>(&tasks) {
            Some(erased) => erased.clone(),
            None => Self(Arc::new(tasks)),
        }
    }

    /// Like `spawn`, without the handle and its allocation.
    pub fn spawn_detached(&self, name: &'static str, future: impl Future<Output = ()> + Send + 'static) {
        self.0.spawn_detached(name, Box::pin(future));
    }
}

impl Tasks for AnyTasks {
    type Handle<T: Send + 'static> = AnyTaskHandle<T>;

    fn spawn<F>(&self, name: &'static str, future: F) -> AnyTaskHandle<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        AnyTaskHandle::new(self.0.spawn(name, map(future, erase_output)))
    }

    fn spawn_eager(&self, name: &'static str, future: impl Future<Output = ()> + Send + 'static) {
        self.0.spawn_eager(name, Box::pin(future));
    }

    fn spawn_io(&self, name: &'static str, future: impl Future<Output = ()> + Unpin + Send + 'static) {
        self.0.spawn_io(name, Box::pin(future));
    }

    fn spawn_background<F>(&self, name: &'static str, future: F) -> AnyTaskHandle<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        AnyTaskHandle::new(self.0.spawn_background(name, map(future, erase_output)))
    }
}

fn erase_output<T: Send + 'static>(output: T) -> AnyOutput {
    Box::new(output)
}

/// A task of [`AnyTasks`]. Dropping the handle detaches the task.
pub struct AnyTaskHandle<T> {
    /// The mutex makes the handle `Sync`, which `TaskHandle` does not require of an implementation.
    handle: Mutex<Box<dyn DynTaskHandle>>,
    output: PhantomData<fn() -> T>,
}

impl<T> AnyTaskHandle<T> {
    fn new(handle: Box<dyn DynTaskHandle>) -> Self {
        Self { handle: Mutex::new(handle), output: PhantomData }
    }
}

impl<T> fmt::Debug for AnyTaskHandle<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("AnyTaskHandle")
    }
}

impl<T: Send + 'static> TaskHandle<T> for AnyTaskHandle<T> {
    fn cancel(&self) {
        self.handle.lock().cancel();
    }

    fn join(self) -> impl Future<Output = Result<T, TaskEnd>> + Send {
        let joined = self.handle.into_inner().join();
        async move { Ok(*joined.await?.downcast().expect("a handle has the output type of its task")) }
    }
}

/// The dyn-compatible form of [`Tasks`].
trait DynTasks: Send + Sync {
    fn spawn(&self, name: &'static str, future: BoxFuture<'static, AnyOutput>) -> Box<dyn DynTaskHandle>;
    fn spawn_detached(&self, name: &'static str, future: BoxFuture<'static, ()>);
    fn spawn_eager(&self, name: &'static str, future: BoxFuture<'static, ()>);
    fn spawn_io(&self, name: &'static str, future: BoxFuture<'static, ()>);
    fn spawn_background(&self, name: &'static str, future: BoxFuture<'static, AnyOutput>) -> Box<dyn DynTaskHandle>;
}

impl<T: Tasks> DynTasks for T {
    fn spawn(&self, name: &'static str, future: BoxFuture<'static, AnyOutput>) -> Box<dyn DynTaskHandle> {
        Box::new(Tasks::spawn(self, name, future))
    }

    fn spawn_detached(&self, name: &'static str, future: BoxFuture<'static, ()>) {
        drop(Tasks::spawn(self, name, future));
    }

    fn spawn_eager(&self, name: &'static str, future: BoxFuture<'static, ()>) {
        Tasks::spawn_eager(self, name, future);
    }

    fn spawn_io(&self, name: &'static str, future: BoxFuture<'static, ()>) {
        Tasks::spawn_io(self, name, future);
    }

    fn spawn_background(&self, name: &'static str, future: BoxFuture<'static, AnyOutput>) -> Box<dyn DynTaskHandle> {
        Box::new(Tasks::spawn_background(self, name, future))
    }
}

/// The dyn-compatible form of [`TaskHandle`].
trait DynTaskHandle: Send {
    fn cancel(&self);
    fn join(self: Box<Self>) -> BoxFuture<'static, Result<AnyOutput, TaskEnd>>;
}

impl<H: TaskHandle<AnyOutput> + 'static> DynTaskHandle for H {
    fn cancel(&self) {
        TaskHandle::cancel(self);
    }

    fn join(self: Box<Self>) -> BoxFuture<'static, Result<AnyOutput, TaskEnd>> {
        Box::pin(TaskHandle::join(*self))
    }
}
