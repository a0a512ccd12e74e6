//! Converts `spec.servers.plugins` to the model.

use vaultyard_model::cluster::{Plugin, PluginKind, PluginSource};

use super::optional;
use crate::document::plugins::{self as document, PluginType};
use crate::scalar::Misread;

/// Converts a plugin. Validation has ensured that it has exactly one source.
pub(super) fn plugin(plugin: &document::Plugin) -> Result<Plugin, Misread> {
    let file = optional(&plugin.binary_name)?.map(|name| name.to_string());
    Ok(Plugin {
        kind: match plugin.r#type {
            PluginType::Auth => PluginKind::Auth,
            PluginType::Secret => PluginKind::Secret,
            PluginType::Database => PluginKind::Database,
            PluginType::Kms => PluginKind::Kms,
        },
        name: plugin.name.value()?,
        version: plugin.version.value()?,
        checksum: plugin.sha256sum.value()?,
        source: match optional(&plugin.image)? {
            Some(name) => PluginSource::Image { name, file, plain_http: plugin.plain_http },
            None => PluginSource::File(optional(&plugin.file)?.unwrap_or_default()),
        },
        arguments: plugin.args.clone(),
        environment: plugin.env.clone(),
    })
}
