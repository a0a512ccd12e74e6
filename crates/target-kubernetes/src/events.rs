//! Parses the event stream of a watch.

use bytes::{Buf, BytesMut};
use http_body_util::BodyExt;
use kube::client::Body;
use serde_json::Value;
use tokio::time::Instant;
use vaultyard_model::chain;

/// The events of one watch, one per line.
pub(crate) struct Events {
    body: Body,
    read: BytesMut,
    /// When the watch started.
    pub(crate) since: Instant,
}

impl Events {
    pub(crate) fn new(body: Body) -> Self {
        Self { body, read: BytesMut::new(), since: Instant::now() }
    }

    /// Returns the next event, or `None` when the watch has closed.
    pub(crate) async fn next(&mut self) -> Result<Option<Value>, String> {
        loop {
            if let Some(event) = line(&mut self.read)? {
                return Ok(Some(event));
            }
            match self.body.frame().await {
                None => return Ok(None),
                Some(Err(error)) => return Err(chain(&error)),
                Some(Ok(frame)) => {
                    if let Some(data) = frame.data_ref() {
                        self.read.extend_from_slice(data);
                    }
                }
            }
        }
    }
}

/// Removes and parses the first complete line.
fn line(read: &mut BytesMut) -> Result<Option<Value>, String> {
    let Some(end) = read.iter().position(|byte| *byte == b'\n') else { return Ok(None) };
    let line = read.split_to(end);
    read.advance(1);
    let event = serde_json::from_slice(&line);
    event.map(Some).map_err(|_| "a watch event is not valid JSON".to_owned())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn events_are_parsed_regardless_of_chunk_boundaries() {
        let mut read = BytesMut::from("{\"a\":1}\n{\"b\"");
        assert_eq!(line(&mut read), Ok(Some(json!({"a": 1}))));
        assert_eq!(line(&mut read), Ok(None));
        read.extend_from_slice(b":2}\n");
        assert_eq!(line(&mut read), Ok(Some(json!({"b": 2}))));
        read.extend_from_slice(b"x\n");
        assert!(line(&mut read).is_err());
    }
}
