//! Finds misspelt paths and fields, which the server would ignore.

use vaultyard_manifest::syntax::{did_you_mean, nearest};

use super::{Schema, Schemas, catalog};
use crate::class::Class;
use crate::mounts::{Mounts, TUNE, flatten};
use crate::reference::has_secret;
use crate::{Diagnostic, Item, Kind};

/// The fields of the built-in database plugins, which the server's schema does not describe.
const DATABASE_PLUGIN_FIELDS: &str = "auth_type connect_timeout connection_url consistency disable_escaping \
    host hosts insecure_tls local_datacenter max_connection_lifetime max_idle_connections max_open_connections \
    password password_authentication pem_bundle pem_json port private_key protocol_version self_managed \
    service_account_json socket_keep_alive tls tls_ca tls_certificate tls_certificate_key tls_min_version \
    tls_server_name tls_skip_verify url username username_template write_concern";

impl Schemas {
    /// Returns the errors in an item's path and field names.
    pub(crate) fn validate(&self, item: &Item, mounts: &Mounts) -> Vec<Diagnostic> {
        let Some((path, mount, rest)) = mounts.find(&item.address) else { return Vec::new() };
        let class = Class::for_item(item, mounts);
        let Some(schema) = self.get(&mount.backend) else { return Vec::new() };
        let Some(known) = schema.fields(item, class, rest) else {
            let message = format!("{path} has no writable path {rest:?}");
            let hint = nearest_path(schema, rest).map(|it| format!("did you mean {it:?}?"));
            return vec![Diagnostic { hint, ..Diagnostic::new(&item.origin, message) }];
        };
        // The endpoint takes any field, as in KV version 1.
        if known.is_empty() && item.kind != Kind::Once {
            return Vec::new();
        }
        // The server quotes a value that it cannot parse, also in its log.
        let is_typed =
            |name: &str| known.get(name).is_some_and(|it| it.is_number() || it.is_boolean());
        let exposed =
            item.fields.iter().filter(|(name, value)| is_typed(name) && has_secret(value));
        let message =
            |name| format!("{name} in {} cannot be a secret: it is not a string", item.address);
        let exposed: Vec<_> =
            exposed.map(|(name, _)| Diagnostic::new(item.origin_of(name), message(name))).collect();
        let plugin = if class == Class::Connection { DATABASE_PLUGIN_FIELDS } else { "" };
        let known: Vec<_> =
            known.keys().map(String::as_str).chain(plugin.split_whitespace()).collect();
        let unknown = |name: &String| {
            if known.contains(&name.as_str()) || name.starts_with("options.") {
                return None;
            }
            let (prefix, short) = name.strip_prefix(TUNE).map_or(("", &name[..]), |it| (TUNE, it));
            let hint = did_you_mean(short, known.iter().filter_map(|it| it.strip_prefix(prefix)));
            // Other database plugins have other fields, so only a near miss is an error.
            if class == Class::Connection && hint.is_none() {
                return None;
            }
            let message = format!("unknown field {short:?} in {}", item.address);
            let hint = hint.unwrap_or_else(|| {
                let generate = path.sibling(format!("{}/root/generate/internal", path.path));
                let documented = if item.kind == Kind::Issuer { &generate } else { &item.address };
                format!("run `bao path-help {documented}` to list the fields")
            });
            Some(Diagnostic::new(item.origin_of(name), message).hint(hint))
        };
        flatten(item.kind, &item.fields)
            .keys()
            .filter_map(unknown)
            .chain(misspelt_type(item))
            .chain(exposed)
            .collect()
    }
}

/// Returns the path with the misspelt segment corrected.
fn nearest_path(schema: &Schema, path: &str) -> Option<String> {
    let correct = |template: &String| {
        let (expected, written): (Vec<_>, Vec<_>) =
            (template.split('/').collect(), path.split('/').collect());
        let segment = |(expected, written): (&&str, &&str)| match *expected {
            "{}" => Some((*written).to_owned()),
            _ => nearest(written, [*expected]).map(str::to_owned),
        };
        (expected.len() == written.len()).then_some(())?;
        expected.iter().zip(&written).map(segment).collect::<Option<Vec<_>>>()
    };
    schema.0.keys().find_map(correct).map(|segments| segments.join("/"))
}

/// Reports a type that is one edit away from a built-in one. Any other type may be a plugin.
fn misspelt_type(item: &Item) -> Option<Diagnostic> {
    let (section, aliases) = match item.kind {
        Kind::AuthMethod => ("auth/", ["oidc", "pcf"]),
        Kind::Engine => ("engine/", ["generic", "openldap"]),
        _ => return None,
    };
    let written = item.text("type").filter(|_| !item.fields.contains_key("plugin_version"))?;
    let near = nearest(written, catalog::types(section).chain(aliases))?;
    let is_typo = near != written && written.len() > 4 && near.len().abs_diff(written.len()) <= 1;
    let error = Diagnostic::new(item.origin_of("type"), format!("unknown type {written:?}"));
    is_typo.then(|| error.hint(format!("did you mean {near:?}? For a plugin, set plugin_version")))
}
