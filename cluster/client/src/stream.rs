//! Pages as a stream of their items.
//! The request for a page is kept in the stream, so a caller that stops waiting loses nothing.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use stormglass_model::outcome::Error;
use stormglass_world::any::BoxFuture;

/// One page, and the request for the next unless it is the last.
pub(crate) struct Page<T> {
    pub(crate) items: Result<Vec<T>, Error>,
    pub(crate) next: Option<BoxFuture<'static, Page<T>>>,
}

/// The items of a scan, a query or a feed. A page is read when the previous one is used up.
///
/// It is a [`futures_core::Stream`], and has the usual methods itself. Waiting for an item is cancel safe.
#[must_use = "a stream reads nothing until it is polled"]
pub struct Stream<T> {
    items: std::vec::IntoIter<T>,
    next: Option<BoxFuture<'static, Page<T>>>,
}

impl<T> Stream<T> {
    pub(crate) fn new(first: BoxFuture<'static, Page<T>>) -> Self {
        Self { items: Vec::new().into_iter(), next: Some(first) }
    }

    /// The next item or error; `None` at the end.
    pub async fn next(&mut self) -> Option<Result<T, Error>> {
        poll_fn(|context| self.poll_item(context)).await
    }

    /// Like [`Stream::next`], for use with `?`.
    pub async fn try_next(&mut self) -> Result<Option<T>, Error> {
        self.next().await.transpose()
    }

    /// All remaining items, or the first error.
    pub async fn into_vec(mut self) -> Result<Vec<T>, Error> {
        let mut items = Vec::new();
        while let Some(item) = self.try_next().await? {
            items.push(item);
        }
        Ok(items)
    }

    fn poll_item(&mut self, context: &mut Context<'_>) -> Poll<Option<Result<T, Error>>> {
        loop {
            if let Some(item) = self.items.next() {
                return Poll::Ready(Some(Ok(item)));
            }
            let Some(request) = &mut self.next else { return Poll::Ready(None) };
            let page = ready!(request.as_mut().poll(context));
            self.next = page.next;
            self.items = page.items?.into_iter();
        }
    }
}

impl<T: Unpin> futures_core::Stream for Stream<T> {
    type Item = Result<T, Error>;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.get_mut().poll_item(context)
    }
}
