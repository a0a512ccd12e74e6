//! Validates a document's settings with the server binary's `-test-verify-only` mode, which parses them, builds
//! everything except the listeners, and exits.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::process::{Output, Stdio};
use std::time::Duration;

use tokio::process::Command;
use vaultyard_durable as durable;
use vaultyard_model::{Software, Value};
use vaultyard_render::server_configuration::configuration_to_try;
use vaultyard_render::server_log::reason_of_end;

/// The timeout for one run, which normally takes a fraction of a second.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Settings by name, as `spec.servers.configuration` holds them.
type Settings = BTreeMap<String, Value>;

/// A server run that only validates its settings.
#[derive(Debug, Clone)]
pub struct Trial<'a> {
    /// The server software.
    pub software: Software,
    /// The path of the server binary.
    pub program: &'a Path,
    /// Its environment variables.
    pub environment: &'a BTreeMap<String, String>,
    /// The base directory for relative paths.
    pub works_in: &'a Path,
    /// An empty directory, which the caller removes.
    pub scratch: &'a Path,
}

/// A rejected setting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refused {
    /// The setting; `None` if no single one is at fault.
    pub setting: Option<String>,
    /// The server's error message.
    pub why: String,
}

impl Trial<'_> {
    /// Returns the settings that the server rejects, each with its error.
    ///
    /// # Errors
    /// Fails if the binary cannot be run.
    pub async fn refused(&self, settings: &Settings) -> io::Result<Vec<Refused>> {
        refused(settings, async |settings| self.ask(settings).await).await
    }

    /// Returns the server's error for these settings, if any.
    async fn ask(&self, settings: &Settings) -> io::Result<Option<String>> {
        let file = self.scratch.join("server.json");
        let data = self.scratch.join("data");
        durable::make_private_folder(&data)?;
        let text = configuration_to_try(self.software, settings, &data.display().to_string());
        std::fs::write(&file, text)?;
        let output = Command::new(self.program)
            .args(["server", "-test-verify-only", "-config"])
            .arg(&file)
            .current_dir(self.works_in)
            .env_clear()
            .envs(self.environment)
            .stdin(Stdio::null())
            .kill_on_drop(true)
            .output();
        let output = tokio::time::timeout(TIMEOUT, output).await??;
        Ok(why(&output, &file))
    }
}

/// Extracts the settings error from a finished run. A killed run has none.
fn why(Output { status, stdout, stderr }: &Output, file: &Path) -> Option<String> {
    if status.success() || status.code().is_none() {
        return None;
    }
    let said = [stdout, stderr].map(|said| String::from_utf8_lossy(said)).join("\n");
    let reason = reason_of_end(&said).unwrap_or_else(|| status.to_string());
    let where_it_read = format!("error loading configuration from {}: ", file.display());
    Some(reason.replace(&where_it_read, ""))
}

/// Finds the settings at fault. A server reports only the first bad value and not its name, so a setting is at fault if
/// removing it changes the error.
async fn refused(
    settings: &Settings,
    ask: impl AsyncFn(&Settings) -> io::Result<Option<String>>,
) -> io::Result<Vec<Refused>> {
    let mut rest = settings.clone();
    let mut all = Vec::new();
    if rest.is_empty() {
        return Ok(all);
    }
    while let Some(why) = ask(&rest).await? {
        if all.is_empty() && ask(&Settings::new()).await?.is_some() {
            // The server fails even without settings, so they are not the cause.
            return Ok(all);
        }
        let mut found = None;
        for name in rest.keys() {
            let mut without = rest.clone();
            without.remove(name);
            if ask(&without).await?.as_ref() != Some(&why) {
                found = Some(name.clone());
                break;
            }
        }
        let Some(setting) = found else {
            all.push(Refused { setting: None, why });
            break;
        };
        rest.remove(&setting);
        all.push(Refused { setting: Some(setting), why });
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the rejections of a fake server that reads its settings in order.
    async fn refused_of(settings: &[(&str, i64)], says: fn(&Settings) -> Option<String>) -> String {
        let settings =
            settings.iter().map(|(key, value)| ((*key).to_owned(), Value::Integer(*value)));
        let all = refused(&settings.collect(), async |settings| Ok(says(settings))).await.unwrap();
        let one = |Refused { setting, why }: &Refused| {
            format!("{}: {why}", setting.as_deref().unwrap_or("all"))
        };
        all.iter().map(one).collect::<Vec<_>>().join(", ")
    }

    #[tokio::test]
    async fn every_setting_that_a_server_cannot_parse_is_reported() {
        let says = |settings: &Settings| {
            let mut below_zero = settings.values().filter_map(|value| match value {
                Value::Integer(value) if *value < 0 => Some(value.to_string()),
                _ => None,
            });
            below_zero.next()
        };
        assert_eq!(
            refused_of(&[("a", 1), ("b", -2), ("c", 3), ("d", -4)], says).await,
            "b: -2, d: -4"
        );
        assert_eq!(refused_of(&[("a", 1)], says).await, "");
    }

    #[tokio::test]
    async fn conflicting_settings_are_refused_together() {
        let says = |settings: &Settings| (!settings.is_empty()).then(|| "no".to_owned());
        assert_eq!(refused_of(&[("a", 1), ("b", 2)], says).await, "all: no");
    }

    #[tokio::test]
    async fn no_setting_is_refused_if_the_server_also_fails_without_them() {
        assert_eq!(refused_of(&[("a", 1)], |_| Some("no".to_owned())).await, "");
    }
}
