//! Idle, header and write timeouts for client connections.
//!
//! hyper's header timeout starts at the end of the last response, so it cannot distinguish an idle client from one
//! that sends its headers a byte a minute. [`Patient`] can, and needs no timer per request: its timer is reset only
//! when it fires or when headers arrive in pieces.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, AtomicU32, AtomicU64, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep, sleep_until};

use crate::target::{Lines, TargetFlags};

/// The idle timeout between requests. Google's load balancers keep connections for 600 s, and closing one first can
/// race with a request (cloud.google.com/load-balancing/docs/https, "Timeouts and retries", recommends 620).
pub(crate) const IDLE: Duration = Duration::from_secs(620);
/// The timeout from the first to the last byte of a request's headers. It matches the server's.
pub(crate) const HEADERS: Duration = Duration::from_secs(10);
/// The time within which a new client usually sends its first request.
const FIRST: Duration = Duration::from_secs(2);
/// How long a client may go without reading any of a response.
const STALL: Duration = Duration::from_secs(30);

/// A connection's activity, shared between its I/O and its requests.
pub(crate) struct Activity {
    began: Instant,
    requests: AtomicU32,
    /// Microseconds from `began` to just after the end of the last request.
    rests_since: AtomicU64,
    /// The flags of the next request's target.
    target: AtomicU8,
}

impl Activity {
    /// Starts tracking a new connection.
    pub(crate) fn new() -> Arc<Self> {
        let (requests, rests_since) = (AtomicU32::new(0), AtomicU64::new(0));
        Arc::new(Self { began: Instant::now(), requests, rests_since, target: AtomicU8::new(0) })
    }

    /// Returns whether the parser truncated the target of the request just received.
    pub(crate) fn target_was_cut(&self) -> bool {
        let (cut, seen) = TargetFlags(self.target.load(Ordering::Relaxed)).next();
        self.target.store(seen.0, Ordering::Relaxed);
        cut
    }

    /// Marks a request as active until the returned value is dropped.
    pub(crate) fn serve(self: &Arc<Self>) -> Serving {
        self.requests.fetch_add(1, Ordering::Relaxed);
        Serving(Arc::clone(self))
    }

    /// Waits until a new connection has had time to send its first request.
    pub(crate) async fn has_settled(&self) {
        let asked = self.requests.load(Ordering::Relaxed) > 0
            || self.rests_since.load(Ordering::Relaxed) > 0;
        if !asked {
            sleep_until(self.began + FIRST).await;
        }
    }

    /// Returns when the connection became idle, or `None` while a request is active.
    fn rests_since(&self) -> Option<Instant> {
        let rests = self.requests.load(Ordering::Relaxed) == 0;
        let since = Duration::from_micros(self.rests_since.load(Ordering::Relaxed));
        rests.then(|| self.began + since)
    }
}

/// A request that is being served.
pub(crate) struct Serving(Arc<Activity>);

impl Drop for Serving {
    fn drop(&mut self) {
        let now = u64::try_from(self.0.began.elapsed().as_micros()).unwrap_or(u64::MAX);
        // Rounded up, so that the bytes of this request count as earlier however fast it was.
        self.0.rests_since.store(now.saturating_add(1), Ordering::Relaxed);
        self.0.requests.fetch_sub(1, Ordering::Relaxed);
    }
}

/// A connection that fails with [`io::ErrorKind::TimedOut`] when its client is too slow.
pub(crate) struct Patient<T> {
    io: T,
    activity: Arc<Activity>,
    headers: Duration,
    /// When the first bytes after the last request arrived.
    bytes_since: Option<Instant>,
    clock: Pin<Box<Sleep>>,
    stall: Option<Pin<Box<Sleep>>>,
    /// Inspects HTTP/1 request lines.
    lines: Option<Lines>,
}

impl<T> Patient<T> {
    /// Wraps `io`. `headers` is the timeout for one request's headers.
    pub(crate) fn new(io: T, activity: Arc<Activity>, headers: Duration) -> Self {
        let clock = Box::pin(sleep(IDLE));
        Self { io, activity, headers, bytes_since: None, clock, stall: None, lines: None }
    }

    /// Enables inspection of HTTP/1 request lines.
    pub(crate) fn with_lines(self) -> Self {
        Self { lines: Some(Lines::default()), ..self }
    }

    /// Records received bytes.
    fn note(&mut self, bytes: &[u8]) {
        let rests = self.activity.requests.load(Ordering::Relaxed) == 0;
        if rests {
            self.deadline();
        }
        let begins = rests && self.bytes_since.is_none();
        if begins {
            self.bytes_since = Some(Instant::now());
        }
        if let Some(lines) = &mut self.lines {
            let target = &self.activity.target;
            if begins {
                lines.begin();
                target.store(0, Ordering::Relaxed);
            }
            let seen = lines.look(bytes, TargetFlags(target.load(Ordering::Relaxed)));
            target.store(seen.0, Ordering::Relaxed);
        }
    }

    /// Returns the read deadline, or `None` while a request is active.
    fn deadline(&mut self) -> Option<Instant> {
        let rests_since = self.activity.rests_since()?;
        // Bytes received before the last request finished belong to that request.
        self.bytes_since = self.bytes_since.filter(|since| *since >= rests_since);
        Some(match self.bytes_since {
            Some(since) => since + self.headers,
            None => rests_since + IDLE,
        })
    }

    fn poll_patience(&mut self, cx: &mut Context<'_>) -> Poll<io::Error> {
        let Some(deadline) = self.deadline() else { return Poll::Pending };
        if self.clock.deadline() > deadline {
            self.clock.as_mut().reset(deadline);
        }
        loop {
            ready!(self.clock.as_mut().poll(cx));
            if Instant::now() >= deadline {
                return Poll::Ready(io::ErrorKind::TimedOut.into());
            }
            self.clock.as_mut().reset(deadline);
        }
    }

    /// Fails a write that has been pending for too long.
    fn poll_stall<R>(
        &mut self,
        cx: &mut Context<'_>,
        written: Poll<io::Result<R>>,
    ) -> Poll<io::Result<R>> {
        if written.is_ready() {
            self.stall = None;
            return written;
        }
        let stall = self.stall.get_or_insert_with(|| Box::pin(sleep(STALL)));
        ready!(stall.as_mut().poll(cx));
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for Patient<T> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = &mut *self;
        let before = buf.filled().len();
        match Pin::new(&mut this.io).poll_read(cx, buf) {
            Poll::Ready(read) => {
                this.note(&buf.filled()[before..]);
                Poll::Ready(read)
            }
            Poll::Pending => this.poll_patience(cx).map(Err),
        }
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for Patient<T> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.io).poll_write(cx, buf);
        self.poll_stall(cx, written)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.io).poll_write_vectored(cx, bufs);
        self.poll_stall(cx, written)
    }

    fn is_write_vectored(&self) -> bool {
        self.io.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let flushed = Pin::new(&mut self.io).poll_flush(cx);
        self.poll_stall(cx, flushed)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let shut = Pin::new(&mut self.io).poll_shutdown(cx);
        self.poll_stall(cx, shut)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};

    fn patient(size: usize) -> (Patient<tokio::io::DuplexStream>, tokio::io::DuplexStream) {
        let (ours, theirs) = duplex(size);
        (Patient::new(ours, Activity::new(), HEADERS), theirs)
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_may_idle_longer_than_a_load_balancer_does() {
        let (mut io, _client) = patient(64);
        let began = Instant::now();
        let ended = io.read_u8().await.unwrap_err();
        assert_eq!(ended.kind(), io::ErrorKind::TimedOut);
        assert!(began.elapsed() > Duration::from_secs(600));
    }

    #[tokio::test(start_paused = true)]
    async fn headers_may_take_ten_seconds_from_their_first_byte() {
        let (mut io, mut client) = patient(64);
        tokio::time::sleep(Duration::from_secs(60)).await;
        let began = Instant::now();
        let slow = async {
            loop {
                if client.write_u8(b'x').await.is_err() {
                    break;
                }
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
        };
        let reads = async { while io.read_u8().await.is_ok() {} };
        tokio::select! { () = slow => {}, () = reads => {} }
        assert_eq!(began.elapsed().as_secs(), HEADERS.as_secs());
    }

    #[tokio::test(start_paused = true)]
    async fn no_timeout_applies_while_a_request_is_being_served() {
        let (mut io, mut client) = patient(64);
        client.write_u8(b'x').await.unwrap();
        io.read_u8().await.unwrap();
        let serving = io.activity.serve();
        let waits = Duration::from_secs(3600);
        assert!(tokio::time::timeout(waits, io.read_u8()).await.is_err());
        drop(serving);
        let began = Instant::now();
        assert!(io.read_u8().await.is_err());
        assert_eq!(began.elapsed().as_secs(), IDLE.as_secs());
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_may_idle_after_an_instantaneous_request() {
        let (mut io, mut client) = patient(64);
        client.write_u8(b'x').await.unwrap();
        io.read_u8().await.unwrap();
        drop(io.activity.serve());
        let began = Instant::now();
        assert!(io.read_u8().await.is_err());
        assert_eq!(began.elapsed().as_secs(), IDLE.as_secs());
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_that_reads_nothing_times_out() {
        let (mut io, _client) = patient(4);
        let began = Instant::now();
        assert!(io.write_all(b"more than fits").await.is_err());
        assert_eq!(began.elapsed().as_secs(), STALL.as_secs());
    }
}
