//! Client-side checks that a cluster must pass after a release.

use std::path::PathBuf;
use std::time::Duration;

use crate::cluster::{EnginePath, NameServer, Network};
use crate::{ClusterName, DnsName};

/// The placeholder for the environment's name in file names and commands.
const PLACEHOLDER: &str = "{environment}";

/// The checks, in the order in which they run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Verification {
    /// The checks, each with a unique name.
    pub checks: Vec<Check>,
}

impl Verification {
    /// Selects the checks that run in the environment `name`, and replaces `{environment}` in their file names and
    /// commands. `rehearses` is the environment that it copies, if it is a rehearsal. That name is then substituted,
    /// because that environment's credentials are valid in the copy.
    #[must_use]
    pub fn for_environment(mut self, name: &ClusterName, rehearses: Option<&ClusterName>) -> Self {
        self.checks.retain(|check| check.runs_in(name, rehearses));
        let substitute = |text: &str| text.replace(PLACEHOLDER, rehearses.unwrap_or(name).as_str());
        for check in &mut self.checks {
            for file in check.login.iter_mut().flat_map(CheckLogin::files) {
                // Paths come from a document, so they are valid UTF-8.
                *file = PathBuf::from(substitute(&file.to_string_lossy()));
            }
            if let Probe::Command(words) = &mut check.probe {
                words.iter_mut().for_each(|word| *word = substitute(word.as_str()));
            }
        }
        self
    }
}

/// A single check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    /// The user-defined name.
    pub name: String,
    /// How it logs in; `None` for unauthenticated requests.
    pub login: Option<CheckLogin>,
    /// The operation to test.
    pub probe: Probe,
    /// The timeout for each attempt, login included.
    pub within: Duration,
    /// The number of additional attempts after a failure.
    pub retries: u8,
    /// The environments in which it runs; empty means all.
    pub environments: Vec<ClusterName>,
    /// Whether it also runs in the rehearsals of those environments.
    pub in_rehearsal: bool,
}

impl Check {
    fn runs_in(&self, name: &ClusterName, rehearses: Option<&ClusterName>) -> bool {
        if self.environments.is_empty() {
            return rehearses.is_none() || self.in_rehearsal;
        }
        // A rehearsal has no DNS records.
        let is_inherited = self.in_rehearsal && !matches!(self.probe, Probe::Dns(_));
        self.environments.iter().any(|it| it == name || (is_inherited && Some(it) == rehearses))
    }
}

/// How a check logs in. Secrets are read from files that only their owner may read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CheckLogin {
    /// Use a token from a file.
    Token {
        /// The path of the token file.
        file: PathBuf,
    },
    /// The auth method `userpass`.
    Userpass {
        /// The mount path of the auth method.
        mount: EnginePath,
        /// The user name.
        user: String,
        /// The file with the password.
        password_file: PathBuf,
    },
    /// The auth method `approle`.
    AppRole {
        /// The mount path of the auth method.
        mount: EnginePath,
        /// The file with the role ID.
        role_id_file: PathBuf,
        /// The file with the secret ID.
        secret_id_file: PathBuf,
    },
    /// The auth methods `kubernetes` and `jwt`.
    Jwt {
        /// The mount path of the auth method.
        mount: EnginePath,
        /// The role to log in as.
        role: String,
        /// The file with the token.
        token_file: PathBuf,
    },
    /// The auth method `cert`.
    Certificate {
        /// The mount path of the auth method.
        mount: EnginePath,
        /// The role, if one is named.
        role: Option<String>,
        /// The file with the certificate.
        certificate_file: PathBuf,
        /// The file with its key.
        key_file: PathBuf,
    },
}

impl CheckLogin {
    fn files(&mut self) -> Vec<&mut PathBuf> {
        match self {
            Self::Token { file }
            | Self::Userpass { password_file: file, .. }
            | Self::Jwt { token_file: file, .. } => vec![file],
            Self::AppRole { role_id_file, secret_id_file, .. } => {
                vec![role_id_file, secret_id_file]
            }
            Self::Certificate { certificate_file, key_file, .. } => {
                vec![certificate_file, key_file]
            }
        }
    }
}

/// The operation that a check tests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Probe {
    /// The login alone.
    Login,
    /// A secret is written, read back and deleted.
    KeyValue {
        /// The mount path of the secrets engine.
        mount: EnginePath,
        /// The path of the test secret within the mount.
        path: String,
        /// The version of the engine; `None` to detect it.
        version: Option<KvVersion>,
    },
    /// A text is encrypted and decrypted.
    Transit {
        /// The mount path of the secrets engine.
        mount: EnginePath,
        /// The name of the transit key.
        key: String,
    },
    /// A request and its expected response, which can be an error.
    Request(ExpectedAnswer),
    /// The served certificate is valid for the cluster's host name and does not expire soon.
    ServedCertificate {
        /// The minimum remaining validity.
        valid_for: Duration,
    },
    /// A host name resolves.
    Dns(ExpectedName),
    /// A metric of the leader is within bounds.
    Metric(ExpectedMetric),
    /// A program exits with status 0. The first word is the program, and the others are its arguments.
    Command(Vec<String>),
}

/// The version of a KV secrets engine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KvVersion {
    /// Version 1, which stores only the latest value of a secret.
    V1,
    /// Version 2, which stores several versions of a secret.
    V2,
}

/// The expected result of a DNS lookup. See [`Probe::Dns`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpectedName {
    /// The host name to resolve.
    pub name: DnsName,
    /// The authoritative server to query; `None` for the system resolver.
    pub server: Option<NameServer>,
    /// The network that must contain all resolved addresses.
    pub network: Option<Network>,
}

/// The expected range of a metric. See [`Probe::Metric`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpectedMetric {
    /// The Prometheus metric name. All its series are summed.
    pub name: String,
    /// The lowest value that passes.
    pub least: Option<u32>,
    /// The highest value that passes.
    pub most: Option<u32>,
}

/// A request and its expected response. See [`Probe::Request`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpectedAnswer {
    /// GET, LIST, POST, PUT or DELETE.
    pub method: String,
    /// The path after `/v1/`.
    pub path: String,
    /// The body, as JSON.
    pub body: Option<String>,
    /// The expected HTTP status code.
    pub status: u16,
    /// Text that one of the response's errors must contain.
    pub error: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(text: &str) -> ClusterName {
        ClusterName::new(text).unwrap()
    }

    fn check(probe: Probe, environments: &[&str], in_rehearsal: bool) -> Check {
        Check {
            name: "a check".to_owned(),
            login: None,
            probe,
            within: Duration::ZERO,
            retries: 0,
            environments: environments.iter().copied().map(name).collect(),
            in_rehearsal,
        }
    }

    /// Returns the checks of acceptance, production and the rehearsal of production.
    fn selected(checks: Vec<Check>) -> [Vec<Check>; 3] {
        let (all, production) = (Verification { checks }, name("production"));
        [("acceptance", None), ("production", None), ("rehearsal", Some(&production))]
            .map(|(it, rehearses)| all.clone().for_environment(&name(it), rehearses).checks)
    }

    #[test]
    fn a_rehearsal_inherits_checks_unless_they_opt_out_or_need_dns_records() {
        let host = DnsName::new("vault.test").unwrap();
        let dns = Probe::Dns(ExpectedName { name: host, server: None, network: None });
        for (check, expected) in [
            (check(Probe::Login, &[], true), [1, 1, 1]),
            (check(Probe::Login, &[], false), [1, 1, 0]),
            (check(Probe::Login, &["acceptance"], true), [1, 0, 0]),
            (check(Probe::Login, &["production"], true), [0, 1, 1]),
            (check(Probe::Login, &["production"], false), [0, 1, 0]),
            (check(Probe::Login, &["rehearsal"], false), [0, 0, 1]),
            (check(dns.clone(), &[], true), [1, 1, 1]),
            (check(dns.clone(), &["production"], true), [0, 1, 0]),
            (check(dns, &["rehearsal"], true), [0, 0, 1]),
        ] {
            assert_eq!(selected(vec![check.clone()]).map(|it| it.len()), expected, "{check:?}");
        }
    }

    #[test]
    fn files_and_commands_get_the_name_of_the_environment_or_of_the_rehearsed_one() {
        let checks = |environment: &str| -> Vec<Check> {
            let file = || PathBuf::from(format!("/etc/{environment}/{environment}.secret"));
            let mount = || EnginePath::new("auth").unwrap();
            let logins = [
                CheckLogin::Token { file: file() },
                CheckLogin::Userpass { mount: mount(), user: String::new(), password_file: file() },
                CheckLogin::AppRole {
                    mount: mount(),
                    role_id_file: file(),
                    secret_id_file: file(),
                },
                CheckLogin::Jwt { mount: mount(), role: String::new(), token_file: file() },
                CheckLogin::Certificate {
                    mount: mount(),
                    role: None,
                    certificate_file: file(),
                    key_file: file(),
                },
            ];
            let words = vec![format!("./{environment}.sh"), format!("{{other}}={environment}")];
            let check = check(Probe::Command(words), &[], true);
            logins.map(|login| Check { login: Some(login), ..check.clone() }).to_vec()
        };
        let expected = ["acceptance", "production", "production"].map(checks);
        assert_eq!(selected(checks(PLACEHOLDER)), expected);
    }
}
