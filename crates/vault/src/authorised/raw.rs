//! Untyped requests to arbitrary API paths.

use std::time::Duration;

use http::Method;
use serde_json::Value;
use vaultyard_model::Secret;
use vaultyard_model::port::server::CallError;
use zeroize::Zeroizing;

use super::Authorised;
use crate::call::Call;
use crate::json;
use crate::verification::requests::encoded;

/// The request timeout. It allows for generating a key or connecting to a database.
const DEADLINE: Duration = Duration::from_secs(90);

impl Authorised<'_> {
    /// Reads a path. `query` is empty, or starts with `?`.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn get(&self, path: &str, query: &str) -> Result<Value, CallError> {
        self.body(Call::get(encoded(path) + query)).await
    }

    /// Writes a path.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn post(&self, path: &str, body: &Value) -> Result<Value, CallError> {
        self.body(Call::new(Method::POST, encoded(path)).json(body)?).await
    }

    /// Reads a path, and returns the JSON text of the nested field `fields`. Parsing it would round large numbers.
    ///
    /// # Errors
    /// [`CallError`] if the request fails, the server rejects it, or the response lacks the field.
    pub async fn get_text(
        &self,
        path: &str,
        query: &str,
        fields: &[&str],
    ) -> Result<Secret, CallError> {
        let response = self.ask(Call::get(encoded(path) + query).within(DEADLINE)).await?;
        let text = fields.iter().try_fold(&response.body[..], |text, name| json::field(text, name));
        let missing = || CallError::Malformed(format!("no field {}", fields.join(".")));
        text.map(|text| Secret::new(text.to_vec())).ok_or_else(missing)
    }

    /// Writes a path, with a body that is already JSON text.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn post_text(&self, path: &str, body: &Secret) -> Result<(), CallError> {
        let body = Some(Zeroizing::new(body.expose().to_vec()));
        self.body(Call { body, ..Call::new(Method::POST, encoded(path)) }).await.map(drop)
    }

    /// Deletes a path.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn delete(&self, path: &str) -> Result<Value, CallError> {
        self.body(Call::new(Method::DELETE, encoded(path))).await
    }

    /// Returns the body of the response, or null if it has none.
    async fn body(&self, call: Call<'_>) -> Result<Value, CallError> {
        let response = self.ask(call.within(DEADLINE)).await?;
        if response.body.is_empty() { Ok(Value::Null) } else { response.json() }
    }
}
