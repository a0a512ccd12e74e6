//! API requests and responses.

use std::time::Duration;

use http::Method;
use serde::Serialize;
use serde::de::DeserializeOwned;
use vaultyard_model::Secret;
use vaultyard_model::port::server::CallError;
use zeroize::Zeroizing;

use crate::json;

/// The default timeout: long enough for a busy server, short enough to detect a hung one.
pub(crate) const DEADLINE: Duration = Duration::from_secs(10);

/// A request to one server.
pub(crate) struct Call<'a> {
    pub(crate) method: Method,
    /// The request path, without the leading `/v1/`.
    pub(crate) path: String,
    pub(crate) token: Option<&'a Secret>,
    /// The JSON body, zeroised on drop.
    pub(crate) body: Option<Zeroizing<Vec<u8>>>,
    /// The total time for connecting, sending and reading the response.
    pub(crate) deadline: Duration,
    /// Whether to disable request forwarding. By default a standby forwards to the leader, which is wrong for requests
    /// that target one server, such as a step-down.
    pub(crate) only_here: bool,
    /// Whether to open a new connection, so that the current client certificate is presented.
    pub(crate) fresh_connection: bool,
}

impl<'a> Call<'a> {
    pub(crate) fn new(method: Method, path: impl Into<String>) -> Self {
        Self {
            method,
            path: path.into(),
            token: None,
            body: None,
            deadline: DEADLINE,
            only_here: false,
            fresh_connection: false,
        }
    }

    pub(crate) fn get(path: impl Into<String>) -> Self {
        Self::new(Method::GET, path)
    }

    pub(crate) fn put(path: impl Into<String>) -> Self {
        Self::new(Method::PUT, path)
    }

    pub(crate) fn within(mut self, deadline: Duration) -> Self {
        self.deadline = deadline;
        self
    }

    pub(crate) fn only_here(mut self) -> Self {
        self.only_here = true;
        self
    }

    pub(crate) fn fresh_connection(mut self) -> Self {
        self.fresh_connection = true;
        self
    }

    pub(crate) fn json(mut self, body: &impl Serialize) -> Result<Self, CallError> {
        self.body = Some(json::write(body)?);
        Ok(self)
    }

    /// Returns whether the request is safe to repeat.
    pub(crate) fn only_reads(&self) -> bool {
        self.method == Method::GET
    }
}

/// A complete response.
pub(crate) struct VaultResponse {
    pub(crate) status: u16,
    pub(crate) body: Zeroizing<Vec<u8>>,
}

#[derive(serde::Deserialize)]
struct Errors {
    #[serde(default)]
    errors: Vec<String>,
}

impl VaultResponse {
    /// Returns the response if its status is 2xx, and an error otherwise.
    pub(crate) fn success(self) -> Result<Self, CallError> {
        if (200..300).contains(&self.status) {
            return Ok(self);
        }
        Err(self.refused())
    }

    /// Converts the response into an error, regardless of its status.
    pub(crate) fn refused(&self) -> CallError {
        let errors = match serde_json::from_slice::<Errors>(&self.body) {
            Ok(body) => body.errors,
            Err(_) => Vec::new(),
        };
        CallError::Refused { status: self.status, errors }
    }

    pub(crate) fn json<T: DeserializeOwned>(&self) -> Result<T, CallError> {
        // A parse error can quote the input, which may be a secret, so report only the position.
        serde_json::from_slice(&self.body).map_err(|wrong| {
            CallError::Malformed(format!("JSON at line {} column {}", wrong.line(), wrong.column()))
        })
    }

    /// Parses the response's `data` field.
    pub(crate) fn data<T: DeserializeOwned>(&self) -> Result<T, CallError> {
        #[derive(serde::Deserialize)]
        struct Wrapped<T> {
            data: T,
        }
        self.json::<Wrapped<T>>().map(|wrapped| wrapped.data)
    }
}
