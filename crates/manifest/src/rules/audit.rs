//! Validation rules for `spec.audit`.

use vaultyard_model::bytes::Binary;
use vaultyard_model::cluster::SocketUrl;

use super::{Rule, Rules};
use crate::document::Spec;
use crate::document::audit::{Http, RotatedFile};
use crate::node::field;
use crate::{Target, cluster};

const HTTP: &str = "spec.audit.http";
/// The headers that describe the request itself.
const OWN_HEADERS: [&str; 6] = [
    "connection",
    "content-encoding",
    "content-length",
    "content-type",
    "host",
    "transfer-encoding",
];

impl Rules<'_, '_> {
    pub(super) fn audit(&mut self, spec: &Spec, target: Target) {
        let Some(audit) = &spec.audit else { return };
        let sockets = [
            audit.socket.as_ref().map(|it| ("spec.audit.socket", &it.address)),
            audit.syslog.as_ref().map(|it| ("spec.audit.syslog", &it.address)),
        ];
        for (path, address) in sockets.into_iter().flatten() {
            let Ok(address) = address.value() else { continue };
            if matches!(address, SocketUrl::Unix(_)) && target == Target::Kubernetes {
                let hint = "use tcp://, tls:// or udp://, or spec.audit.stdout";
                self.invalid_device(
                    "a pod cannot reach a Unix socket",
                    &field(path, "address"),
                    hint,
                );
            }
            self.ca_bundle_needs_tls(path, matches!(address, SocketUrl::Tls(_)));
        }
        if let Some(http) = &audit.http {
            self.audit_http(http, target);
        }
        if let Some(file) = audit.file.as_ref().filter(|_| target == Target::Kubernetes) {
            self.audit_fits(file, spec);
        }
    }

    fn audit_http(&mut self, http: &Http, target: Target) {
        if let Ok(url) = http.url.value() {
            self.ca_bundle_needs_tls(HTTP, url.origin.tls());
            if !http.headers.is_empty() && !url.origin.tls() && !url.origin.is_this_machine() {
                let why = "the headers would be sent unencrypted";
                self.invalid_device(why, &field(HTTP, "url"), "use https://");
            }
        }
        for (name, source) in &http.headers {
            let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
            let (why, hint) = if name.is_empty() || !name.chars().all(is_plain) {
                ("this is not a valid header name", "use letters, digits, - and _")
            } else if OWN_HEADERS.contains(&name.to_ascii_lowercase().as_str()) {
                ("this header is set by Vaultyard", "remove it")
            } else if source.file.is_some() && target == Target::Kubernetes {
                ("a pod cannot read a file of this machine", "use secretKeyRef")
            } else {
                continue;
            };
            self.invalid_device(why, &field(&field(HTTP, "headers"), name), hint);
        }
    }

    /// Rejects files that could fill the volume, which would stop the server.
    fn audit_fits(&mut self, file: &RotatedFile, spec: &Spec) {
        let (Ok(file), Ok(volume)) =
            (cluster::audit_file(file), spec.servers.volume_size().value())
        else {
            return;
        };
        if file.total_bytes() > volume.0 / 2 {
            let [files, volume] = [file.total_bytes(), volume.0].map(|it| Binary(it).to_string());
            let involved = ["spec.audit.file.maxSize", "spec.audit.file.retain", "spec.audit.file"];
            let hint = "lower maxSize or retain, or raise spec.servers.storage.raft.size";
            self.broken(Rule::AuditFillsVolume { files, volume }, &involved, hint);
        }
    }

    fn ca_bundle_needs_tls(&mut self, device: &str, has_tls: bool) {
        let path = field(device, "caBundle");
        if !has_tls && self.root.at_path(&path).is_some() {
            let hint = "use tls:// or https://, or remove caBundle";
            self.invalid_device("caBundle has no effect without TLS", &path, hint);
        }
    }

    fn invalid_device(&mut self, why: &'static str, path: &str, hint: &str) {
        self.broken(Rule::InvalidAuditDevice { why }, &[path], hint);
    }
}
