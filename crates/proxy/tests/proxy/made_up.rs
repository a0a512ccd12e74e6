//! Generated requests, shared with the end-to-end tests.

use http::{HeaderMap, HeaderValue, Method};
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use super::wire::Asked;

/// Sizes around the proxy's thresholds: read size, flow control windows and the buffering limit.
const SIZES: [usize; 12] = [
    0, 1, 16_383, 16_384, 65_535, 65_536, 262_144, 262_145, 1_048_575, 1_048_576, 1_048_577,
    3_000_000,
];

/// Generates headers that a proxy must pass unchanged.
fn headers() -> impl Strategy<Value = HeaderMap> {
    const NAMES: [&str; 6] =
        ["x-vault-token", "x-vault-request", "x-client-request-id", "x-a", "accept", "te-x"];
    let value = "[a-zA-Z0-9 \t,;=\"#%:\u{e9}]{0,30}[a-z]";
    prop::collection::vec((prop::sample::select(&NAMES[..]), value), 0..6).prop_map(|pairs| {
        let value = |text: String| HeaderValue::from_bytes(text.trim().as_bytes()).unwrap();
        pairs.into_iter().map(|(name, text)| (name.parse().unwrap(), value(text))).collect()
    })
}

fn trailers() -> impl Strategy<Value = HeaderMap> {
    prop::collection::vec("[a-z0-9]{1,9}", 1..3).prop_map(|values| {
        let value = |text: String| HeaderValue::try_from(text).unwrap();
        values.into_iter().map(|text| ("x-checksum".parse().unwrap(), value(text))).collect()
    })
}

pub(crate) fn asked() -> impl Strategy<Value = Asked> {
    const METHODS: [&str; 7] = ["PUT", "POST", "PATCH", "DELETE", "GET", "LIST", "SCAN"];
    let method = prop::sample::select(&METHODS[..]).prop_map(|name| name.parse().unwrap());
    let path = "(/|//|[a-zA-Z0-9._~!$&'()*+,;=:@|\\\\^\\[\\]\"{}\u{e9}-]|%20|%2F|%23|%25|%3f|%00|\\.\\.){0,20}";
    let query = "(\\?([a-z0-9=&/?:@+]|%26|%0a){0,12})?";
    let size = prop::sample::select(&SIZES[..]);
    (method, path, query, headers(), size, any::<bool>(), prop::option::weighted(0.3, trailers()))
        .prop_map(
            |(method, path, query, headers, size, has_length, trailers): (
                Method,
                _,
                _,
                _,
                _,
                _,
                _,
            )| {
                let body = (0..size).map(|at| (at % 251) as u8).collect();
                let trailers = trailers.filter(|_| !has_length);
                let target = format!("/v1/secret/data/{path}{query}");
                Asked { method, target, headers, body, has_length, trailers }
            },
        )
}

/// Generates the same values in every run.
pub(crate) fn some<T>(count: usize, strategy: impl Strategy<Value = T>) -> Vec<T> {
    let mut runner = TestRunner::deterministic();
    (0..count).map(|_| strategy.new_tree(&mut runner).unwrap().current()).collect()
}
