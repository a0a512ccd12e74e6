//! Tests of updates from a local HTTP server.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::thread::{self, JoinHandle};

use jiff::SignedDuration;

use super::*;

/// Serves these responses, one for each connection, and returns the requests.
fn server(answers: Vec<Vec<u8>>) -> (String, JoinHandle<Vec<String>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    let answering = thread::spawn(move || {
        let answer = |answer: Vec<u8>| {
            let (mut client, _) = listener.accept().unwrap();
            let lines = BufReader::new(client.try_clone().unwrap()).lines();
            let asked = lines.map(Result::unwrap).take_while(|line| !line.is_empty());
            let asked = asked.collect::<Vec<_>>().join("\n");
            client.write_all(&answer).unwrap();
            asked
        };
        answers.into_iter().map(answer).collect()
    });
    (address, answering)
}

fn answer(head: &str, body: &[u8]) -> Vec<u8> {
    let length = body.len();
    let head = format!("HTTP/1.1 {head}\r\nconnection: close\r\ncontent-length: {length}\r\n\r\n");
    [head.as_bytes(), body].concat()
}

#[tokio::test]
async fn an_update_fetches_changes_and_an_interrupted_one_changes_nothing() {
    let all = json!([{ "introduced": "0" }]);
    let advisory = advisory("GO-1", "Go", "a/b", &all).to_string();
    let whole =
        answer("200 OK\r\netag: \"one\"", &input::zipped(&[("GO-1.json", advisory.as_bytes())]));
    let cut = whole[..whole.len() - 20].to_vec();
    let answers = vec![whole, answer("304 Not Modified", b""), cut, answer("404 Not Found", b"no")];
    let (address, answering) = server(answers);

    let folder = TempDir::new().unwrap();
    let feeds = [Source::Go.feed_below(&address)];
    let mut updated = Vec::new();
    for day in 0..4 {
        let at = now() + SignedDuration::from_hours(24 * day);
        updated.push(update(folder.path(), &feeds, at).await.unwrap().remove(0).1);
    }
    let asked = answering.join().unwrap();
    assert!(asked[0].starts_with("GET /Go/all.zip "), "{}", asked[0]);
    assert!(asked[1].contains("if-none-match: \"one\""), "{}", asked[1]);

    assert!(matches!(&updated[0], Ok(Updated::Changed(it)) if it.sources[0].count == 1));
    assert!(matches!(&updated[1], Ok(Updated::Unchanged)));
    assert!(matches!(&updated[2], Err(UpdateError::Lost { .. })), "{:?}", updated[2]);
    assert!(matches!(&updated[3], Err(UpdateError::Refused { .. })), "{:?}", updated[3]);
    let image = image("", [package(Ecosystem::Go, "a/b", "v1.0.0")]);
    let database = Database::at(folder.path());
    assert_eq!(found(&database, &image).len(), 1);
    // The advisories count as current on the day of the last 304 response.
    let day = now() + SignedDuration::from_hours(24);
    assert_eq!(database.updated(&image).unwrap().values().collect::<Vec<_>>(), [&day]);
    let mut left: Vec<_> =
        fs::read_dir(folder.path()).unwrap().map(|it| it.unwrap().file_name()).collect();
    left.sort();
    assert_eq!(left, ["Go.advisories", "lock"]);
}

#[tokio::test]
async fn a_source_that_failed_is_part_of_the_next_update() {
    let advisory = ranged("GO-1", "Go", "a/b", "i0").to_string();
    let whole = answer("200 OK", &input::zipped(&[("GO-1.json", advisory.as_bytes())]));
    let (address, answering) = server(vec![whole, answer("503 Unavailable", b"")]);
    let folder = TempDir::new().unwrap();
    let database = Database::at(folder.path());
    assert_eq!(database.sources_to_update(), Source::DEFAULT);
    let feeds = [Source::Go, Source::RedHat].map(|it| it.feed_below(&address));
    update(folder.path(), &feeds, now()).await.unwrap();
    answering.join().unwrap();
    // A damaged file does not hide its source, or the others.
    fs::write(folder.path().join("Go.advisories"), "damaged").unwrap();
    assert_eq!(database.sources_to_update(), [Source::Go, Source::RedHat, Source::Exploited]);
}

#[test]
fn each_source_has_an_address() {
    let address = "https://osv-vulnerabilities.storage.googleapis.com/Red%20Hat/all.zip";
    assert_eq!(Source::RedHat.feed().address, address);
    for source in Source::ALL {
        assert!(source.feed().address.starts_with("https://"));
        assert!(source.feed_below("http://mirror/").address.starts_with("http://mirror/"));
        assert_eq!(source.as_str().parse(), Ok(source));
    }
}
