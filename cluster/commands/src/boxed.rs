//! Keeps the future of a command apart from the one that dispatches to it.
//! Nested futures are inlined into one large function, and each level repeats the code that drops them.

use std::pin::Pin;

#[inline(never)]
pub(crate) fn boxed<'a, T>(future: impl Future<Output = T> + 'a) -> Pin<Box<dyn Future<Output = T> + 'a>> {
    Box::pin(future)
}
