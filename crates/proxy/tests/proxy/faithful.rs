//! A request reaches the server unchanged or is rejected. A truncated request is never executed.

use bytes::Bytes;
use h2::Reason;
use http::{HeaderMap, Method, Version};
use proptest::prelude::*;

use crate::made_up::{asked, some};
use crate::play::{Play, all, limits, until};
use crate::server::{Got, Role::Active};
use crate::wire::{Asked, Cut};

/// Tags a request so that it can be identified at the server.
fn named(mut asked: Asked, name: usize) -> Asked {
    asked.headers.insert("x-name", name.into());
    asked
}

fn got(play: &Play, name: usize) -> Vec<Got> {
    let is_it = |got: &&Got| got.headers.get("x-name") == Some(&name.into());
    play.servers[0].seen(|seen| seen.whole.iter().filter(is_it).cloned().collect())
}

/// Checks that the server got this request once, and nothing of it changed.
fn check(
    play: &Play,
    name: usize,
    asked: &Asked,
    (status, echoed): (u16, Bytes),
    version: Version,
) {
    let story = format!("{version:?} {} {} of {}", asked.method, asked.target, asked.body.len());
    assert_eq!(
        status,
        200,
        "{story}: {}",
        String::from_utf8_lossy(&echoed[..echoed.len().min(300)])
    );
    let got = got(play, name);
    let [got] = &got[..] else { panic!("{story}: came {} times", got.len()) };
    assert_eq!((&got.method, &got.target), (&asked.method, &asked.target));
    assert!(got.body == asked.body && echoed == asked.body, "{story}: another body");
    for header in asked.headers.keys() {
        let all = |headers: &HeaderMap| headers.get_all(header).iter().cloned().collect::<Vec<_>>();
        assert_eq!(all(&got.headers), all(&asked.headers), "{story}: {header}");
    }
    if version != Version::HTTP_10 {
        assert_eq!(got.trailers, asked.trailers, "{story}");
    }
}

#[tokio::test]
async fn the_server_receives_the_clients_request_over_every_http_version() {
    let play = Play::start(limits(), &[Active]).await;
    let (mut one, two) = (play.one().await, play.two().await);
    for (at, asked) in some(150, asked()).into_iter().enumerate() {
        let asked = named(asked, at);
        let version = [Version::HTTP_10, Version::HTTP_11, Version::HTTP_2][at % 3];
        let answered = match version {
            Version::HTTP_2 => two.ask(&asked).await,
            _ => one.ask(&asked, version).await,
        };
        check(&play, at, &asked, answered, version);
    }
    assert_eq!(play.handle.counts().in_flight, 0);
}

#[tokio::test]
async fn a_partial_request_is_never_executed() {
    let play = Play::start(limits(), &[Active]).await;
    let two = play.two().await;
    let resets = [Reason::NO_ERROR, Reason::CANCEL, Reason::INTERNAL_ERROR].map(Some);
    let cut = (0.0..=1.0, prop::sample::select([&resets[..], &[None]].concat()));
    let cases =
        some(90, (asked().prop_filter("nothing to cut", |asked| !asked.body.is_empty()), cut));
    for (at, (asked, (part, reset))) in cases.into_iter().enumerate() {
        let asked = named(asked, 1000 + at);
        let after = (asked.body.len() as f64 * part) as usize;
        if at % 3 == 0 {
            play.one().await.break_off(&asked, Cut { after, reset }).await;
        } else {
            two.break_off(&asked, Cut { after, reset }).await;
        }
        // The next request on the same connection is unaffected.
        let next =
            named(Asked { body: Bytes::from_static(b"{}"), trailers: None, ..asked }, 2000 + at);
        check(&play, 2000 + at, &next, two.ask(&next).await, Version::HTTP_2);
    }
    until(|| play.servers[0].seen(|seen| seen.now) == 0).await;
    for at in 0..90 {
        assert_eq!(got(&play, 1000 + at), [], "{at}");
    }
}

#[tokio::test]
async fn uploads_on_one_connection_do_not_block_each_other_or_others() {
    let play = Play::start(limits(), &[Active]).await;
    let two = play.two().await;
    let upload = |at: usize| {
        let (two, size) = (two.clone(), if at.is_multiple_of(4) { 10 } else { 2_000_000 + at });
        let asked = Asked {
            method: Method::PUT,
            target: "/v1/secret/data/a".to_owned(),
            headers: HeaderMap::new(),
            body: vec![b'x'; size].into(),
            has_length: at.is_multiple_of(2),
            trailers: None,
        };
        async move {
            let asked = named(asked, at);
            let answered = two.ask(&asked).await;
            (asked, answered)
        }
    };
    let answers = all((0..40).map(upload)).await;
    for (at, (asked, answered)) in answers.into_iter().enumerate() {
        check(&play, at, &asked, answered, Version::HTTP_2);
    }
}
