//! Rekeying: `sys/rotate/root`, or `sys/rotate/recovery` with auto-unseal. OpenBao has both since 2.4 (its API
//! documentation, "/sys/rotate"). Vault uses `sys/rekey` and `sys/rekey-recovery-key`, whose responses are the same
//! without the `data` wrapper.

use http::Method;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use vaultyard_model::Secret;
use vaultyard_model::port::server::{CallError, KeyKind};

use super::Authorised;
use crate::call::Call;
use crate::json::{Exposed, Hidden};

/// A rotation in progress.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Rotation {
    /// Identifies the rotation.
    pub nonce: String,
    /// How many old shares are required.
    pub required: u8,
}

/// The result of submitting an old share.
pub enum RotationProgress {
    /// More are needed.
    Waiting,
    /// The new shares. They become valid after verification.
    Complete(NewShares),
}

/// New shares that become valid once enough of them are submitted for verification.
pub struct NewShares {
    /// All shares, in base64.
    pub shares: Vec<Secret>,
    /// The verification nonce.
    pub verification: String,
}

#[derive(Serialize)]
struct BeginBody {
    secret_shares: u8,
    secret_threshold: u8,
    require_verification: bool,
}

#[derive(Serialize)]
struct ShareBody<'a> {
    key: Exposed<'a>,
    nonce: &'a str,
}

#[derive(Deserialize)]
struct UpdateData {
    #[serde(default)]
    complete: bool,
    #[serde(default)]
    keys_base64: Vec<Hidden>,
    #[serde(default)]
    verification_nonce: String,
}

#[derive(Serialize, Deserialize)]
struct Running {
    #[serde(default)]
    nonce: String,
}

#[derive(Deserialize)]
struct VerifyData {
    #[serde(default)]
    complete: bool,
}

impl Authorised<'_> {
    fn rotation(&self, kind: KeyKind, what: &str) -> String {
        let place = match (self.client.software().rotates_shares(), kind) {
            (true, KeyKind::Unseal) => "rotate/root",
            (true, KeyKind::Recovery) => "rotate/recovery",
            (false, KeyKind::Unseal) => "rekey",
            (false, KeyKind::Recovery) => "rekey-recovery-key",
        };
        format!("sys/{place}/{what}")
    }

    async fn rotate<T: DeserializeOwned>(&self, call: Call<'_>) -> Result<T, CallError> {
        let answer = self.ask(call).await?;
        if self.client.software().rotates_shares() { answer.data() } else { answer.json() }
    }

    /// Starts a rotation that requires verification of the new shares.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 while another rotation is in progress.
    pub async fn begin_rotation(
        &self,
        kind: KeyKind,
        shares: u8,
        threshold: u8,
    ) -> Result<Rotation, CallError> {
        let body = BeginBody {
            secret_shares: shares,
            secret_threshold: threshold,
            require_verification: true,
        };
        self.rotate(Call::put(self.rotation(kind, "init")).json(&body)?).await
    }

    /// Submits an old share.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 at the last share when one of them was wrong.
    pub async fn continue_rotation(
        &self,
        kind: KeyKind,
        rotation: &Rotation,
        share: &Secret,
    ) -> Result<RotationProgress, CallError> {
        let body = ShareBody { key: Exposed(share), nonce: &rotation.nonce };
        let call = Call::put(self.rotation(kind, "update")).json(&body)?;
        let data: UpdateData = self.rotate(call).await?;
        if !data.complete {
            return Ok(RotationProgress::Waiting);
        }
        if data.keys_base64.is_empty() || data.verification_nonce.is_empty() {
            let what = "the finished rotation has no shares or no verification nonce";
            return Err(CallError::Malformed(what.into()));
        }
        Ok(RotationProgress::Complete(NewShares {
            shares: data.keys_base64.into_iter().map(|share| share.0).collect(),
            verification: data.verification_nonce,
        }))
    }

    /// Submits a new share for verification. Returns whether the new shares have replaced the old ones.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 at the last share when one of them was wrong.
    pub async fn verify_rotation(
        &self,
        kind: KeyKind,
        verification: &str,
        share: &Secret,
    ) -> Result<bool, CallError> {
        let body = ShareBody { key: Exposed(share), nonce: verification };
        let call = Call::put(self.rotation(kind, "verify")).json(&body)?;
        let data: VerifyData = self.rotate(call).await?;
        Ok(data.complete)
    }

    /// Cancels the rotation in progress, if any. Unverified new shares never become valid.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn cancel_rotation(&self, kind: KeyKind) -> Result<(), CallError> {
        let mut call = Call::new(Method::DELETE, self.rotation(kind, "init"));
        if !self.client.software().rotates_shares() {
            // Vault 1.21 requires the nonce, which any client can read.
            let running: Running = self.rotate(Call::get(self.rotation(kind, "init"))).await?;
            call = call.json(&running)?;
        }
        self.ask(call).await.map(drop)
    }
}
