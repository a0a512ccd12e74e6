//! Plans the steps that make the plugin catalog and mounts match `spec.servers.plugins`.

use vaultyard_model::cluster::{Plugin, PluginKind, Registered};
use vaultyard_model::mount::Mount;

/// The name under which a plugin is test-mounted before any real mount depends on it.
pub const TRIAL: &str = "vaultyard-plugin-trial";

/// The plugin state that the leader reports.
#[derive(Debug, Clone, Default)]
pub struct Seen {
    /// The entries in the plugin catalog.
    pub registered: Vec<Registered>,
    /// The mounts of all namespaces.
    pub mounts: Vec<Mount>,
}

/// One reconciliation step.
#[derive(Debug, PartialEq, Eq)]
pub enum Step<'a> {
    /// Clean up after an interrupted test mount.
    EndTrial(&'a Registered),
    /// Move mounts to a plugin.
    Deliver(Delivery<'a>),
    /// Remove a plugin from the catalog.
    Remove(&'a Registered),
}

/// The rollout of one plugin.
#[derive(Debug, PartialEq, Eq)]
pub struct Delivery<'a> {
    /// The declared plugin to roll out.
    pub plugin: &'a Plugin,
    /// Whether it must be tested and registered first.
    pub register: bool,
    /// The mounts that are tuned and reloaded.
    pub mounts: Vec<&'a Mount>,
    /// Its other versions in the catalog. They are removed last: while one remains, mounts may be on an unverified
    /// version.
    pub former: Vec<&'a Registered>,
}

impl Delivery<'_> {
    /// Returns the version to roll a mount back to if the plugin fails. Never the built-in version, although servers
    /// accept it: the next leader would then copy the mounts of all namespaces into the first, after which no server
    /// can become leader (OpenBao 2.6.2, `runCredentialUpdates` in vault/auth.go).
    pub fn rollback_path<'m>(&'m self, mount: &'m Mount) -> Option<&'m str> {
        let before = mount.running_version.as_str();
        let is_plugin = !before.is_empty() && !before.contains("+builtin");
        if is_plugin && before != self.plugin.tag() {
            return Some(before);
        }
        // An interrupted rollout has already moved it.
        let former = self.former.last().filter(|_| mount.version == self.plugin.tag());
        former.map(|it| it.version.as_str())
    }
}

impl Seen {
    /// Returns all steps that can run now. They are independent of each other.
    pub fn steps<'a>(&'a self, declared: &'a [Plugin]) -> Vec<Step<'a>> {
        let trials = self.registered.iter().filter(|it| it.name == TRIAL).map(Step::EndTrial);
        let deliveries = declared.iter().filter_map(|it| self.delivery(it)).map(Step::Deliver);
        // The plugin version of a database connection is stored in the engine's data.
        let is_unused = |it: &&Registered| {
            it.kind != PluginKind::Database
                && self.using(it).next().is_none()
                && !declared.iter().any(|plugin| is_former(it, plugin))
        };
        let unused = self.undeclared(declared).filter(is_unused).map(Step::Remove);
        trials.chain(deliveries).chain(unused).collect()
    }

    fn delivery<'a>(&'a self, plugin: &'a Plugin) -> Option<Delivery<'a>> {
        let entry = plugin.registered();
        let register = plugin.kind != PluginKind::Kms && !self.registered.contains(&entry);
        let former: Vec<_> = self.registered.iter().filter(|it| is_former(it, plugin)).collect();
        let is_new = register || !former.is_empty();
        let is_behind = |it: &&Mount| is_new || it.version != entry.version || !runs(it, &entry);
        let mounts: Vec<_> = self.mounts_using(&entry).filter(is_behind).collect();
        (is_new || !mounts.is_empty()).then_some(Delivery { plugin, register, mounts, former })
    }

    /// Returns the catalog entries left by an earlier document.
    fn undeclared<'a>(&'a self, declared: &'a [Plugin]) -> impl Iterator<Item = &'a Registered> {
        let is_declared =
            |entry: &Registered| declared.iter().any(|it| it.to_string() == entry.to_string());
        self.registered.iter().filter(move |entry| entry.is_delivered() && !is_declared(entry))
    }

    fn mounts_using<'a>(&'a self, entry: &Registered) -> impl Iterator<Item = &'a Mount> {
        self.mounts.iter().filter(|it| it.is_of(entry.kind, &entry.name))
    }

    /// Returns the mounts that need this entry, now or under the next leader.
    pub fn using<'a>(&'a self, entry: &Registered) -> impl Iterator<Item = &'a Mount> {
        self.mounts_using(entry)
            .filter(|it| it.version == entry.version || it.running_version == entry.version)
    }

    /// Returns the mounts that run exactly this binary.
    pub fn running<'a>(&'a self, entry: &Registered) -> impl Iterator<Item = &'a Mount> {
        self.mounts_using(entry).filter(|mount| runs(mount, entry))
    }

    /// Returns the `status` message for when no steps remain, or `None` if there are no plugins.
    pub fn summary(&self, declared: &[Plugin]) -> Option<String> {
        let said = |entry: &Registered| {
            let state = match (entry.kind, self.running(entry).count()) {
                (PluginKind::Kms, _) => "is installed on the servers".to_owned(),
                (_, 0) => "is registered".to_owned(),
                (_, 1) => "runs 1 mount".to_owned(),
                (_, mounts) => format!("runs {mounts} mounts"),
            };
            format!("{entry} ({:.12}) {state}", entry.checksum)
        };
        let left = self.undeclared(declared).map(|it| said(it) + ", and is no longer declared");
        let all: Vec<_> = declared.iter().map(|it| said(&it.registered())).chain(left).collect();
        (!all.is_empty()).then(|| all.join("; "))
    }
}

fn is_former(entry: &Registered, plugin: &Plugin) -> bool {
    (entry.kind, entry.name.as_str()) == (plugin.kind, plugin.name.as_str())
        && entry.version != plugin.tag()
        && entry.kind != PluginKind::Database
        && entry.is_delivered()
}

fn runs(mount: &Mount, entry: &Registered) -> bool {
    (&mount.running_version, &mount.running_checksum) == (&entry.version, &entry.checksum)
}

/// Returns the plan lines for the plugin changes between two documents.
pub fn changes(old: &[Plugin], new: &[Plugin]) -> Vec<String> {
    fn among<'a>(all: &'a [Plugin], one: &Plugin) -> Option<&'a Plugin> {
        all.iter().find(|it| (it.kind, &it.name) == (one.kind, &one.name))
    }
    let coming = new.iter().filter_map(|plugin| match among(old, plugin) {
        None => Some(format!("+ plugin {plugin}")),
        Some(before) if before.version != plugin.version => {
            Some(format!("~ plugin {before} → {}", plugin.tag()))
        }
        Some(before) => (before.file() != plugin.file()).then(|| format!("~ plugin {plugin}")),
    });
    let going = old.iter().filter(|it| among(new, it).is_none());
    coming.chain(going.map(|it| format!("- plugin {it}, once no mount uses it"))).collect()
}

#[cfg(test)]
mod tests {
    use vaultyard_model::mount::Purpose;
    use vaultyard_testkit::sample;

    use super::*;

    fn ldap(major: u8) -> Plugin {
        sample::plugin(PluginKind::Auth, "ldap", major)
    }

    /// A mount that is tuned to one version while another may still run.
    fn mount(tuned: u8, running: u8) -> Mount {
        Mount {
            version: ldap(tuned).tag(),
            running_version: ldap(running).tag(),
            running_checksum: ldap(running).registered().checksum,
            ..sample::mount("corp", Purpose::Login, "ldap")
        }
    }

    fn steps(declared: &[Plugin], registered: &[u8], mounts: &[Mount]) -> Vec<String> {
        let registered = registered.iter().map(|it| ldap(*it).registered()).collect();
        let said = |step| match step {
            Step::Deliver(it) if it.register => format!("register, reload {}", it.mounts.len()),
            Step::Deliver(it) => format!("reload {}", it.mounts.len()),
            Step::Remove(entry) | Step::EndTrial(entry) => format!("remove {}", entry.version),
        };
        let seen = Seen { registered, mounts: mounts.to_vec() };
        seen.steps(declared).into_iter().map(said).collect()
    }

    #[test]
    fn an_interrupted_rollout_resumes_and_the_old_version_is_removed_last() {
        let next = [ldap(2)];
        assert_eq!(steps(&next, &[1], &[mount(1, 1), mount(1, 1)]), ["register, reload 2"]);
        assert_eq!(steps(&next, &[1, 2], &[mount(1, 1), mount(1, 1)]), ["reload 2"]);
        assert_eq!(steps(&next, &[1, 2], &[mount(2, 2), mount(2, 1)]), ["reload 2"]);
        assert_eq!(steps(&next, &[2], &[mount(2, 2), mount(1, 2)]), ["reload 1"]);
        assert_eq!(steps(&next, &[1, 2], &[mount(2, 2)]), ["reload 1"]);
        assert_eq!(steps(&[], &[1, 2], &[mount(2, 2)]), ["remove v1.0.0"]);
        assert!(steps(&next, &[2], &[mount(2, 2)]).is_empty());
    }

    #[test]
    fn only_mounts_of_its_type_and_name_are_touched_also_for_another_environment() {
        let built_in =
            [(Purpose::Login, "ldap"), (Purpose::Secrets, "ldap"), (Purpose::Login, "cert")];
        let built_in = built_in.map(|(purpose, kind)| sample::mount("a", purpose, kind));
        assert_eq!(steps(&[ldap(1)], &[1], &built_in), ["reload 1"]);
        let changed = Plugin { environment: vec!["A=b".to_owned()], ..ldap(1) };
        assert_eq!(steps(&[changed], &[1], &[mount(1, 1)]), ["register, reload 1"]);
    }

    #[test]
    fn a_mount_rolls_back_to_another_plugin_version_and_never_to_the_builtin() {
        let mounts = vec![mount(2, 1), mount(2, 2), sample::mount("a", Purpose::Login, "ldap")];
        let (seen, plugin) = (Seen { registered: Vec::new(), mounts }, ldap(2));
        let interrupted = Seen { registered: vec![ldap(1).registered()], ..seen.clone() };
        for (seen, of_moved) in [(seen, None), (interrupted, Some("v1.0.0"))] {
            let delivery = seen.delivery(&plugin).unwrap();
            let server_clients: Vec<_> =
                delivery.mounts.iter().map(|it| delivery.rollback_path(it)).collect();
            assert_eq!(server_clients, [Some("v1.0.0"), of_moved, None]);
        }
    }

    #[test]
    fn mounted_manually_registered_and_database_plugins_are_retained() {
        assert!(steps(&[], &[1], &[mount(1, 1)]).is_empty());
        let by_hand = Registered { file: "auth-ldap-v1.0.0".to_owned(), ..ldap(1).registered() };
        let database = sample::plugin(PluginKind::Database, "redis", 1).registered();
        let trial = Registered { name: TRIAL.to_owned(), ..ldap(1).registered() };
        let seen = Seen { registered: vec![by_hand, database, trial.clone()], mounts: Vec::new() };
        assert_eq!(seen.steps(&[]), [Step::EndTrial(&trial)]);
    }
}
