//! Sends a DNS message to a server and reads the response.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use hickory_proto::ProtoError;
use hickory_proto::op::{Edns, Message, MessageType, Query, ResponseCode};
use hickory_proto::rr::{DNSClass, Name, RecordType};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::timeout;
use vaultyard_model::Address;

use super::tsig::{Signer, Verifier};

/// The timeout before a UDP query is resent.
const DATAGRAM: Duration = Duration::from_secs(1);
/// The number of UDP attempts.
const DATAGRAMS: u32 = 3;
/// The timeout for each TCP operation. A zone that needs longer is too large to work with.
const CONNECTION: Duration = Duration::from_secs(30);
/// The advertised UDP payload size. It avoids fragmentation on common networks.
const MAX_PAYLOAD: u16 = 1_232;
/// The maximum UDP response size, in bytes.
const LARGEST_DATAGRAM: usize = 4_096;
/// The maximum number of messages in a zone transfer, each of up to 64 KiB.
const MOST_MESSAGES: usize = 4_096;

/// An error exchanging messages with a DNS server.
#[derive(Debug, thiserror::Error)]
pub enum ExchangeError {
    /// The server's name does not resolve, or the server does not respond.
    #[error("no response from {server}")]
    Silent {
        /// The server's address.
        server: Address,
        /// The OS error.
        source: io::Error,
    },
    /// The response is invalid or does not match the request.
    #[error("invalid response from {server}")]
    Answer {
        /// The server's address.
        server: Address,
        /// The protocol error.
        source: ProtoError,
    },
    /// The server does not accept the request's signature.
    #[error("{server} rejected the request: {why}")]
    Rejected {
        /// The server's address.
        server: Address,
        /// The cause and the remedy.
        why: String,
    },
}

/// Builds a non-recursive query.
pub(super) fn question(name: &Name, kind: RecordType) -> Message {
    let mut query = Query::new();
    query.set_name(name.clone()).set_query_type(kind).set_query_class(DNSClass::IN);
    let mut message = Message::query();
    message.metadata.recursion_desired = false;
    message.add_query(query);
    let mut edns = Edns::new();
    edns.set_max_payload(MAX_PAYLOAD);
    message.edns = Some(edns);
    message
}

/// A server and its TSIG key.
#[derive(Clone, Copy)]
pub(super) struct Peer<'a> {
    pub(super) server: &'a Address,
    pub(super) signer: Option<&'a Signer>,
}

impl Peer<'_> {
    /// Sends a query. It is signed only so that a server with views answers from the key's view, so the response is not
    /// verified. Knot rejects the key for a zone that has no ACL for it; the answer to an unsigned query then counts.
    pub(super) async fn ask(&self, question: &Message) -> Result<Message, ExchangeError> {
        let answer = self.query(self.signed(question.clone())?.0).await?;
        let Err(rejected) = self.accepted(&answer) else { return Ok(answer) };
        let answer = self.query(question.clone()).await?;
        if answer.metadata.authoritative { Ok(answer) } else { Err(rejected) }
    }

    /// Queries over UDP, and retries over TCP if the response is truncated.
    async fn query(&self, question: Message) -> Result<Message, ExchangeError> {
        let silent = |source| self.silent(source);
        let bytes = question.to_vec().map_err(|source| self.unusable(source))?;
        let mut why = io::Error::from(io::ErrorKind::TimedOut);
        for address in self.addresses().await.map_err(silent)? {
            for _ in 0..DATAGRAMS {
                match timeout(DATAGRAM, datagram(address, &bytes, &question)).await {
                    Ok(Ok(answer)) if answer.metadata.truncation => {
                        return self.connect((question, None)).await?.next(self).await;
                    }
                    Ok(Ok(answer)) => return Ok(answer),
                    Ok(Err(error)) => {
                        why = error;
                        break;
                    }
                    Err(_) => {}
                }
            }
        }
        Err(silent(why))
    }

    /// Sends a message over TCP, signed if there is a key, and reads the response.
    pub(super) async fn transact(&self, message: Message) -> Result<Message, ExchangeError> {
        self.connect(self.signed(message)?).await?.next(self).await
    }

    /// Reads a whole zone (RFC 5936): its records, the SOA first and last.
    pub(super) async fn transfer(&self, question: Message) -> Result<Vec<Message>, ExchangeError> {
        let mut connection = self.connect(self.signed(question)?).await?;
        let (mut messages, mut starts) = (Vec::new(), 0);
        while starts < 2 {
            let message = connection.next(self).await?;
            if message.answers.is_empty() || messages.len() == MOST_MESSAGES {
                // A refusal or an endless transfer. The caller rejects an incomplete zone.
                messages.push(message);
                break;
            }
            let soas = message.answers.iter().filter(|it| it.record_type() == RecordType::SOA);
            starts += soas.count();
            messages.push(message);
        }
        if let Some(verifier) = &connection.verifier {
            verifier.finish().map_err(|source| self.unusable(source))?;
        }
        Ok(messages)
    }

    fn signed(&self, mut message: Message) -> Result<(Message, Option<Verifier>), ExchangeError> {
        let verifier = self.signer.map(|signer| signer.sign(&mut message)).transpose();
        Ok((message, verifier.map_err(|source| self.unusable(source))?))
    }

    /// Fails if the response rejects the request's signature.
    fn accepted(&self, response: &Message) -> Result<(), ExchangeError> {
        match self.signer.and_then(|signer| signer.rejection(response)) {
            Some(why) => Err(ExchangeError::Rejected { server: self.server.clone(), why }),
            None => Ok(()),
        }
    }

    async fn connect(
        &self,
        (message, verifier): (Message, Option<Verifier>),
    ) -> Result<Connection, ExchangeError> {
        let id = message.metadata.id;
        let bytes = message.to_vec().map_err(|source| self.unusable(source))?;
        let sent = async {
            let mut why = io::Error::from(io::ErrorKind::NotFound);
            for address in self.addresses().await? {
                match TcpStream::connect(address).await {
                    Ok(mut stream) => {
                        let length = u16::try_from(bytes.len()).map_err(|_| {
                            io::Error::new(
                                io::ErrorKind::InvalidInput,
                                "the DNS message is too large",
                            )
                        })?;
                        stream.write_all(&[&length.to_be_bytes(), &bytes[..]].concat()).await?;
                        return Ok(stream);
                    }
                    Err(error) => why = error,
                }
            }
            Err(why)
        };
        let stream = in_time(sent).await.map_err(|source| self.silent(source))?;
        Ok(Connection { stream, id, verifier })
    }

    async fn addresses(&self) -> io::Result<Vec<SocketAddr>> {
        let found = tokio::net::lookup_host(self.server.to_string()).await?;
        Ok(found.collect())
    }

    fn silent(&self, source: io::Error) -> ExchangeError {
        ExchangeError::Silent { server: self.server.clone(), source }
    }

    fn unusable(&self, source: ProtoError) -> ExchangeError {
        ExchangeError::Answer { server: self.server.clone(), source }
    }
}

/// A TCP connection for reading responses.
struct Connection {
    stream: TcpStream,
    id: u16,
    verifier: Option<Verifier>,
}

impl Connection {
    async fn next(&mut self, peer: &Peer<'_>) -> Result<Message, ExchangeError> {
        let stream = &mut self.stream;
        let read = async {
            let length = stream.read_u16().await?;
            let mut bytes = vec![0; usize::from(length)];
            stream.read_exact(&mut bytes).await?;
            Ok(bytes)
        };
        let bytes = in_time(read).await.map_err(|source| peer.silent(source))?;
        let message = Message::from_vec(&bytes).map_err(|error| peer.unusable(error.into()))?;
        if message.metadata.id != self.id || message.metadata.message_type != MessageType::Response
        {
            return Err(peer.unusable(ProtoError::from("it does not match the request")));
        }
        peer.accepted(&message)?;
        // Servers do not sign every refusal.
        let is_refusal = message.metadata.response_code != ResponseCode::NoError
            && message.signature().is_none();
        if let Some(verifier) = self.verifier.as_mut().filter(|_| !is_refusal) {
            verifier.verify(&message, &bytes).map_err(|source| peer.unusable(source))?;
        }
        Ok(message)
    }
}

async fn in_time<T>(work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(CONNECTION, work).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}

/// Sends one UDP query. Accepts only a response from that server with the matching id and question.
async fn datagram(server: SocketAddr, bytes: &[u8], question: &Message) -> io::Result<Message> {
    let own: SocketAddr = match server {
        SocketAddr::V4(_) => ([0; 4], 0).into(),
        SocketAddr::V6(_) => ([0_u16; 8], 0).into(),
    };
    let socket = UdpSocket::bind(own).await?;
    socket.connect(server).await?;
    socket.send(bytes).await?;
    let mut room = vec![0; LARGEST_DATAGRAM];
    loop {
        let length = socket.recv(&mut room).await?;
        let answer = Message::from_vec(room.get(..length).unwrap_or_default());
        if let Ok(answer) = answer
            && answer.metadata.id == question.metadata.id
            && answer.queries == question.queries
        {
            return Ok(answer);
        }
    }
}
