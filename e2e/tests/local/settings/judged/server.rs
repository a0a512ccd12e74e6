//! A one-server cluster that is changed both manually and through a document.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use http::Method;
use serde_json::{Value, json};
use vaultyard_e2e::{Answer, Client, Cluster, Dice, Home, Said, block_on, vault_version, wait};

/// The declared fields by API path.
pub(super) type Document = BTreeMap<String, Value>;

/// The line of `settings.yaml` that has the first access test. Each has one line.
pub(super) const FIRST_TEST_LINE: usize = 6;

pub(crate) struct Server {
    pub(crate) cluster: Cluster,
    client: RefCell<Client>,
    administrator: String,
    dice: RefCell<Dice>,
}

pub(super) fn variable(name: &str, default: u64) -> u64 {
    std::env::var(name).ok().filter(|it| !it.is_empty()).map_or(default, |it| it.parse().unwrap())
}

impl Server {
    pub(crate) fn openbao(seed: u64) -> Self {
        Self::start(Home::new(), "", seed)
    }

    pub(crate) fn vault(seed: u64) -> Self {
        let (home, version) = (Home::new(), vault_version());
        home.has_vault(&version);
        Self::start(home, &format!("software: vault, version: {version}"), seed)
    }

    pub(crate) fn start(home: Home, servers: &str, seed: u64) -> Self {
        let (secret, seed) = (home.write("secret", "declared-0"), variable("SEED", seed));
        println!("SEED={seed}");
        home.write("vaultyard.yaml", &format!(
            "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\nspec:\n  \
             servers: {{replicas: 1, {servers}}}\n  settingsSecrets: {{a: {{file: {secret:?}}}, b: {{file: {secret:?}}}}}\n"
        ));
        let cluster = Cluster::from_parts(home, &[]);
        let (access, dice) = (cluster.access(), Dice::new(seed, 0).into());
        Self {
            client: Client::new(&access).into(),
            administrator: access.token().to_owned(),
            dice,
            cluster,
        }
    }

    pub(super) fn below(&self, end: usize) -> usize {
        self.dice.borrow_mut().below(end as u64) as usize
    }

    pub(super) fn pick<T: Clone>(&self, options: &[T]) -> T {
        options[self.below(options.len())].clone()
    }

    /// Returns about a third of the options.
    pub(super) fn some<T>(&self, options: impl IntoIterator<Item = T>) -> Vec<T> {
        options.into_iter().filter(|_| self.below(3) == 0).collect()
    }

    pub(crate) fn send_as(&self, token: &str, method: Method, path: &str, body: &Value) -> Answer {
        let mut client = self.client.borrow_mut();
        client.set_token(token);
        block_on(client.send(method, path, body)).unwrap()
    }

    pub(crate) fn send(&self, method: Method, path: &str, body: &Value) -> Answer {
        self.send_as(&self.administrator, method, path, body)
    }

    /// Returns the data at a path, or null.
    pub(crate) fn read(&self, path: &str) -> Value {
        let answer = self.send(Method::GET, path, &Value::Null);
        assert!([200, 204, 404].contains(&answer.status), "{path}: {answer:?}");
        answer.body["data"].clone()
    }

    #[track_caller]
    pub(crate) fn write(&self, path: &str, body: &Value) -> Value {
        let answer = self.send(Method::POST, path, body);
        assert!(answer.status < 300, "{path} {body}: {answer:?}");
        answer.body
    }

    /// Mounts each type at its name, and KV version 2 at `secret`. Returns their declarations.
    pub(super) fn mount(&self, methods: &[&str], engines: &[&str]) -> Document {
        let methods = methods.iter().map(|it| (format!("sys/auth/{it}"), *it));
        let all = methods.chain(engines.iter().map(|it| (format!("sys/mounts/{it}"), *it)));
        let all = all.chain([("sys/mounts/secret".to_owned(), "kv-v2")]);
        let document: Document = all.map(|(path, kind)| (path, json!({"type": kind}))).collect();
        document.iter().for_each(|(path, body)| drop(self.write(path, body)));
        let is_ready =
            || (self.send(Method::GET, "secret/config", &Value::Null).status == 200).then_some(());
        wait("KV version 2 is set up", Duration::from_secs(30), is_ready);
        document
    }

    /// Returns the request that logs in as an AppRole.
    pub(crate) fn approle_credentials(&self, role: &str) -> Value {
        let secret = self.write(&format!("{role}/secret-id"), &json!({}));
        json!({"role_id": self.read(&format!("{role}/role-id"))["role_id"], "secret_id": secret["data"]["secret_id"]})
    }

    /// Runs `vaultyard settings COMMAND` on the document. `spec` has its further sections.
    pub(super) fn run(
        &self,
        command: &str,
        document: &Document,
        mut spec: Value,
        tests: &[Value],
    ) -> Said {
        let sections = [
            ("sys/auth/", "auth"),
            ("sys/mounts/", "engines"),
            ("identity/group/name/", "groups"),
            ("", "paths"),
        ];
        for (path, fields) in document {
            if let Some(name) = path.strip_prefix("sys/policies/acl/") {
                spec["policies"][name] = fields["policy"].clone();
            } else if let Some((prefix, section)) =
                sections.iter().find(|it| path.starts_with(it.0))
            {
                spec[section][&path[prefix.len()..]] = fields.clone();
            }
        }
        let tests: String = tests.iter().map(|it| format!("\n- {it}")).collect();
        let rest: String =
            spec.as_object().unwrap().iter().map(|(key, it)| format!("\n{key}: {it}")).collect();
        self.settings(&format!("{command} --output json"), &format!("access:{tests}{rest}"))
    }

    /// Runs `vaultyard settings COMMAND` on a document with this `spec`.
    pub(crate) fn settings(&self, command: &str, spec: &str) -> Said {
        let head = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultSettings\nmetadata: {name: vault}\nspec:\n  ";
        self.cluster
            .home()
            .write("settings.yaml", &format!("{head}{}\n", spec.replace('\n', "\n  ")));
        self.cluster
            .home()
            .run(&Vec::from_iter(format!("settings {command} -f settings.yaml").split(' ')))
    }
}
