//! Checks that a request gets the expected response.

use http::Method;
use http::uri::PathAndQuery;
use vaultyard_model::verification::ExpectedAnswer;
use zeroize::Zeroizing;

use super::compared::{Expected, Requested};
use super::reason::Reason;
use super::requests::{Ask, Requests};

/// Sends the request and compares the response.
pub(super) async fn compare(
    requests: &Requests<'_>,
    expected: &ExpectedAnswer,
) -> Result<(), Reason> {
    let ask = ask(expected)?;
    let (status, error) = (expected.status, expected.error.clone());
    requests.send(&ask, &Expected::Answer { status, error }).await.map(drop)
}

/// Builds the request. The path may include a query, so it is not encoded and must already be valid.
fn ask(expected: &ExpectedAnswer) -> Result<Ask, Reason> {
    let ExpectedAnswer { method, path, body, .. } = expected;
    let wrong = || Reason::NoRequest(Requested { method: method.clone(), path: path.clone() });
    let method = Method::from_bytes(method.as_bytes()).map_err(|_| wrong())?;
    // Anything after a # would be dropped silently.
    if path.contains('#') || format!("/v1/{path}").parse::<PathAndQuery>().is_err() {
        return Err(wrong());
    }
    let ask = Ask::new(method, path.clone());
    Ok(match body {
        Some(body) => ask.carrying(Zeroizing::new(body.clone().into_bytes())),
        None => ask,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_http_does_not_allow_is_not_asked() {
        let may = |method: &str, path: &str| {
            let (method, path) = (method.to_owned(), path.to_owned());
            ask(&ExpectedAnswer { method, path, body: None, status: 200, error: None }).is_ok()
        };
        assert!(may("LIST", "secret/metadata/") && may("GET", "sys/health?standbyok=true"));
        for (method, path) in [("", "a"), ("GET IT", "a"), ("GET", "a b"), ("GET", "a#b")] {
            assert!(!may(method, path), "{method} {path}");
        }
    }
}
