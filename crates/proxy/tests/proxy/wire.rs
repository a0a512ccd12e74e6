//! Raw HTTP clients that send exact bytes and can abort at any point. Shared with the end-to-end tests.

use std::future::poll_fn;
use std::time::Duration;

use bytes::Bytes;
use h2::client::SendRequest;
use h2::{Reason, SendStream};
use http::{HeaderMap, Method, Request, Version};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;

/// The longest that one request may take.
const WITHIN: Duration = Duration::from_secs(30);

/// A request, as a client sends it.
#[derive(Debug, Clone)]
pub(crate) struct Asked {
    pub(crate) method: Method,
    pub(crate) target: String,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
    /// Whether `Content-Length` says how long the body is.
    pub(crate) has_length: bool,
    pub(crate) trailers: Option<HeaderMap>,
}

/// Where a client stops, and how.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Cut {
    /// So many bytes of the body have been sent.
    pub(crate) after: usize,
    /// The HTTP/2 reset code. If `None`, the connection is closed instead.
    pub(crate) reset: Option<Reason>,
}

/// What came back: the status and the body.
pub(crate) type Answered = (u16, Bytes);

/// A connection that speaks HTTP/1.
pub(crate) struct One(pub(crate) TlsStream<TcpStream>);

impl One {
    /// Sends a request whole and reads its answer.
    pub(crate) async fn ask(&mut self, asked: &Asked, version: Version) -> Answered {
        let (head, body) = written(asked, version);
        self.0.write_all(&head).await.unwrap();
        self.0.write_all(&body).await.unwrap();
        // TLS keeps the last records in its buffer if the socket is full.
        self.0.flush().await.unwrap();
        tokio::time::timeout(WITHIN, self.answer()).await.unwrap()
    }

    /// Sends part of a request and disconnects.
    pub(crate) async fn break_off(mut self, asked: &Asked, cut: Cut) {
        let (head, body) = written(asked, Version::HTTP_11);
        self.0.write_all(&head).await.unwrap();
        // The proxy may have rejected the body and stopped reading.
        let _ = self.0.write_all(&body[..cut.after.min(body.len() - 1)]).await;
        let _ = self.0.shutdown().await;
    }

    pub(crate) async fn write(&mut self, text: &str) {
        self.0.write_all(text.as_bytes()).await.unwrap();
        self.0.flush().await.unwrap();
    }

    pub(crate) async fn answer(&mut self) -> Answered {
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            head.push(self.0.read_u8().await.unwrap());
        }
        let head = String::from_utf8(head).unwrap().to_lowercase();
        let status = head.split(' ').nth(1).unwrap().parse().unwrap();
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
        let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
        self.0.read_exact(&mut body).await.unwrap();
        (status, body.into())
    }
}

/// A head, and a body in the form that it declares.
fn written(asked: &Asked, version: Version) -> (Vec<u8>, Vec<u8>) {
    let mut head = format!("{} {} {version:?}\r\n", asked.method, asked.target).into_bytes();
    for (name, value) in &asked.headers {
        head.extend([name.as_str().as_bytes(), b": ", value.as_bytes(), b"\r\n"].concat());
    }
    let mut line = |text: String| head.extend((text + "\r\n").as_bytes());
    match version {
        Version::HTTP_11 => line("Host: vault.test".to_owned()),
        _ => line("Connection: keep-alive".to_owned()),
    }
    if asked.has_length || version != Version::HTTP_11 {
        line(format!("Content-Length: {}\r\n", asked.body.len()));
        return (head, asked.body.to_vec());
    }
    for name in asked.trailers.iter().flat_map(HeaderMap::keys) {
        line(format!("Trailer: {name}"));
    }
    line("Transfer-Encoding: chunked\r\n".to_owned());
    let mut body = Vec::new();
    for chunk in asked.body.chunks(100_000) {
        body.extend([format!("{:x}\r\n", chunk.len()).as_bytes(), chunk, b"\r\n"].concat());
    }
    body.extend(b"0\r\n");
    for (name, value) in asked.trailers.iter().flatten() {
        body.extend([name.as_str().as_bytes(), b": ", value.as_bytes(), b"\r\n"].concat());
    }
    body.extend(b"\r\n");
    (head, body)
}

/// A connection that speaks HTTP/2.
#[derive(Clone)]
pub(crate) struct Two(SendRequest<Bytes>);

impl Two {
    pub(crate) async fn over(tls: TlsStream<TcpStream>) -> Self {
        let (sender, connection) = h2::client::handshake(tls).await.unwrap();
        tokio::spawn(connection);
        Self(sender)
    }

    fn request(asked: &Asked) -> Request<()> {
        let uri = format!("https://vault.test{}", asked.target);
        let mut request = Request::builder().method(&asked.method).uri(uri).body(()).unwrap();
        *request.headers_mut() = asked.headers.clone();
        if asked.has_length {
            request.headers_mut().insert("content-length", asked.body.len().into());
        }
        for name in asked.trailers.iter().flat_map(HeaderMap::keys) {
            request.headers_mut().append("trailer", name.clone().into());
        }
        request
    }

    /// Sends a request whole and reads its answer.
    pub(crate) async fn ask(&self, asked: &Asked) -> Answered {
        let mut sender = self.0.clone().ready().await.unwrap();
        let ends = asked.body.is_empty() && asked.trailers.is_none();
        let (answer, mut stream) = sender.send_request(Self::request(asked), ends).unwrap();
        let sends = async {
            if !ends {
                // The proxy stops reading a rejected request.
                let _ = send(&mut stream, asked.body.clone(), asked.trailers.is_none()).await;
            }
            if let Some(trailers) = &asked.trailers {
                let _ = stream.send_trailers(trailers.clone());
            }
        };
        let reads = async {
            let (head, mut body) = answer.await.unwrap().into_parts();
            let mut all = Vec::new();
            while let Some(data) = body.data().await {
                let data = data.unwrap();
                body.flow_control().release_capacity(data.len()).unwrap();
                all.extend_from_slice(&data);
            }
            (head.status.as_u16(), all.into())
        };
        tokio::time::timeout(WITHIN, async { tokio::join!(sends, reads).1 }).await.unwrap()
    }

    /// Sends a part of a request and breaks it off.
    pub(crate) async fn break_off(&self, asked: &Asked, cut: Cut) {
        let mut sender = self.0.clone().ready().await.unwrap();
        let (answer, mut stream) = sender.send_request(Self::request(asked), false).unwrap();
        let part = asked.body.slice(..cut.after);
        let _ = tokio::time::timeout(WITHIN, send(&mut stream, part, false)).await;
        match cut.reset {
            Some(reason) => stream.send_reset(reason),
            None => drop((answer, stream)),
        }
    }
}

async fn send(
    stream: &mut SendStream<Bytes>,
    mut data: Bytes,
    ends: bool,
) -> Result<(), h2::Error> {
    while !data.is_empty() {
        stream.reserve_capacity(data.len());
        while stream.capacity() == 0 {
            poll_fn(|cx| stream.poll_capacity(cx)).await.ok_or(Reason::STREAM_CLOSED)??;
        }
        let piece = data.split_to(stream.capacity().min(data.len()));
        stream.send_data(piece, false)?;
    }
    if ends { stream.send_data(Bytes::new(), true) } else { Ok(()) }
}
