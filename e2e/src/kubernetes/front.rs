//! A stand-in for an ingress controller: Debian's nginx in a pod, configured only from the objects in the cluster. It
//! shows that they are sufficient and correct, but not that a particular controller or Google's load balancer
//! interprets them the same way.

mod configuration;
mod of_google;
mod of_nginx;

use std::io::{Read, Write};
use std::net::{IpAddr, SocketAddr, TcpStream};
use std::time::Duration;

use serde_json::{Value, json};

use super::registry::image;
use super::{Kube, is_ready, kubectl};
use crate::{Access, wait};
pub use configuration::NGINX_TIMEOUT;
use configuration::{Ports, Route};

/// The ports that nginx listens on.
const PORTS: Ports = Ports { https: 443, http: 80, health: 8081 };
/// The user that nginx runs as.
const USER: u32 = 65532;
/// Timeout for the image and the pod.
const TIMEOUT: Duration = Duration::from_secs(60);

/// An nginx pod in its own namespace, like a real controller. Dropping it deletes the namespace.
#[derive(Debug)]
pub struct Front {
    namespace: String,
    address: SocketAddr,
    host: String,
}

impl Kube {
    /// Starts nginx in front of the cluster, configured from its nginx or GKE Ingress.
    ///
    /// # Panics
    /// If the Ingress is missing or has unsupported settings, or nginx rejects the configuration.
    #[must_use]
    #[track_caller]
    pub fn front(&self) -> Front {
        let ingress =
            wait("there is an Ingress", TIMEOUT, || self.object(&["ingress", self.name()]));
        let route = Route::from_ingress(&ingress);
        let service = self.object(&["service", &route.service]).expect("its Service is there");
        let treatment = if ingress["spec"]["ingressClassName"].is_string() {
            of_nginx::treatment(&route, &ingress, &service, self.name())
        } else {
            of_google::treatment(self, &route, &ingress, &service)
        };
        let mut front = Front {
            namespace: format!("{}-front", self.name()),
            address: SocketAddr::from(([0, 0, 0, 0], PORTS.https)),
            host: route.host.clone(),
        };
        let configuration = route.configuration(&treatment, PORTS);
        let secret = |name: &str| {
            let secret = self.object(&["secret", name]).expect("the Secret that it names is there");
            front.object("Secret", name, json!({"type": secret["type"], "data": secret["data"]}))
        };
        let secrets = route.secrets(&treatment);
        let mut objects = vec![
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": front.namespace}}),
            front.object("ConfigMap", "nginx", json!({"data": {"nginx.conf": configuration}})),
        ];
        objects.extend(secrets.iter().map(|name| secret(name)));
        objects.push(front.object("Pod", "nginx", json!({"spec": pod(&image("nginx"), &secrets)})));
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
        let file = self.write("front.json", &list.to_string());
        let _ = self.kubectl_in(&front.namespace, &["apply", "-f", &file]);
        let address = wait("nginx is ready", TIMEOUT, || {
            let pod = self.pod_in(&front.namespace, "nginx")?;
            let said = || kubectl(&front.namespace, &["logs", "nginx", "--tail=20"]);
            let state = &pod["status"]["containerStatuses"][0];
            assert!(state["restartCount"].as_u64().unwrap_or_default() < 2, "{:#?}", said());
            let address = pod["status"]["podIP"].as_str().filter(|_| is_ready(&pod))?;
            Some(SocketAddr::new(address.parse().unwrap(), PORTS.https))
        });
        front.address = address;
        front
    }
}

impl Front {
    /// Returns access through nginx with this root certificate and token.
    #[must_use]
    pub fn access(&self, root: &str, token: &str) -> Access {
        Access::named(self.address, &self.host, root.as_bytes(), token)
    }

    /// Returns the address of the nginx pod.
    #[must_use]
    pub fn ip(&self) -> IpAddr {
        self.address.ip()
    }

    /// Returns the host name that nginx serves.
    #[must_use]
    pub fn host(&self) -> &str {
        &self.host
    }

    /// Returns the full response to a plain HTTP request for `path`.
    #[must_use]
    #[track_caller]
    pub fn unencrypted(&self, path: &str) -> String {
        self.ask(PORTS.http, path)
    }

    /// Returns a backend's full response to a health check.
    #[must_use]
    #[track_caller]
    pub fn check_health(&self) -> String {
        self.ask(PORTS.health, "/")
    }

    #[track_caller]
    fn ask(&self, port: u16, path: &str) -> String {
        let mut connection = TcpStream::connect((self.address.ip(), port)).unwrap();
        connection.set_read_timeout(Some(TIMEOUT)).unwrap();
        let host = &self.host;
        let asked = format!("GET {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n");
        connection.write_all(asked.as_bytes()).unwrap();
        let mut answer = String::new();
        connection.read_to_string(&mut answer).unwrap();
        answer
    }

    fn object(&self, kind: &str, name: &str, mut rest: Value) -> Value {
        rest["apiVersion"] = "v1".into();
        rest["kind"] = kind.into();
        rest["metadata"] = json!({"name": name, "namespace": self.namespace});
        rest
    }
}

impl Drop for Front {
    fn drop(&mut self) {
        if std::env::var_os("VAULTYARD_E2E_KEEP").is_none() {
            let words = ["delete", "namespace", &self.namespace, "--wait=false"];
            let _ = kubectl("default", &words);
        }
    }
}

fn pod(image: &str, secrets: &[String]) -> Value {
    let secret = |name: &String| json!({"name": name, "secret": {"secretName": name}});
    let mounted = |name: &String| json!({"name": name, "mountPath": configuration::folder(name), "readOnly": true});
    let mut volumes = vec![
        json!({"name": "configuration", "configMap": {"name": "nginx"}}),
        json!({"name": "scratch", "emptyDir": {}}),
    ];
    let mut mounts = vec![
        json!({"name": "configuration", "mountPath": "/etc/nginx", "readOnly": true}),
        json!({"name": "scratch", "mountPath": "/tmp"}),
    ];
    volumes.extend(secrets.iter().map(secret));
    mounts.extend(secrets.iter().map(mounted));
    json!({
        "automountServiceAccountToken": false,
        "terminationGracePeriodSeconds": 1,
        "securityContext": {
            "runAsNonRoot": true, "runAsUser": USER, "fsGroup": USER,
            "sysctls": [{"name": "net.ipv4.ip_unprivileged_port_start", "value": "0"}],
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "containers": [{
            "name": "nginx",
            "image": image,
            "args": ["-c", "/etc/nginx/nginx.conf"],
            "readinessProbe": {"tcpSocket": {"port": PORTS.https}, "periodSeconds": 1},
            "volumeMounts": mounts,
            "securityContext": {
                "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true,
                "capabilities": {"drop": ["ALL"]},
            },
        }],
        "volumes": volumes,
    })
}
