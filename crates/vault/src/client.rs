//! A client of one server.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::TryStreamExt;
use futures_util::stream::poll_fn;
use http::{HeaderValue, Method, Request, Response, header};
use http_body_util::{BodyExt, Full, Limited, StreamBody};
use hyper::body::{Frame, Incoming};
use rustls::ClientConfig;
use rustls::client::Resumption;
use rustls_pki_types::ServerName as TlsName;
use tokio::sync::{Mutex, mpsc};
use tokio::time::timeout;
use vaultyard_model::observed::Health;
use vaultyard_model::port::server::CallError;
use vaultyard_model::{Address, Secret, Software};
use zeroize::Zeroizing;

use crate::Authorised;
use crate::call::{Call, DEADLINE, VaultResponse};
use crate::connection::{Carried, Connection, SendError, Transport};

/// The maximum response size, in bytes. The largest expected response is a list of accessors.
const LARGEST_ANSWER: usize = 16 * 1024 * 1024;
/// The initial capacity of the response buffer, in bytes.
const FIRST_ROOM: usize = 8 * 1024;

/// The address and TLS settings of a server's listener.
pub struct Endpoint {
    /// Its API address.
    pub address: Address,
    /// The name that its certificate must have.
    pub tls_name: TlsName<'static>,
    /// The trusted CAs, and the client certificate to present if the server requests one.
    pub tls: Arc<ClientConfig>,
}

/// A client of one server: keeps one connection alive and reuses it.
pub struct Client {
    way: Transport,
    software: Software,
    host: HeaderValue,
    idle: Mutex<Option<Connection>>,
    /// The last health that the server reported.
    said: std::sync::Mutex<Option<Health>>,
}

impl Client {
    /// Creates a client that connects over TLS.
    pub fn new(endpoint: Endpoint) -> Self {
        let Endpoint { address, tls_name, tls } = endpoint;
        let mut config = ClientConfig::clone(&tls);
        // A resumed session reuses the first session's client certificate, which may have expired.
        config.resumption = Resumption::disabled();
        Self::over(Transport::Tls { address, name: tls_name, config: Arc::new(config) })
    }

    /// Sets the server software. The default is OpenBao.
    #[must_use]
    pub fn for_software(self, software: Software) -> Self {
        Self { software, ..self }
    }

    /// Returns a client of the same server with its own connection.
    #[must_use]
    pub fn duplicate(&self) -> Self {
        Self::over(self.way.clone()).for_software(self.software)
    }

    /// Returns the server software.
    pub fn software(&self) -> Software {
        self.software
    }

    /// Creates a client for the server's Unix socket. It uses no TLS, because only the server's user can enter the
    /// socket's directory.
    pub fn unix(socket: PathBuf) -> Self {
        Self::over(Transport::Unix { socket })
    }

    /// Returns the ID of the process that listens on the Unix socket.
    ///
    /// # Errors
    /// The client does not use a socket, cannot connect, or is in another PID namespace.
    pub async fn peer_process(&self) -> std::io::Result<i32> {
        let Transport::Unix { socket } = &self.way else {
            return Err(std::io::ErrorKind::Unsupported.into());
        };
        let id =
            tokio::net::UnixStream::connect(socket).await?.peer_cred()?.pid().filter(|id| *id > 0);
        id.ok_or_else(|| std::io::Error::other("the server's process is not visible from here"))
    }

    fn over(way: Transport) -> Self {
        let host = HeaderValue::from_str(&way.host())
            .unwrap_or_else(|_| HeaderValue::from_static("localhost"));
        let (idle, said) = (Mutex::new(None), std::sync::Mutex::default());
        Self { way, software: Software::OpenBao, host, idle, said }
    }

    /// Returns the last health that the server reported.
    pub(crate) fn said(&self) -> std::sync::MutexGuard<'_, Option<Health>> {
        self.said.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    /// Returns a client for calls authenticated with `token`.
    pub fn with_token<'a>(&'a self, token: &'a Secret) -> Authorised<'a> {
        Authorised::new(self, token)
    }

    /// Sends a call and reads the whole response, regardless of its status.
    pub(crate) async fn send(&self, call: Call<'_>) -> Result<VaultResponse, CallError> {
        let sent = AtomicBool::new(false);
        match timeout(call.deadline, self.exchange(&call, &sent)).await {
            Ok(result) => result,
            Err(_) => Err(late(call.deadline, sent.load(Ordering::Relaxed))),
        }
    }

    /// Sends a call and expects a 2xx.
    pub(crate) async fn ask(&self, call: Call<'_>) -> Result<VaultResponse, CallError> {
        self.send(call).await?.success()
    }

    /// Sends a call on a new connection and streams the body of a 2xx response to `to`. The deadline applies to each
    /// step, not to the total. Dropping the receiver stops the download without an error.
    pub(crate) async fn download(
        &self,
        call: Call<'_>,
        to: mpsc::Sender<Bytes>,
    ) -> Result<(), CallError> {
        let by = call.deadline;
        let mut connection = timeout(by, self.connect()).await.map_err(|_| late(by, false))??;
        let sent = timeout(by, connection.send(self.request(&call)?)).await;
        let response = sent.map_err(|_| late(by, true))?.map_err(Failed::from)?;
        if !response.status().is_success() {
            let answer = timeout(by, whole(response)).await.map_err(|_| late(by, true))?;
            return Err(answer?.refused());
        }
        let mut body = response.into_body();
        loop {
            let Some(frame) = timeout(by, body.frame()).await.map_err(|_| late(by, true))? else {
                return Ok(());
            };
            let frame = frame.map_err(|wrong| CallError::NoAnswer(wrong.to_string()))?;
            if let Ok(piece) = frame.into_data()
                && to.send(piece).await.is_err()
            {
                return Ok(());
            }
        }
    }

    /// Sends a call on a new connection, streaming `pieces` as the body, and expects a 2xx. An error in `pieces` aborts
    /// the connection, so the server never accepts a truncated body. The deadline applies to the total.
    pub(crate) async fn upload(
        &self,
        call: Call<'_>,
        mut pieces: mpsc::Receiver<io::Result<Bytes>>,
    ) -> Result<VaultResponse, CallError> {
        let by = call.deadline;
        let mut connection =
            timeout(DEADLINE, self.connect()).await.map_err(|_| late(DEADLINE, false))??;
        let pieces = poll_fn(move |context| pieces.poll_recv(context)).map_ok(Frame::data);
        let request = self.carrying(&call, StreamBody::new(pieces).boxed_unsync())?;
        let answered = timeout(by, async { whole(connection.send(request).await?).await }).await;
        answered.map_err(|_| late(by, true))??.success()
    }

    async fn connect(&self) -> Result<Connection, CallError> {
        let connected = self.way.connect().await;
        connected.map_err(|wrong| CallError::Unreachable(wrong.to_string()))
    }

    /// Closes the idle connection.
    pub(crate) async fn hang_up(&self) {
        *self.idle.lock().await = None;
    }

    async fn exchange(
        &self,
        call: &Call<'_>,
        sent: &AtomicBool,
    ) -> Result<VaultResponse, CallError> {
        if let Some(mut connection) = self.take_idle(call).await {
            sent.store(true, Ordering::Relaxed);
            match self.on(&mut connection, call).await {
                Ok(answer) => return Ok(self.keep(connection, answer).await),
                // An idle connection may have died unnoticed. Retry unsent requests and reads on a new one.
                Err(Failed::NotSent(_)) => {}
                Err(Failed::Sent(_)) if call.only_reads() => {}
                Err(failed) => return Err(failed.into()),
            }
            sent.store(false, Ordering::Relaxed);
        }
        let mut connection = self.connect().await?;
        sent.store(true, Ordering::Relaxed);
        let answer = self.on(&mut connection, call).await?;
        Ok(self.keep(connection, answer).await)
    }

    async fn take_idle(&self, call: &Call<'_>) -> Option<Connection> {
        if call.fresh_connection {
            return None;
        }
        let mut connection = self.idle.lock().await.take()?;
        connection.is_usable().await.then_some(connection)
    }

    async fn keep(&self, connection: Connection, answer: VaultResponse) -> VaultResponse {
        *self.idle.lock().await = Some(connection);
        answer
    }

    async fn on(
        &self,
        connection: &mut Connection,
        call: &Call<'_>,
    ) -> Result<VaultResponse, Failed> {
        whole(connection.send(self.request(call)?).await?).await
    }

    fn request(&self, call: &Call<'_>) -> Result<Request<Carried>, Failed> {
        let body = match &call.body {
            Some(json) => Full::new(Bytes::from_owner(json.clone())),
            None => Full::default(),
        };
        let mut request =
            self.carrying(call, body.map_err(|never| match never {}).boxed_unsync())?;
        // hyper omits the header for an empty body, and Google's load balancers refuse that.
        if call.body.is_none() && [Method::PUT, Method::POST, Method::PATCH].contains(&call.method)
        {
            request.headers_mut().insert(header::CONTENT_LENGTH, 0.into());
        }
        Ok(request)
    }

    fn carrying(&self, call: &Call<'_>, body: Carried) -> Result<Request<Carried>, Failed> {
        let mut request = Request::builder()
            .method(call.method.clone())
            .uri(format!("/v1/{}", call.path))
            .header(header::HOST, self.host.clone())
            .header("X-Vault-Request", "true");
        if let Some(token) = call.token {
            let mut value = HeaderValue::from_bytes(token.expose())
                .map_err(|_| Failed::NotSent("the token is not a valid header value".to_owned()))?;
            value.set_sensitive(true);
            request = request.header("X-Vault-Token", value);
        }
        if call.only_here {
            request = request.header("X-Vault-No-Request-Forwarding", "1");
        }
        request.body(body).map_err(|wrong| Failed::NotSent(wrong.to_string()))
    }
}

/// Reads a whole response.
async fn whole(response: Response<Incoming>) -> Result<VaultResponse, Failed> {
    let status = response.status().as_u16();
    let mut body = Limited::new(response.into_body(), LARGEST_ANSWER);
    let mut bytes = Zeroizing::new(Vec::with_capacity(FIRST_ROOM));
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|wrong| Failed::Sent(wrong.to_string()))?;
        if let Ok(data) = frame.into_data() {
            bytes.extend_from_slice(&data);
        }
    }
    Ok(VaultResponse { status, body: bytes })
}

fn late(deadline: Duration, sent: bool) -> CallError {
    if sent {
        CallError::NoAnswer(format!("timed out after {} ms", deadline.as_millis()))
    } else {
        CallError::Unreachable(format!("no connection within {} ms", deadline.as_millis()))
    }
}

/// Why one attempt on one connection got no response.
enum Failed {
    NotSent(String),
    Sent(String),
}

impl From<SendError> for Failed {
    fn from(error: SendError) -> Self {
        match error {
            SendError::NotSent(wrong) => Self::NotSent(wrong.to_string()),
            SendError::Sent(wrong) => Self::Sent(wrong.to_string()),
        }
    }
}

impl From<Failed> for CallError {
    fn from(failed: Failed) -> Self {
        match failed {
            Failed::NotSent(why) => Self::Unreachable(why),
            Failed::Sent(why) => Self::NoAnswer(why),
        }
    }
}

#[cfg(test)]
mod tests;
