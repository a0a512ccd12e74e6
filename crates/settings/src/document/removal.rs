//! Parses the `remove` section, and converts between its names and addresses.

use std::collections::BTreeMap;

use super::items::{Items, valid_path};
use super::node::Node;
use super::report::Report;
use crate::{Address, Kind, Origin, lint};

/// The first segment of a readable name, and the kind that it stands for.
const SECTIONS: [(&str, Kind); 3] =
    [("engines/", Kind::Engine), ("auth/", Kind::AuthMethod), ("namespaces/", Kind::Namespace)];

impl Address {
    /// Returns the name of this address in the top-level `remove`, such as `namespaces/team/engines/old`.
    pub fn removal_name(&self) -> String {
        let parents =
            self.namespace.split_terminator('/').map(|name| format!("namespaces/{name}/"));
        let readable = SECTIONS.iter().find_map(|(section, kind)| {
            Some(format!("{section}{}", self.path.strip_prefix(kind.prefix())?))
        });
        let is_ambiguous = self.path.starts_with("paths/")
            || SECTIONS.iter().any(|(section, _)| self.path.starts_with(section));
        let plain = || format!("{}{}", if is_ambiguous { "paths/" } else { "" }, self.path);
        parents.chain([readable.unwrap_or_else(plain)]).collect()
    }

    /// The inverse of [`Self::removal_name`], for a name that is listed in `namespace`.
    pub(super) fn from_removal_name(namespace: &str, name: &str) -> Self {
        if let Some((child, name)) =
            name.strip_prefix("namespaces/").and_then(|it| it.split_once('/'))
        {
            let child = format!("{namespace}/{child}");
            return Self::from_removal_name(child.trim_start_matches('/'), name);
        }
        let path = SECTIONS.iter().find_map(|(section, kind)| {
            Some(format!("{}{}", kind.prefix(), name.strip_prefix(section)?))
        });
        let plain = || name.strip_prefix("paths/").unwrap_or(name).to_owned();
        Self::new(namespace, path.unwrap_or_else(plain))
    }
}

pub(super) fn declare(
    node: &Node,
    namespace: &str,
    removals: &mut BTreeMap<Address, Origin>,
    report: &mut Report,
) {
    for node in node.list(report) {
        if let Some(name) = node.text(report).and_then(|it| valid_path(it, &node.origin, report)) {
            removals.insert(Address::from_removal_name(namespace, &name), node.origin.clone());
        }
    }
}

pub(super) fn check(removals: &BTreeMap<Address, Origin>, items: &Items, report: &mut Report) {
    for (address, origin) in removals {
        let name = address.removal_name();
        if let Some(item) = items.0.get(address) {
            let hint = match item.origin.line {
                0 => "delete its declaration, or take it out of `remove`".to_owned(),
                _ => {
                    format!("delete its declaration at {}, or take it out of `remove`", item.origin)
                }
            };
            report.hinted(origin, format!("{name} is both declared and removed"), hint);
        } else if lint::is_reserved(address) {
            report.error(
                origin,
                format!("cannot remove {name}: it is required by Vaultyard or the server"),
            );
        }
    }
}
