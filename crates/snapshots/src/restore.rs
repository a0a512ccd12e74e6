//! Streams a stored snapshot back to a server.

use std::io::{self, Read};

use bytes::Bytes;
use tokio::sync::mpsc;

use crate::file::Unlocked;

/// The size of each decrypted chunk, in bytes.
const PIECE: usize = 64 * 1024;

/// Decrypts the archive and sends it to the channel in chunks. A decryption failure is sent as an error, and the
/// receiver may be dropped at any time. This blocks, so run it on a blocking thread.
pub fn send<R: Read>(unlocked: Unlocked<R>, to: &mpsc::Sender<io::Result<Bytes>>) {
    let opened = unlocked.archive();
    match opened.map_err(|error| io::Error::other(error.to_string())) {
        Ok(archive) => send_archive(archive, to),
        Err(error) => drop(to.blocking_send(Err(error))),
    }
}

/// Like [`send`], for an unencrypted archive.
pub fn send_archive(mut archive: impl Read, to: &mpsc::Sender<io::Result<Bytes>>) {
    loop {
        let mut piece = vec![0; PIECE];
        let piece = match archive.read(&mut piece) {
            Ok(0) => return,
            Ok(read) => {
                piece.truncate(read);
                Ok(piece.into())
            }
            Err(error) => Err(error),
        };
        let last = piece.is_err();
        if to.blocking_send(piece).is_err() || last {
            return;
        }
    }
}
