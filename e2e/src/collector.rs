//! A collector of audit entries, which can be absent at first.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{IpAddr, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use vaultyard_emulators::port::reserve;

use crate::wait;

/// A TCP receiver that records everything, and responds to HTTP posts.
#[derive(Debug)]
pub struct Collector {
    /// Its reserved address, which refuses connections until [`Self::start`].
    pub address: SocketAddr,
    received: Arc<Mutex<String>>,
}

impl Collector {
    /// Reserves a port at this address.
    #[must_use]
    pub fn at(ip: impl Into<IpAddr>) -> Self {
        Self { address: reserve(ip), received: Arc::default() }
    }

    /// Starts listening.
    ///
    /// # Panics
    /// If it is already listening.
    pub fn start(&self) {
        let (listener, received) =
            (TcpListener::bind(self.address).unwrap(), self.received.clone());
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let text = receive(&stream).unwrap_or_default();
                received.lock().unwrap().push_str(&text);
            }
        });
    }

    /// Waits until this text has arrived, and returns everything so far.
    ///
    /// # Panics
    /// If it does not arrive.
    #[track_caller]
    pub fn wait_for(&self, text: &str) -> String {
        wait(&format!("the collector has {text}"), Duration::from_secs(60), || {
            let received = self.received.lock().unwrap();
            received.contains(text).then(|| received.clone())
        })
    }
}

/// Reads one HTTP request, or else the whole stream.
fn receive(mut stream: &TcpStream) -> std::io::Result<String> {
    let (mut reader, mut text) = (BufReader::new(stream), String::new());
    reader.read_line(&mut text)?;
    if !text.starts_with("POST ") {
        return reader.read_to_string(&mut text).map(|_| text);
    }
    while !text.ends_with("\r\n\r\n") && reader.read_line(&mut text)? > 0 {}
    let length = text.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    reader.take(length.unwrap_or_default()).read_to_string(&mut text)?;
    stream.write_all(b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n").map(|()| text)
}
