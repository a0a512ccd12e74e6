//! A TCP relay that counts the bytes sent to a registry.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

/// A relay that runs until the benchmark exits.
pub(super) struct Wire {
    pub(super) address: SocketAddr,
    passed: Arc<AtomicU64>,
}

impl Wire {
    pub(super) fn to(registry: SocketAddr) -> Self {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let (address, passed) = (listener.local_addr().unwrap(), Arc::new(AtomicU64::new(0)));
        let counted = passed.clone();
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let Ok(server) = TcpStream::connect(registry) else { continue };
                let (back_from, back_to) =
                    (server.try_clone().unwrap(), client.try_clone().unwrap());
                let counted = counted.clone();
                thread::spawn(move || pass(client, server, &counted));
                thread::spawn(move || pass(back_from, back_to, &AtomicU64::new(0)));
            }
        });
        Self { address, passed }
    }

    /// Returns the bytes sent to the registry so far.
    pub(super) fn passed(&self) -> u64 {
        self.passed.load(Ordering::Relaxed)
    }
}

/// Relays until either side closes.
fn pass(mut from: TcpStream, mut to: TcpStream, counted: &AtomicU64) {
    let mut buffer = vec![0; 64 << 10];
    while let Ok(count @ 1..) = from.read(&mut buffer) {
        counted.fetch_add(count as u64, Ordering::Relaxed);
        if to.write_all(&buffer[..count]).is_err() {
            break;
        }
    }
    // The peer may have closed already.
    let _ = to.shutdown(Shutdown::Write);
}
