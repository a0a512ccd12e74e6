//! Translates an Ingress into nginx configuration.

use std::time::Duration;

use serde_json::Value;

/// The parts of an Ingress that all controllers interpret alike.
#[derive(Debug)]
pub(super) struct Route {
    pub(super) host: String,
    pub(super) path: String,
    pub(super) service: String,
    /// The name of the Service's port.
    pub(super) port: String,
    /// The Secret with the certificate for clients.
    pub(super) certificate: String,
}

/// The controller-specific settings.
#[derive(Debug, Default)]
pub(super) struct Treatment {
    /// The backends, as `host:port`.
    pub(super) backends: Vec<String>,
    pub(super) encrypted_behind: bool,
    /// The nginx directives for requests.
    pub(super) directives: Vec<String>,
    /// The status code of the redirect from HTTP to HTTPS.
    pub(super) redirect: Option<u16>,
    /// The Secret with the CA of the backends.
    pub(super) authority: Option<String>,
    /// The path of the backends' health check.
    pub(super) health: Option<String>,
}

/// nginx's read timeout unless the Ingress sets one. The default is a minute, which a test would have to outlast.
pub const NGINX_TIMEOUT: Duration = Duration::from_secs(20);

/// The ports that nginx listens on.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ports {
    pub(super) https: u16,
    pub(super) http: u16,
    /// The port that forwards health checks.
    pub(super) health: u16,
}

/// Returns the mount path of a Secret.
pub(super) fn folder(secret: &str) -> String {
    format!("/etc/secrets/{secret}")
}

#[track_caller]
pub(super) fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("not a text: {value}")).to_owned()
}

impl Route {
    /// # Panics
    /// If the Ingress has more than one rule, path or certificate.
    #[track_caller]
    pub(super) fn from_ingress(ingress: &Value) -> Self {
        let spec = &ingress["spec"];
        let (rules, rule) = (&spec["rules"], &spec["rules"][0]);
        let (paths, path) = (&rule["http"]["paths"], &rule["http"]["paths"][0]);
        let one = |list: &Value| list.as_array().is_some_and(|list| list.len() == 1);
        assert!(one(rules) && one(paths) && one(&spec["tls"]), "{spec:#}");
        assert_eq!(path["pathType"], "Prefix");
        let host = text(&rule["host"]);
        assert_eq!(spec["tls"][0]["hosts"], serde_json::json!([host]));
        let service = &path["backend"]["service"];
        Self {
            host,
            path: text(&path["path"]),
            service: text(&service["name"]),
            port: text(&service["port"]["name"]),
            certificate: text(&spec["tls"][0]["secretName"]),
        }
    }

    /// Returns the number of the Service port that the route refers to.
    #[track_caller]
    pub(super) fn port_of(&self, service: &Value) -> u64 {
        let mut ports = service["spec"]["ports"].as_array().into_iter().flatten();
        let port = ports.find(|port| port["name"] == *self.port);
        let port = port.and_then(|port| port["port"].as_u64());
        port.unwrap_or_else(|| panic!("{} has no port {}", self.service, self.port))
    }

    /// Returns the Secrets that nginx mounts, without duplicates.
    pub(super) fn secrets(&self, treatment: &Treatment) -> Vec<String> {
        let certificate = [self.certificate.clone()].into_iter();
        let mut all: Vec<String> = certificate.chain(treatment.authority.clone()).collect();
        all.dedup();
        all
    }

    /// Returns the complete configuration.
    pub(super) fn configuration(&self, treatment: &Treatment, ports: Ports) -> String {
        let Self { host, path, .. } = self;
        let Ports { https, http, health } = ports;
        let certificate = folder(&self.certificate);
        let servers: String =
            treatment.backends.iter().map(|backend| format!(" server {backend};")).collect();
        let scheme = if treatment.encrypted_behind { "https" } else { "http" };
        let directives: String =
            treatment.directives.iter().map(|directive| format!("      {directive};\n")).collect();
        let unencrypted = match treatment.redirect {
            Some(status) => format!("return {status} https://$host$request_uri;"),
            None => format!("location / {{ proxy_pass {scheme}://backend; }}"),
        };
        let checked = treatment.health.iter().map(|path| {
            format!(
                "  server {{ listen {health}; location / {{ proxy_pass {scheme}://backend{path}; }} }}"
            )
        });
        let checked: String = checked.collect();
        let time_limit = NGINX_TIMEOUT.as_secs();
        format!(
            "worker_processes 2;
pid /tmp/nginx.pid;
events {{ worker_connections 1024; }}
http {{
  access_log off;
  proxy_read_timeout {time_limit}s;
  client_body_temp_path /tmp/client;
  proxy_temp_path /tmp/proxy;
  fastcgi_temp_path /tmp/fastcgi;
  scgi_temp_path /tmp/scgi;
  uwsgi_temp_path /tmp/uwsgi;
  upstream backend {{{servers} }}
  server {{ listen {https} ssl default_server; ssl_reject_handshake on; }}
  server {{ listen {http}; server_name {host}; {unencrypted} }}
{checked}
  server {{
    listen {https} ssl;
    server_name {host};
    ssl_certificate {certificate}/tls.crt;
    ssl_certificate_key {certificate}/tls.key;
    location {path} {{
      proxy_pass {scheme}://backend;
      proxy_http_version 1.1;
      proxy_set_header Connection \"\";
      proxy_set_header Host $http_host;
      proxy_set_header X-Forwarded-For $remote_addr;
{directives}    }}
  }}
}}
"
        )
    }
}
