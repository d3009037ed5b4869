//! Reads ahead of TLS while much is coming.
//!
//! rustls asks a socket for 4 KiB at a time, which is 256 system calls for a full request. A buffer for good would be memory that
//! every idle connection holds; this one is there from a read that was filled until the socket has no more.

use std::io;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, ReadBuf};

const AHEAD_BYTES: usize = 64 << 10;

/// See the module.
pub(super) struct ReadAhead<S> {
    stream: S,
    /// Without capacity while nothing is read ahead.
    buffer: Vec<u8>,
    taken: usize,
}

impl<S> ReadAhead<S> {
    pub(super) fn new(stream: S) -> Self {
        Self {
            stream,
            buffer: Vec::new(),
            taken: 0,
        }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for ReadAhead<S> {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        out: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        if this.buffer.capacity() == 0 {
            ready!(Pin::new(&mut this.stream).poll_read(context, out))?;
            if out.remaining() == 0 {
                this.buffer.reserve_exact(AHEAD_BYTES);
            }
            return Poll::Ready(Ok(()));
        }
        if this.taken == this.buffer.len() {
            this.taken = 0;
            let mut buffer = std::mem::take(&mut this.buffer);
            buffer.clear();
            ready!(pin!(this.stream.read_buf(&mut buffer)).poll(context))?;
            this.buffer = buffer;
        }
        let rest = &this.buffer[this.taken..];
        let count = rest.len().min(out.remaining());
        out.put_slice(&rest[..count]);
        this.taken += count;
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for ReadAhead<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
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
    #![allow(clippy::unwrap_used)]
    use std::task::Waker;

    use tokio::io::AsyncWriteExt as _;

    use super::*;

    #[tokio::test]
    async fn every_byte_comes_in_order_and_a_silent_connection_holds_no_memory() {
        let (mut other, stream) = tokio::io::duplex(1 << 20);
        let mut stream = ReadAhead::new(stream);
        let mut piece = [0; 4_096];
        for length in [1, 4_096, 4_097, 4_096 + AHEAD_BYTES, 300_000, 7] {
            let sent: Vec<u8> = (0..length).map(|at| (at % 251) as u8).collect();
            other.write_all(&sent).await.unwrap();
            let mut read = vec![];
            while read.len() < length {
                let count = stream.read(&mut piece).await.unwrap();
                read.extend_from_slice(&piece[..count]);
            }
            assert_eq!(read, sent);
            assert_eq!(stream.buffer.is_empty(), length <= piece.len());
            let context = &mut Context::from_waker(Waker::noop());
            assert!(pin!(stream.read(&mut piece)).poll(context).is_pending());
            assert_eq!(stream.buffer.capacity(), 0);
        }
        other.write_all(&[1; 5_000]).await.unwrap();
        drop(other);
        assert_eq!(stream.read_to_end(&mut vec![]).await.unwrap(), 5_000);
    }
}
