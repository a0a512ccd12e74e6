//! Checks that a secret can be written, read back and deleted in a KV engine.

use http::Method;
use serde::{Deserialize, Serialize};
use vaultyard_model::port::clock::Random;
use vaultyard_model::verification::KvVersion;

use super::reason::Reason;
use super::requests::{Ask, Requests, encoded};

/// Marks each secret that a check writes, so that later checks recognise it.
const MARK: &str = "a check of Vaultyard; it may be deleted";

/// The secret of a check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct CheckSecret {
    written_by: String,
    value: String,
}

#[derive(Serialize)]
struct Write<'a> {
    options: Options,
    data: &'a CheckSecret,
}

#[derive(Serialize)]
struct Options {
    /// The required current version. 0 means that no version exists, not even a deleted one.
    cas: u64,
}

#[derive(Deserialize)]
struct Held {
    data: CheckSecret,
    metadata: Metadata,
}

#[derive(Deserialize)]
struct Metadata {
    version: u64,
}

/// Tests the engine with a random secret.
///
/// Never overwrites or deletes a secret that a check did not write. If the policy forbids deleting the secret's
/// metadata, the secret stays and the next check overwrites it. Deleting only its latest version would hide the mark.
pub(super) async fn try_out(
    requests: &Requests<'_>,
    mount: &str,
    version: KvVersion,
    path: &str,
    random: &dyn Random,
) -> Result<(), Reason> {
    let place = Place { requests, mount, version, path: encoded(path) };
    let mut bytes = [0; 16];
    random.fill(&mut bytes).map_err(Reason::Random)?;
    let value = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    let written = CheckSecret { written_by: MARK.to_owned(), value };
    place.write(&written).await?;
    let held = match place.read().await {
        Ok(held) => held,
        Err(reason) => {
            // Report the read error, not a cleanup error.
            drop(place.delete().await);
            return Err(reason);
        }
    };
    // Without the mark, another client has overwritten it.
    if held.as_ref().is_some_and(|held| held.data.written_by == MARK) {
        place.delete().await?;
    }
    if held.is_some_and(|held| held.data == written) { Ok(()) } else { Err(place.changed()) }
}

/// The location of the test secret.
struct Place<'a> {
    requests: &'a Requests<'a>,
    mount: &'a str,
    version: KvVersion,
    path: String,
}

impl Place<'_> {
    /// Builds a request for a secret's `data` or `metadata`, which only KV version 2 distinguishes.
    fn ask(&self, method: Method, part: &str) -> Ask {
        let path = match self.version {
            KvVersion::V1 => format!("{}/{}", self.mount, self.path),
            KvVersion::V2 => format!("{}/{part}/{}", self.mount, self.path),
        };
        Ask::new(method, path)
    }

    fn changed(&self) -> Reason {
        Reason::Changed { request: self.ask(Method::GET, "data").requested() }
    }

    fn taken(&self) -> Reason {
        Reason::Taken { request: self.ask(Method::PUT, "data").requested() }
    }

    /// Creates the secret, or overwrites one left by a check. Reads first, because KV version 1 ignores `cas`.
    async fn write(&self, written: &CheckSecret) -> Result<(), Reason> {
        let mut refused = None;
        loop {
            let cas = match self.read().await {
                // An earlier attempt wrote it before its connection broke.
                Ok(Some(held)) if held.data == *written => return Ok(()),
                Ok(Some(held)) if held.data.written_by == MARK => held.metadata.version,
                Ok(_) => return Err(self.taken()),
                Err(Reason::Answer(answer)) if answer.came.has_status(404) => 0,
                Err(reason) => return Err(reason),
            };
            if self.version == KvVersion::V1 {
                let ask = self.ask(Method::PUT, "data").json(written)?;
                return self.requests.succeed(&ask).await.map(drop);
            }
            if refused == Some(cas) {
                // There is a newer version that cannot be read: a deleted one.
                return Err(self.taken());
            }
            let body = Write { options: Options { cas }, data: written };
            let ask = self.ask(Method::PUT, "data").json(&body)?;
            match self.requests.succeed(&ask).await {
                Ok(answer) if answer.data::<Metadata>().is_ok() => return Ok(()),
                Ok(_) => {
                    // KV version 1 has stored the whole request body as the secret.
                    drop(self.requests.succeed(&self.ask(Method::DELETE, "data")).await);
                    let missing = "a version number, as KV version 2 returns";
                    return Err(ask.without(missing));
                }
                Err(Reason::Answer(answer)) if answer.came.says("check-and-set") => {
                    refused = Some(cas);
                }
                Err(reason) => return Err(reason),
            }
        }
    }

    /// Reads the secret. Returns `None` if it does not have the format of a check's secret.
    async fn read(&self) -> Result<Option<Held>, Reason> {
        let answer = self.requests.succeed(&self.ask(Method::GET, "data")).await?;
        let unversioned = |data| Held { data, metadata: Metadata { version: 0 } };
        Ok(match self.version {
            KvVersion::V1 => answer.data::<CheckSecret>().ok().map(unversioned),
            KvVersion::V2 => answer.data::<Held>().ok(),
        })
    }

    /// Deletes the secret with all its versions, if the policy allows that.
    async fn delete(&self) -> Result<(), Reason> {
        match self.requests.succeed(&self.ask(Method::DELETE, "metadata")).await {
            Err(Reason::Answer(answer)) if answer.came.has_status(403) => Ok(()),
            other => other.map(drop),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde_json::{Value, json};

    use super::*;
    use crate::scripted::{Act, server};
    use crate::verification::requests::tests::asking;

    struct Zeros;

    impl Random for Zeros {
        fn fill(&self, _: &mut [u8]) -> Result<(), String> {
            Ok(())
        }
    }

    fn answer(status: &str, body: &Value) -> Act {
        let body = body.to_string();
        let text = format!("HTTP/1.1 {status}\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        Act::Answer(text.leak())
    }

    /// Returns a response with a check's secret of this value.
    fn held(value: &str, version: u64) -> Act {
        let data = json!({"written_by": MARK, "value": value});
        answer("200 OK", &json!({"data": {"data": data, "metadata": {"version": version}}}))
    }

    fn nothing() -> Act {
        answer("404 Not Found", &json!({"errors": []}))
    }

    fn conflict() -> Act {
        let error = "check-and-set parameter did not match the current version";
        answer("400 Bad Request", &json!({"errors": [error]}))
    }

    async fn asked(script: Vec<Act>) -> (Result<(), Reason>, Vec<String>) {
        let (_folder, client, serving) = server(script).await;
        let requests = asking(client, Duration::from_secs(60));
        let result = try_out(&requests, "secret", KvVersion::V2, "a b", &Zeros).await;
        let lines = serving.await.unwrap().into_iter();
        let method = |line: String| line.split(' ').next().unwrap_or_default().to_owned();
        (result, lines.map(method).collect())
    }

    const DELETED: Act = Act::Answer("HTTP/1.1 204 No Content\r\n\r\n");

    #[tokio::test]
    async fn a_write_that_was_done_although_its_connection_broke_is_known_by_its_value() {
        let value = "0".repeat(32);
        let written = held(&value, 1);
        let script = vec![nothing(), Act::Close, conflict(), written, written, DELETED];
        let (result, methods) = asked(script).await;
        assert_eq!(result, Ok(()));
        assert_eq!(methods, ["GET", "PUT", "PUT", "GET", "GET", "DELETE"]);
    }

    #[tokio::test]
    async fn another_value_than_the_written_one_is_an_error_and_is_deleted() {
        let written = answer("200 OK", &json!({"data": {"version": 1}}));
        let (result, methods) = asked(vec![nothing(), written, held("other", 1), DELETED]).await;
        assert_eq!(
            result.unwrap_err().to_string(),
            "GET /v1/secret/data/a%20b: expected the value that this check sent, got a different one"
        );
        assert_eq!(methods, ["GET", "PUT", "GET", "DELETE"]);
    }
}
