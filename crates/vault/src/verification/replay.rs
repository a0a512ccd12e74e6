//! Replays the reads of another cluster's clients, using tokens with the same policies.

use std::collections::BTreeMap;
use std::time::Duration;

use http::Method;
use jiff::Timestamp;
use vaultyard_model::port::server::CallError;

use super::limit::Limit;
use super::reason::Reason;
use super::requests::{Ask, Requests, encoded};
use super::target::Target;
use crate::audit_log::Read;
use crate::{Authorised, Hidden};

/// A read and the token for it.
pub struct Replayed {
    read: Read,
    token: Option<Hidden>,
}

/// Creates one token per set of policies. Omits reads for which the server refuses a token, such as root token reads.
///
/// # Errors
/// Fails if the server does not respond.
pub async fn with_tokens(
    administrator: Authorised<'_>,
    reads: Vec<Read>,
) -> Result<Vec<Replayed>, CallError> {
    let (mut tokens, mut all) = (BTreeMap::new(), Vec::new());
    for read in reads {
        let rights = &read.rights;
        if !rights.policies.is_empty() && !tokens.contains_key(rights) {
            match administrator.create_token(&encoded(&rights.namespace), &rights.policies).await {
                Err(CallError::Refused { status: 400..500, .. }) => {
                    tokens.insert(rights.clone(), None)
                }
                token => tokens.insert(rights.clone(), Some(token?)),
            };
        }
        let token = match tokens.get(rights) {
            Some(None) => continue,
            Some(Some(token)) => Some(Hidden(token.duplicate())),
            None => None,
        };
        all.push(Replayed { read, token });
    }
    Ok(all)
}

/// A client that replays reads one at a time.
pub struct Replay<'a>(Requests<'a>);

impl<'a> Replay<'a> {
    /// Creates a client that allows `within` for each read.
    ///
    /// # Errors
    /// Fails if TLS cannot be set up.
    pub fn new(target: &'a Target, within: Duration, now: Timestamp) -> Result<Self, Reason> {
        Requests::new(target, None, Limit::begin(within), now).map(Self)
    }

    /// Replays one read, ignoring the response body.
    ///
    /// # Errors
    /// Fails if the server does not return a successful response.
    pub async fn send(&mut self, Replayed { read, token }: &Replayed) -> Result<(), Reason> {
        self.0.token = token.as_ref().map(|it| it.0.duplicate());
        self.0.limit = Limit::begin(self.0.limit.within);
        let query = if read.list { "?list=true" } else { "" };
        self.0.succeed(&Ask::new(Method::GET, encoded(&read.path) + query)).await.map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::super::requests::tests::asking;
    use super::*;
    use crate::audit_log::Rights;
    use crate::scripted::{Act, server};

    #[tokio::test]
    async fn a_path_stays_a_path_and_a_refusal_names_it() {
        let refusal = Act::Answer("HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n");
        let (_folder, client, _serving) = server(vec![refusal]).await;
        let read = Read { path: "a b/?c#".to_owned(), list: true, rights: Rights::default() };
        let sent = Replay(asking(client, Duration::from_secs(60)))
            .send(&Replayed { read, token: None })
            .await;
        assert_eq!(
            sent.unwrap_err().to_string(),
            "GET /v1/a%20b/%3Fc%23?list=true: expected success, got 403"
        );
    }
}
