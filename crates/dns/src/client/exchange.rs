//! Sends a DNS message to a server and reads the response.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use hickory_proto::ProtoError;
use hickory_proto::op::{Message, MessageType};
use hickory_proto::rr::rdata::TSIG;
use hickory_proto::rr::{RData, Record, RecordType, TSigVerifier, TSigner};
use jiff::Timestamp;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::timeout;
use vaultyard_model::Address;

/// The timeout before a UDP query is resent.
const DATAGRAM: Duration = Duration::from_secs(1);
/// The number of UDP attempts.
const DATAGRAMS: u32 = 3;
/// The timeout for each TCP operation. A zone that needs longer is too large to work with.
const CONNECTION: Duration = Duration::from_secs(30);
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
}

/// A server and its TSIG key.
#[derive(Clone)]
pub(super) struct Peer<'a> {
    pub(super) server: &'a Address,
    pub(super) key: Option<&'a TSigner>,
}

impl Peer<'_> {
    /// Queries over UDP, and retries over TCP if the response is truncated.
    pub(super) async fn ask(&self, question: &Message) -> Result<Message, ExchangeError> {
        let silent = |source| self.silent(source);
        let bytes = question.to_vec().map_err(|source| self.unusable(source))?;
        let mut why = io::Error::from(io::ErrorKind::TimedOut);
        for address in self.addresses().await.map_err(silent)? {
            for _ in 0..DATAGRAMS {
                match timeout(DATAGRAM, datagram(address, &bytes, question)).await {
                    Ok(Ok(answer)) if answer.metadata.truncation => {
                        return self.transact(question.clone(), Timestamp::UNIX_EPOCH).await;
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
    pub(super) async fn transact(
        &self,
        message: Message,
        now: Timestamp,
    ) -> Result<Message, ExchangeError> {
        let mut connection = self.connect(message, now).await?;
        connection.next(self).await
    }

    /// Reads a whole zone (RFC 5936): its records, the SOA first and last.
    pub(super) async fn transfer(
        &self,
        question: Message,
        now: Timestamp,
    ) -> Result<Vec<Message>, ExchangeError> {
        let mut connection = self.connect(question, now).await?;
        let (mut messages, mut starts) = (Vec::new(), 0);
        while starts < 2 {
            let message = connection.next(self).await?;
            if message.answers.is_empty() || messages.len() == MOST_MESSAGES {
                // A refusal or an endless transfer. The caller rejects an incomplete zone.
                messages.push(message);
                return Ok(messages);
            }
            let soas = message.answers.iter().filter(|it| it.record_type() == RecordType::SOA);
            starts += soas.count();
            messages.push(message);
        }
        Ok(messages)
    }

    async fn connect(
        &self,
        mut message: Message,
        now: Timestamp,
    ) -> Result<Connection, ExchangeError> {
        let id = message.metadata.id;
        let mut verifier = None;
        if let Some(key) = self.key {
            let now = u64::try_from(now.as_second()).unwrap_or_default();
            verifier = message.finalize(key, now).map_err(|source| self.unusable(source))?;
        }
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
    verifier: Option<TSigVerifier>,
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
        let is_signed = |tsig: &Record<TSIG>| !tsig.data.mac.is_empty();
        let signed = message.signature.as_deref().is_some_and(is_signed);
        // A server that does not have the key returns an unsigned error without records.
        match self.verifier.as_mut() {
            Some(verifier) if signed => {
                verifier.verify(&bytes).map_err(|source| peer.unusable(source))?;
            }
            Some(_) if !message.answers.is_empty() => {
                return Err(peer.unusable(ProtoError::from("it is not signed")));
            }
            _ => {}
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

/// Returns the zone's serial number, if the response has its SOA.
pub(super) fn serial(answer: &Message) -> Option<u32> {
    answer.answers.iter().find_map(|record| match &record.data {
        RData::SOA(soa) => Some(soa.serial),
        _ => None,
    })
}
