//! Percent-encodes `<`, `>` and `"` in the first line of a connection. curl sends them as they were typed, as in `?where=age>=18`, and
//! hyper would answer with an empty 400.
//!
//! Only the first line is known to be a request line without parsing HTTP. Programs that reuse connections escape their URLs.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf, Bytes};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// See the module.
pub(super) struct TypedTarget<S> {
    stream: S,
    is_in_first_line: bool,
    /// Input that is escaped, and not passed on yet.
    pending: Bytes,
}

impl<S> TypedTarget<S> {
    pub(super) fn new(stream: S) -> Self {
        Self { stream, is_in_first_line: true, pending: Bytes::new() }
    }

    fn escape(&mut self, input: &[u8]) -> Bytes {
        let mut output = Vec::with_capacity(input.len());
        for byte in input {
            self.is_in_first_line &= *byte != b'\n';
            match byte {
                b'<' | b'>' | b'"' if self.is_in_first_line => output.extend(format!("%{byte:02X}").bytes()),
                _ => output.push(*byte),
            }
        }
        output.into()
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for TypedTarget<S> {
    fn poll_read(mut self: Pin<&mut Self>, context: &mut Context<'_>, into: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.pending.is_empty() {
            let before = into.filled().len();
            ready!(Pin::new(&mut self.stream).poll_read(context, into))?;
            if !self.is_in_first_line {
                return Poll::Ready(Ok(()));
            }
            self.pending = self.escape(&into.filled()[before..]);
            into.set_filled(before);
        }
        let count = self.pending.len().min(into.remaining());
        into.put_slice(&self.pending[..count]);
        self.pending.advance(count);
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for TypedTarget<S> {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncReadExt;

    use super::*;

    #[tokio::test]
    async fn only_the_first_line_is_escaped_whatever_the_size_of_the_reads() {
        for size in [1, 2, 7, 100] {
            let mut stream = TypedTarget::new(&b"GET /?a>\"b\" HTTP/1.1\r\nIf-Match: \"<\"\r\n"[..]);
            let mut read = Vec::new();
            while (&mut stream).take(size).read_buf(&mut read).await.unwrap() > 0 {}
            assert_eq!(read, b"GET /?a%3E%22b%22 HTTP/1.1\r\nIf-Match: \"<\"\r\n");
        }
    }
}
