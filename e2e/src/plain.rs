//! Plain HTTP, with one request per connection, to services that tests start.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(10);

/// Sends a request and returns the head and body of its successful response. `head` is the request line and headers.
#[track_caller]
pub(crate) fn ask(host: &str, head: &str, body: &[u8]) -> (String, String) {
    let mut stream = TcpStream::connect(host).expect("it listens");
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    let length = body.len();
    let rest = format!("host: {host}\r\nconnection: close\r\ncontent-length: {length}\r\n\r\n");
    stream.write_all(&[format!("{head}{rest}").as_bytes(), body].concat()).unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).expect("a whole answer");
    let (head, body) = answer.split_once("\r\n\r\n").expect("an answer of HTTP");
    let status = head.split(' ').nth(1).unwrap_or_default();
    assert!(status.starts_with("20"), "{head}\n{body}");
    (head.to_owned(), body.to_owned())
}
