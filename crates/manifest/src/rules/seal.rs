//! Validation rules for `spec.seal`.

use vaultyard_model::Version;
use vaultyard_model::cluster::{PluginKind, Seal};

use super::{Rule, Rules};
use crate::cluster;
use crate::document::plugins::PluginType;
use crate::document::{Servers, Software, Spec};

impl Rules<'_, '_> {
    pub(super) fn seal(&mut self, spec: &Spec) {
        let (path, written) = match (&spec.seal, &spec.former_seal) {
            (None, None) => return,
            (Some(seal), None) => ("spec.seal", seal),
            (None, Some(seal)) => ("spec.formerSeal", seal),
            (Some(_), Some(_)) => {
                let hint = "finish removing the former seal, then add the new one";
                return self.broken(Rule::TwoSeals, &["spec.formerSeal", "spec.seal"], hint);
            }
        };
        // Parse errors have already been reported.
        let Ok(Some(seal)) = cluster::seal(written) else { return };
        let (path, servers) = (format!("{path}.{}", seal.kind()), &spec.servers);
        match &seal {
            Seal::Transit(transit) if spec.seal.is_some() && !transit.address.tls() => {
                self.broken(
                    Rule::TransitInTheClear,
                    &[&format!("{path}.address")],
                    "use an https:// address",
                );
            }
            Seal::Transit(_) => {}
            Seal::Kmip(_) | Seal::Static(_) => self.needs_openbao(servers, &path, "2.4"),
            Seal::Pkcs11(_) => {
                self.needs_openbao(servers, &path, "2.6");
                self.needs_plugin(servers, &path, seal.kind());
            }
            Seal::Gcpckms(_) | Seal::Awskms(_) | Seal::Azurekeyvault(_) => {
                if is_openbao_since(servers, "2.7") {
                    self.needs_plugin(servers, &path, seal.kind());
                }
            }
        }
    }

    fn needs_plugin(&mut self, servers: &Servers, path: &str, seal: &'static str) {
        let Ok(version) = servers.version.value() else { return };
        let mut declared = servers.plugins.iter().filter(|it| it.r#type == PluginType::Kms);
        if !declared.any(|it| it.name.value().is_ok_and(|name| name.as_str() == seal)) {
            let hint = format!("add to spec.servers.plugins: {}", PluginKind::Kms.entry_for(seal));
            let rule = Rule::SealInPlugin { seal, version: version.to_string() };
            self.broken(rule, &[path, "spec.servers.version", "spec.servers.plugins"], &hint);
        }
    }

    pub(super) fn needs_openbao(&mut self, servers: &Servers, path: &str, since: &'static str) {
        if !is_openbao_since(servers, since) {
            let involved = [path, "spec.servers.software", "spec.servers.version"];
            self.broken(Rule::NeedsOpenBao { since }, &involved, "remove it for these servers");
        }
    }
}

/// Returns whether the servers run OpenBao `minor` or later, including its pre-releases.
fn is_openbao_since(servers: &Servers, minor: &str) -> bool {
    let both = servers.version.value().ok().zip(Version::new(&format!("{minor}.0-0")).ok());
    matches!(servers.software, Software::Openbao) && both.is_some_and(|(ours, first)| ours >= first)
}
