//! Auth methods and secrets engines that a later version removes. Servers skip such mounts with only a log line: their
//! users are locked out, and rolling back requires a snapshot.

use std::collections::BTreeSet;
use std::fmt::{self, Display};

use vaultyard_model::cluster::{Plugin, Servers};
use vaultyard_model::mount::{Mount, Purpose};
use vaultyard_model::{Software, Version};

use super::table::{REMOVED, Removed};

fn between(
    software: Software,
    from: &Version,
    to: &Version,
) -> impl Iterator<Item = &'static Removed> {
    let (from, to) = (from.minor(), to.minor());
    REMOVED
        .iter()
        .filter(move |row| row.software == software && from < row.since && row.since <= to)
}

/// Returns whether any built-in mount type is removed between the two versions.
pub fn removes_any(software: Software, from: &Version, to: &Version) -> bool {
    between(software, from, to).next().is_some()
}

/// Returns whether the new plugins must be rolled out on the old version before the upgrade.
pub fn plugins_come_first(old: &Servers, new: &Servers) -> bool {
    removes_any(new.software, &old.version, &new.version) && coming(old, new).next().is_some()
}

fn coming<'a>(old: &Servers, new: &'a Servers) -> impl Iterator<Item = &'a Plugin> {
    new.plugins.iter().filter(|plugin| old.plugins.iter().all(|it| it.file() != plugin.file()))
}

/// Mounts that another version would skip.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lost {
    to: Version,
    mounts: Vec<Mount>,
    /// The entries to add to `spec.servers.plugins` for them, one per line.
    pub entries: BTreeSet<String>,
}

/// Returns the `mounts` that the new version would skip. Mounts that run a plugin, or will run one that is
/// [rolled out first](plugins_come_first), are not affected.
pub fn lost(old: &Servers, new: &Servers, mut mounts: Vec<Mount>) -> Option<Lost> {
    let (software, from, to) = (new.software, &old.version, &new.version);
    mounts.retain(|mount| !coming(old, new).any(|it| mount.is_of(it.kind, it.name.as_str())));
    let is_lost = |mount: &Mount| {
        let kinds = |row: &'static Removed| match mount.purpose {
            Purpose::Login => row.logins,
            Purpose::Secrets => row.engines,
        };
        let removed =
            between(software, from, to).any(|row| kinds(row).contains(&mount.kind.as_str()));
        removed && mount.running_checksum.is_empty()
    };
    let mounts: Vec<_> = mounts.into_iter().filter(is_lost).collect();
    let lacks_one =
        |mount: &&Mount| !new.plugins.iter().any(|it| mount.is_of(it.kind, it.name.as_str()));
    let entries =
        mounts.iter().filter(lacks_one).map(|it| it.plugin_kind().entry_for(&it.kind)).collect();
    (!mounts.is_empty()).then(|| Lost { to: to.clone(), mounts, entries })
}

impl Display for Lost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { to, mounts, .. } = self;
        let mounts: Vec<_> = mounts.iter().map(Mount::to_string).collect();
        write!(
            f,
            "{to} does not include the engines of these mounts, and would skip them: {}",
            mounts.join(", ")
        )
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::cluster::PluginKind;
    use vaultyard_testkit::sample;

    use super::*;

    fn mount(namespace: &str, path: &str, purpose: Purpose, kind: &str) -> Mount {
        Mount { namespace: namespace.to_owned(), ..sample::mount(path, purpose, kind) }
    }

    fn servers(version: &str, plugins: &[Plugin]) -> Servers {
        Servers {
            version: Version::new(version).unwrap(),
            plugins: plugins.to_vec(),
            ..sample::cluster(3).servers
        }
    }

    fn lost_between(from: &str, to: &str, mounts: &[Mount]) -> Option<String> {
        lost(&servers(from, &[]), &servers(to, &[]), mounts.to_vec()).map(|lost| lost.to_string())
    }

    #[test]
    fn a_plugin_counts_while_pending_and_then_only_where_it_runs() {
        let ldap = [sample::plugin(PluginKind::Auth, "ldap", 1)];
        let mounts = || vec![mount("", "ldap", Purpose::Login, "ldap")];
        let new = servers("2.7.2", &ldap);
        assert!(plugins_come_first(&servers("2.6.2", &[]), &new));
        assert_eq!(lost(&servers("2.6.2", &[]), &new, mounts()), None);
        assert!(lost(&servers("2.6.2", &ldap), &new, mounts()).unwrap().entries.is_empty());
    }

    #[test]
    fn mounts_that_a_later_version_removes_are_reported() {
        let ldap = mount("", "ldap", Purpose::Login, "ldap");
        let mut plugin = mount("", "directory", Purpose::Secrets, "openldap");
        plugin.running_checksum = "ab".repeat(32);
        let mounts = [
            mount("", "cert", Purpose::Login, "cert"),
            ldap.clone(),
            mount("team/", "corp", Purpose::Login, "kerberos"),
            mount("team/", "passwords", Purpose::Secrets, "openldap"),
            mount("", "radius", Purpose::Secrets, "kv"),
            plugin,
        ];
        let expected = "2.7.2 does not include the engines of these mounts, and would skip them: auth/ldap (ldap auth), \
                        team/auth/corp (kerberos auth), team/passwords (openldap secrets)";
        assert_eq!(lost_between("2.6.2", "2.7.2", &mounts).unwrap(), expected);
        assert!(lost_between("2.5.3", "2.7.0", std::slice::from_ref(&ldap)).is_some());
        for (from, to) in [("2.7.1", "2.7.2"), ("2.6.2", "2.6.6"), ("2.7.2", "2.6.2")] {
            assert_eq!(lost_between(from, to, std::slice::from_ref(&ldap)), None, "{from} {to}");
        }
    }
}
