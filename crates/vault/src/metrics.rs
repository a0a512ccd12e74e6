//! A server's metrics, in the Prometheus text format.

use vaultyard_model::port::server::CallError;

use crate::Client;
use crate::call::Call;

impl Client {
    /// Returns the server's metrics. Only its Unix socket serves them without a token.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn metrics(&self) -> Result<String, CallError> {
        let answer = self.ask(Call::get("sys/metrics?format=prometheus")).await?;
        Ok(String::from_utf8_lossy(&answer.body).into_owned())
    }
}

/// Sums all series with this name, from lines of `NAME[{LABELS}] VALUE [TIME]` (Prometheus, "Exposition formats").
pub fn sum(text: &str, name: &str) -> Option<f64> {
    let value = |line: &str| {
        let rest = line.strip_prefix(name).filter(|rest| rest.starts_with(['{', ' ']))?;
        rest.rsplit('}').next()?.split_whitespace().next()?.parse::<f64>().ok()
    };
    text.lines().filter_map(value).reduce(|sum, value| sum + value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_series_of_just_this_name_are_summed_up() {
        let text = "# HELP a 7\na{x=\"} 9\"} 1\na{x=\"y\"} 2e1 1700\na_count 100\nb 4\n";
        assert_eq!(["a", "b", "c"].map(|name| sum(text, name)), [Some(21.0), Some(4.0), None]);
    }
}
