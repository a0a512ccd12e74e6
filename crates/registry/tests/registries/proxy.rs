//! A proxy that injects faults between the client and a registry.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;

use crate::sample::HERE;

/// A recorded request.
#[derive(Debug, Clone)]
pub(crate) struct Seen {
    /// `GET /v2/…`
    pub(crate) line: String,
    /// In lower case.
    pub(crate) headers: String,
    /// The number of body bytes received.
    pub(crate) body: usize,
}

/// The action to take on a request.
#[derive(Debug, Clone)]
pub(crate) enum Act {
    Pass,
    /// Closes the connection after this many request body bytes, without forwarding them.
    CutRequest(usize),
    /// Like `CutRequest`, but forwards them.
    CutBoth(usize),
    /// Closes the connection after this many response bytes.
    CutAnswer(usize),
    /// Responds directly with this head: the text after `HTTP/1.1 `, up to the empty line.
    Answer(String),
    /// Like `Answer`, with a body.
    Body(String, String),
    /// Replaces the first string with the second, of equal length, in the response's head and body.
    Replace(String, String),
    /// Forwards at most 64 KiB of the response in each interval.
    Slow(Duration),
}

/// A running proxy, which stops when dropped.
pub(crate) struct Proxy {
    pub(crate) address: SocketAddr,
    seen: Arc<Mutex<Vec<Seen>>>,
    task: JoinHandle<()>,
}

impl Proxy {
    /// Starts a proxy that buffers whole requests, as nginx does by default. `rule` sees the request line and headers.
    pub(crate) async fn start(
        registry: SocketAddr,
        rule: impl Fn(&Seen) -> Act + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind((HERE, 0)).await.unwrap();
        let address = listener.local_addr().unwrap();
        let seen = Arc::new(Mutex::new(Vec::new()));
        let (rule, noted) = (Arc::new(rule), seen.clone());
        let task = tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                let (rule, noted) = (rule.clone(), noted.clone());
                // Broken connections are expected here.
                tokio::spawn(async move { drop(serve(client, registry, &*rule, &noted).await) });
            }
        });
        Self { address, seen, task }
    }

    pub(crate) fn seen(&self) -> Vec<Seen> {
        self.seen.lock().unwrap().clone()
    }

    /// Returns the number of blob bytes uploaded.
    pub(crate) fn uploaded(&self) -> usize {
        let seen = self.seen();
        seen.iter().filter(|it| it.line.contains("/uploads/")).map(|it| it.body).sum()
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Returns a closure that is true only for call number `which`, counted from 1.
pub(crate) fn only(which: usize) -> impl Fn() -> bool + Send + Sync {
    let count = AtomicUsize::new(0);
    move || count.fetch_add(1, Ordering::Relaxed) + 1 == which
}

/// Returns a closure that is true for the first `times` calls.
pub(crate) fn first(times: usize) -> impl Fn() -> bool + Send + Sync {
    let count = AtomicUsize::new(0);
    move || count.fetch_add(1, Ordering::Relaxed) < times
}

/// Reads up to `most` bytes of a chunked body (RFC 9112, 7.1). Returns the raw bytes and the decoded length.
async fn chunks(client: &mut TcpStream, most: usize) -> std::io::Result<(Vec<u8>, usize)> {
    let (mut raw, mut count) = (Vec::new(), 0);
    while count < most {
        let begin = raw.len();
        while !raw[begin..].ends_with(b"\r\n") {
            raw.push(client.read_u8().await?);
        }
        let size = std::str::from_utf8(&raw[begin..]).unwrap().trim();
        let size = usize::from_str_radix(size, 16).unwrap();
        let end = raw.len();
        raw.resize(end + size + 2, 0);
        client.read_exact(&mut raw[end..]).await?;
        count += size;
        if size == 0 {
            break;
        }
    }
    Ok((raw, count))
}

/// Serves one request on a connection.
async fn serve(
    mut client: TcpStream,
    registry: SocketAddr,
    rule: &(dyn Fn(&Seen) -> Act + Send + Sync),
    noted: &Mutex<Vec<Seen>>,
) -> std::io::Result<()> {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        head.push(client.read_u8().await?);
        if !head[0].is_ascii_uppercase() {
            // The client is attempting TLS.
            return Ok(());
        }
    }
    let text = String::from_utf8_lossy(&head).into_owned();
    let (line, headers) = text.split_once("\r\n").unwrap();
    let length = headers.to_lowercase();
    let length = length.lines().find_map(|it| it.strip_prefix("content-length: ")?.parse().ok());
    let length: usize = length.unwrap_or(0);
    let mut seen = Seen { line: line.to_owned(), headers: headers.to_lowercase(), body: 0 };
    let act = rule(&seen);
    let most = match act {
        Act::CutRequest(most) | Act::CutBoth(most) => most.min(length),
        Act::Answer(_) | Act::Body(..) => 0,
        _ => length,
    };
    let body = if seen.headers.contains("transfer-encoding: chunked") {
        let most = match act {
            Act::CutRequest(most) | Act::CutBoth(most) => most,
            Act::Answer(_) | Act::Body(..) => 0,
            _ => usize::MAX,
        };
        let (raw, count) = chunks(&mut client, most).await?;
        seen.body = count;
        raw
    } else {
        let mut body = vec![0; most];
        client.read_exact(&mut body).await?;
        seen.body = most;
        body
    };
    noted.lock().unwrap().push(seen);
    match &act {
        Act::CutRequest(_) => return Ok(()),
        Act::Answer(_) | Act::Body(..) => {
            let (head, body) = match &act {
                Act::Answer(head) => (head.as_str(), ""),
                Act::Body(head, body) => (head.as_str(), body.as_str()),
                _ => return Ok(()),
            };
            let length = body.len();
            let answer = format!(
                "HTTP/1.1 {head}\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n{body}"
            );
            client.write_all(answer.as_bytes()).await?;
            client.shutdown().await?;
            // Drain the request, or closing the socket would discard the response.
            let mut rest = [0; 65536];
            while client.read(&mut rest).await? > 0 {}
            return Ok(());
        }
        _ => {}
    }
    let mut registry = TcpStream::connect(registry).await?;
    registry.write_all(text.replacen("\r\n", "\r\nconnection: close\r\n", 1).as_bytes()).await?;
    registry.write_all(&body).await?;
    if matches!(act, Act::CutBoth(_)) {
        return Ok(());
    }
    let mut left = if let Act::CutAnswer(most) = act { most } else { usize::MAX };
    let mut buffer = vec![0; 65536];
    while left > 0 {
        let read = registry.read(&mut buffer).await?;
        if read == 0 {
            break;
        }
        let mut bytes = buffer[..read.min(left)].to_vec();
        left -= bytes.len();
        if let Act::Replace(from, to) = &act {
            assert_eq!(from.len(), to.len());
            while let Some(at) = bytes.windows(from.len()).position(|it| it == from.as_bytes()) {
                bytes[at..at + to.len()].copy_from_slice(to.as_bytes());
            }
        }
        if let Act::Slow(pause) = act {
            tokio::time::sleep(pause).await;
        }
        client.write_all(&bytes).await?;
    }
    client.shutdown().await
}
