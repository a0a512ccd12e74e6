//! A relay that counts the bytes to and from a DNS server.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream, UdpSocket};

use crate::runtime;

/// The largest datagram.
const DATAGRAM: usize = 65_535;

/// A relay that runs until the benchmark exits.
pub(super) struct Counted {
    /// The listening address.
    pub(super) address: SocketAddr,
    bytes: Arc<AtomicU64>,
}

impl Counted {
    pub(super) fn start(ip: Ipv4Addr, server: SocketAddr) -> Self {
        runtime().block_on(async {
            let listener = TcpListener::bind((ip, 0)).await.unwrap();
            let address = listener.local_addr().unwrap();
            let datagrams = Arc::new(UdpSocket::bind(address).await.unwrap());
            let bytes = Arc::new(AtomicU64::new(0));
            tokio::spawn(streams(listener, server, bytes.clone()));
            tokio::spawn(questions(datagrams, server, bytes.clone()));
            Self { address, bytes }
        })
    }

    /// Returns the bytes relayed so far in both directions.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }
}

async fn streams(listener: TcpListener, server: SocketAddr, bytes: Arc<AtomicU64>) {
    while let Ok((mut near, _)) = listener.accept().await {
        let bytes = bytes.clone();
        tokio::spawn(async move {
            let mut far = TcpStream::connect(server).await.unwrap();
            if let Ok((there, back)) = copy_bidirectional(&mut near, &mut far).await {
                bytes.fetch_add(there + back, Ordering::Relaxed);
            }
        });
    }
}

async fn questions(near: Arc<UdpSocket>, server: SocketAddr, bytes: Arc<AtomicU64>) {
    let mut question = vec![0; DATAGRAM];
    while let Ok((length, from)) = near.recv_from(&mut question).await {
        let (near, bytes, question) = (near.clone(), bytes.clone(), question[..length].to_vec());
        tokio::spawn(async move {
            let far = UdpSocket::bind((server.ip(), 0)).await.unwrap();
            far.send_to(&question, server).await.unwrap();
            let mut answer = vec![0; DATAGRAM];
            if let Ok(length) = far.recv(&mut answer).await {
                near.send_to(&answer[..length], from).await.ok();
                let said = u64::try_from(question.len() + length).unwrap();
                bytes.fetch_add(said, Ordering::Relaxed);
            }
        });
    }
}
