//! The policies of a directory, and the two that the server provides.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use vaultyard_access::{Capability, Policy};

use super::Directory;
use crate::Kind;

pub(super) const DEFAULT: &str = "default";
pub(super) const ROOT: &str = "root";

/// The rules of the server's own `default` policy. Only HashiCorp Vault has those of the last line.
const STOCK_RULES: [(&str, &str); 6] = [
    (
        "read",
        "auth/token/lookup-self sys/internal/ui/resultant-acl identity/entity/id/{{identity.entity.id}} \
              identity/entity/name/{{identity.entity.name}}",
    ),
    (
        "update",
        "auth/token/renew-self auth/token/revoke-self sys/capabilities-self sys/leases/renew \
                sys/leases/lookup",
    ),
    (
        "update",
        "sys/wrapping/wrap sys/wrapping/lookup sys/wrapping/unwrap sys/tools/hash sys/tools/hash/*",
    ),
    ("create read update delete list", "cubbyhole/*"),
    ("read update", "identity/oidc/provider/+/authorize"),
    ("update", "sys/renew sys/control-group/request"),
];

/// A namespace and a policy name.
pub(super) type PolicyId<'a> = (&'a str, &'a str);

/// The policies by namespace and name. Each is parsed when it is first needed.
pub(super) struct Policies<'a> {
    sources: BTreeMap<&'a str, BTreeMap<&'a str, Source>>,
    /// What a name without a policy grants: nothing in a cluster, and unknown access in a document.
    missing: Option<Policy>,
}

struct Source {
    text: String,
    parsed: OnceCell<Option<Policy>>,
}

impl<'a> Policies<'a> {
    pub(super) fn new(directory: &'a Directory) -> Self {
        let source = |text| Source { text, parsed: OnceCell::new() };
        let everything = block("*", Capability::GRANTS.map(Capability::name).into_iter());
        let built_in = || {
            BTreeMap::from([(DEFAULT, source(stock_text())), (ROOT, source(everything.clone()))])
        };
        let mut namespaces = BTreeMap::new();
        for (key, object) in &directory.objects {
            let policies = namespaces.entry(key.namespace.as_str()).or_insert_with(built_in);
            if let Some(name) =
                key.path.strip_prefix(Kind::Policy.prefix()).filter(|it| *it != ROOT)
            {
                let policy = source(object.text("policy").to_owned());
                if object.fields.contains_key("expiration") {
                    policy.parsed.get_or_init(|| None);
                }
                policies.insert(name, policy);
            }
        }
        Self { sources: namespaces, missing: directory.is_complete.then(Policy::default) }
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = PolicyId<'a>> {
        self.sources
            .iter()
            .flat_map(|(namespace, policies)| policies.keys().map(|name| (*namespace, *name)))
    }

    pub(super) fn text(&self, (namespace, name): PolicyId<'_>) -> Option<&str> {
        Some(&self.sources.get(namespace)?.get(name)?.text)
    }

    /// Returns a policy with paths relative to the root namespace, unless it is undeclared or invalid.
    pub(super) fn get(&self, (namespace, name): PolicyId<'_>) -> Option<&Policy> {
        let Some(source) = self.sources.get(namespace).and_then(|it| it.get(name)) else {
            // A template or a reference can stand for any name.
            return self.missing.as_ref().filter(|_| !name.contains("{{") && !name.contains("$("));
        };
        source
            .parsed
            .get_or_init(|| Some(Policy::parse(&source.text).ok()?.within(namespace)))
            .as_ref()
    }

    /// Returns the known policies among `names`, and the other names.
    pub(super) fn resolve<'n>(
        &self,
        namespace: &str,
        names: impl IntoIterator<Item = &'n String>,
    ) -> (Vec<&Policy>, BTreeSet<&'n str>) {
        let (mut known, mut unknown) = (Vec::new(), BTreeSet::new());
        for name in names {
            match self.get((namespace, name)) {
                Some(policy) => known.push(policy),
                None => unknown.extend([name.as_str()]),
            }
        }
        (known, unknown)
    }
}

/// Returns the server's own `default` policy.
pub(super) fn stock_default(namespace: &str) -> Policy {
    Policy::parse(&stock_text()).unwrap_or_default().within(namespace)
}

fn stock_text() -> String {
    let blocks = STOCK_RULES.iter().flat_map(|(capabilities, patterns)| {
        patterns.split(' ').map(|pattern| block(pattern, capabilities.split(' ')))
    });
    blocks.collect()
}

fn block<'a>(pattern: &str, capabilities: impl Iterator<Item = &'a str>) -> String {
    format!("path {pattern:?} {{ capabilities = {:?} }}\n", capabilities.collect::<Vec<_>>())
}
