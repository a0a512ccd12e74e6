//! The difference in effective access between two sets of policies.

use std::collections::{BTreeMap, BTreeSet};

use crate::acl::{combine, request_path};
use crate::{
    Acl, Capabilities, Capability, ListOrder, Pattern, Policy, Rule, TooComplex, Verdict, tree,
};

/// The change on some or all paths of one pattern.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Difference {
    /// The new capabilities. A new deny rule counts, because it also affects a client's other policies.
    pub gained: Capabilities,
    /// The lost capabilities, including a deny rule.
    pub lost: Capabilities,
    /// The remaining capabilities that now have constraints.
    pub constrained: Capabilities,
    /// The remaining capabilities that no longer have constraints.
    pub unconstrained: Capabilities,
}

/// Compares effective access, and attributes each change to the pattern that caused it. A template is read as a value
/// that no other rule mentions.
///
/// # Errors
/// Fails if the policies are too complex to compare.
pub fn differences<'a>(
    before: &[&'a Policy],
    after: &[&'a Policy],
    order: ListOrder,
) -> Result<BTreeMap<&'a Pattern, Difference>, TooComplex> {
    let (old, new) = (Side::new(before, order), Side::new(after, order));
    let patterns = old.effects.keys().chain(new.effects.keys()).copied();
    let changed: BTreeSet<_> =
        patterns.filter(|it| old.effects.get(it) != new.effects.get(it)).collect();
    let mut result = BTreeMap::<_, Difference>::new();
    let (mut paths, mut granted) = (BTreeSet::new(), Capabilities::default());
    for &pattern in &changed {
        paths.extend(tree::samples(&[&old.acl.certain, &new.acl.certain], pattern)?);
        match (old.denies(pattern), new.denies(pattern)) {
            (false, true) => result.entry(pattern).or_default().gained.insert(Capability::Deny),
            (true, false) => result.entry(pattern).or_default().lost.insert(Capability::Deny),
            _ => {}
        }
    }
    for (capabilities, _) in old.effects.values().chain(new.effects.values()) {
        granted = granted | *capabilities;
    }
    for capability in Capability::GRANTS.into_iter().filter(|it| granted.contains(*it)) {
        for path in &paths {
            let path = request_path(capability, path.clone());
            let [was, is] = [&old, &new].map(|side| side.acl.deciding_rules(capability, &path));
            let (causes, field): (_, fn(&mut Difference) -> &mut Capabilities) =
                match (combine(&was, capability), combine(&is, capability)) {
                    (Verdict::Denied(_), Verdict::Denied(_)) => continue,
                    (Verdict::Denied(_), _) => ([is, was], |it| &mut it.gained),
                    (_, Verdict::Denied(_)) => ([was, is], |it| &mut it.lost),
                    (Verdict::Allowed(_), Verdict::Unknown(_)) => {
                        ([is, was], |it| &mut it.constrained)
                    }
                    (Verdict::Unknown(_), Verdict::Allowed(_)) => {
                        ([is, was], |it| &mut it.unconstrained)
                    }
                    _ => continue,
                };
            let mut causes = causes.iter().flatten().copied().map(|rule: &Rule| &rule.pattern);
            if let Some(pattern) = causes.find(|pattern| changed.contains(pattern)) {
                field(result.entry(pattern).or_default()).insert(capability);
            }
        }
    }
    Ok(result)
}

/// The policies before or after a change.
struct Side<'a> {
    /// All rules, treated as unconditional.
    acl: Acl<'a>,
    /// The combined capabilities of each pattern, and the subset with constraints.
    effects: BTreeMap<&'a Pattern, (Capabilities, Capabilities)>,
}

impl<'a> Side<'a> {
    fn new(policies: &[&'a Policy], order: ListOrder) -> Self {
        let mut side = Self {
            acl: Acl::literal(policies.iter().copied()).with_order(order),
            effects: BTreeMap::new(),
        };
        for rule in policies.iter().flat_map(|policy| policy.rules()) {
            let effect = side.effects.entry(&rule.pattern).or_default();
            *effect = (effect.0 | rule.capabilities, effect.1 | rule.constrained);
        }
        side
    }

    fn denies(&self, pattern: &Pattern) -> bool {
        self.effects
            .get(pattern)
            .is_some_and(|(capabilities, _)| capabilities.contains(Capability::Deny))
    }
}
