//! Lets blocking code read layers while they are being copied.

use std::io::{self, Read};

use bytes::{Buf, Bytes};
use tokio::sync::mpsc;

use crate::manifest::Descriptor;

/// The number of chunks buffered for a reader. A slow reader slows the copy.
const WAITING: usize = 4;

/// A consumer of layers while they are being copied.
pub trait Listener: Send + Sync {
    /// Called once for each layer of each image; `at` is its zero-based index in the manifest. To read the layer,
    /// return the writer of a [`layer_channel`] and read the other end on a separate thread. Layers arrive concurrently
    /// and in any order, so readers must not wait for each other.
    fn layer(&self, image: &Descriptor, at: usize, layer: &Descriptor) -> Option<LayerWriter>;
}

/// The sending end of a layer channel.
pub struct LayerWriter(mpsc::Sender<Piece>);

/// The receiving end of a layer channel. Yields every byte once, in order. Reports EOF only after the digest is
/// verified, and an error if the copy fails. It blocks, so never read it in an async task.
pub struct LayerReader {
    pieces: mpsc::Receiver<Piece>,
    now: Bytes,
    has_ended: bool,
}

enum Piece {
    Bytes(Bytes),
    End,
}

/// Creates a channel for one layer.
pub fn layer_channel() -> (LayerWriter, LayerReader) {
    let (sender, pieces) = mpsc::channel(WAITING);
    (LayerWriter(sender), LayerReader { pieces, now: Bytes::new(), has_ended: false })
}

impl LayerWriter {
    /// Sends a chunk. The copy continues even if the reader was dropped.
    pub(crate) async fn write(&mut self, bytes: Bytes) {
        drop(self.0.send(Piece::Bytes(bytes)).await);
    }

    /// Signals that the layer is complete and verified.
    pub(crate) async fn end(self) {
        drop(self.0.send(Piece::End).await);
    }
}

impl Read for LayerReader {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        while self.now.is_empty() && !self.has_ended {
            match self.pieces.blocking_recv() {
                Some(Piece::Bytes(bytes)) => self.now = bytes,
                Some(Piece::End) => self.has_ended = true,
                None => return Err(io::Error::other("the layer was not copied completely")),
            }
        }
        let count = into.len().min(self.now.len());
        self.now.copy_to_slice(into.get_mut(..count).unwrap_or_default());
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_layer_succeeds_only_when_it_is_verified() {
        for (is_right, expected) in [(true, Some("abc".to_owned())), (false, None)] {
            let (mut writer, mut reader) = layer_channel();
            let read = tokio::task::spawn_blocking(move || {
                let mut text = String::new();
                reader.read_to_string(&mut text).ok().map(|_| text)
            });
            writer.write(Bytes::from_static(b"ab")).await;
            writer.write(Bytes::from_static(b"c")).await;
            if is_right {
                writer.end().await;
            } else {
                drop(writer);
            }
            assert_eq!(read.await.unwrap(), expected);
        }
    }
}
