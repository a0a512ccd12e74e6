//! Converts `spec.servers.plugins` to the model.

use vaultyard_model::cluster::{Plugin, PluginKind, PluginPin, PluginSource};

use super::optional;
use crate::document::plugins::{self as document, PluginType};
use crate::scalar::Misread;

/// Converts a plugin. Validation has ensured that it has exactly one source, and a checksum or a digest.
pub(super) fn plugin(plugin: &document::Plugin) -> Result<Plugin, Misread> {
    let file = optional(&plugin.binary_name)?.map(|name| name.to_string());
    let image = optional(&plugin.image)?;
    let digest = image.as_ref().and_then(|it| it.digest()).unwrap_or_default().to_owned();
    let by_digest = PluginPin::Image { digest, fetched: None };
    Ok(Plugin {
        kind: match plugin.r#type {
            PluginType::Auth => PluginKind::Auth,
            PluginType::Secret => PluginKind::Secret,
            PluginType::Database => PluginKind::Database,
            PluginType::Kms => PluginKind::Kms,
        },
        name: plugin.name.value()?,
        version: plugin.version.value()?,
        pin: optional(&plugin.sha256sum)?.map_or(by_digest, PluginPin::Binary),
        source: match image {
            Some(name) => PluginSource::Image { name, file, plain_http: plugin.plain_http },
            None => PluginSource::File(optional(&plugin.file)?.unwrap_or_default()),
        },
        arguments: plugin.args.clone(),
        environment: plugin.env.clone(),
    })
}
