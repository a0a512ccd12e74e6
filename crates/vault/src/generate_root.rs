//! Root token generation from the unseal shares. Only the server's Unix socket listener allows it.

use http::Method;
use serde::{Deserialize, Serialize};
use vaultyard_model::Secret;
use vaultyard_model::port::server::CallError;

use crate::Client;
use crate::call::Call;
use crate::json::{Exposed, Hidden};

const ATTEMPT: &str = "sys/generate-root/attempt";
const UPDATE: &str = "sys/generate-root/update";

/// A root token generation in progress.
pub struct RootAttempt {
    /// Identifies the attempt.
    pub nonce: String,
    /// The one-time pad that the token is XORed with. The server returns it only once.
    pub otp: Secret,
    /// How many shares are needed.
    pub required: u8,
}

/// The result of submitting a share.
pub enum RootProgress {
    /// More are needed.
    Waiting,
    /// The token, base64 without padding, XORed with the attempt's otp.
    Complete(Secret),
}

#[derive(Deserialize)]
struct AttemptBody {
    nonce: String,
    otp: Hidden,
    required: u8,
}

#[derive(Serialize)]
struct UpdateBody<'a> {
    key: Exposed<'a>,
    nonce: &'a str,
}

#[derive(Deserialize)]
struct ProgressBody {
    complete: bool,
    #[serde(default)]
    encoded_token: Option<Hidden>,
}

#[derive(Deserialize)]
struct StatusBody {
    started: bool,
}

impl Client {
    /// Returns whether an attempt is in progress. The server audits this request.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn is_generating_root(&self) -> Result<bool, CallError> {
        Ok(self.ask(Call::get(ATTEMPT)).await?.json::<StatusBody>()?.started)
    }

    /// Starts an attempt.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 while another attempt runs, 503 while the server is
    /// sealed.
    pub async fn begin_root(&self) -> Result<RootAttempt, CallError> {
        let call = Call::put(ATTEMPT).json(&serde_json::json!({}))?;
        let body: AttemptBody = self.ask(call).await?.json()?;
        Ok(RootAttempt { nonce: body.nonce, otp: body.otp.0, required: body.required })
    }

    /// Submits one share to an attempt.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 at the last share when one of them was wrong.
    pub async fn continue_root(
        &self,
        attempt: &RootAttempt,
        share: &Secret,
    ) -> Result<RootProgress, CallError> {
        let body = UpdateBody { key: Exposed(share), nonce: &attempt.nonce };
        let body: ProgressBody = self.ask(Call::put(UPDATE).json(&body)?).await?.json()?;
        match (body.complete, body.encoded_token) {
            (false, _) => Ok(RootProgress::Waiting),
            (true, Some(token)) => Ok(RootProgress::Complete(token.0)),
            (true, None) => Err(CallError::Malformed("the finished attempt has no token".into())),
        }
    }

    /// Cancels the attempt in progress, if any.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn cancel_root(&self) -> Result<(), CallError> {
        self.ask(Call::new(Method::DELETE, ATTEMPT)).await.map(drop)
    }
}
