//! A reverse index from paths to the policies that grant something on them.

use std::collections::{BTreeMap, BTreeSet};

use crate::acl::{request_path, spellings};
use crate::tree::{self, PatternTree};
use crate::{Capability, Pattern, Policy, TooComplex};

/// An index for finding the policies that are relevant to a pattern. `K` identifies a policy.
#[derive(Debug)]
pub struct GrantIndex<K>(BTreeMap<Capability, PatternTree<K>>);

impl<K: Copy + Ord> GrantIndex<K> {
    /// Indexes the rules of the policies.
    pub fn new<'a>(policies: impl IntoIterator<Item = (K, &'a Policy)>) -> Self {
        let mut trees = BTreeMap::<_, PatternTree<K>>::new();
        for (key, policy) in policies {
            for rule in policy.rules() {
                let reach = rule.uncertain_reach();
                // Every rule can take access away, by outranking another.
                for capability in (rule.capabilities | Capability::Deny.into()).iter() {
                    trees
                        .entry(capability)
                        .or_default()
                        .insert(reach.as_ref().unwrap_or(&rule.pattern), key);
                }
            }
        }
        Self(trees)
    }

    /// Returns the policies that may grant a capability on some path of a pattern. No other policy does.
    ///
    /// # Errors
    /// Fails if the policies are too complex to evaluate.
    pub fn granting(
        &self,
        capability: Capability,
        scope: &Pattern,
    ) -> Result<BTreeSet<K>, TooComplex> {
        self.find(capability, capability, scope)
    }

    /// Returns the policies that may decide a request on some path of a pattern, either way.
    ///
    /// # Errors
    /// Fails if the policies are too complex to evaluate.
    pub fn affecting(
        &self,
        capability: Capability,
        scope: &Pattern,
    ) -> Result<BTreeSet<K>, TooComplex> {
        self.find(Capability::Deny, capability, scope)
    }

    fn find(
        &self,
        index: Capability,
        capability: Capability,
        scope: &Pattern,
    ) -> Result<BTreeSet<K>, TooComplex> {
        let mut keys = BTreeSet::new();
        let Some(tree) = self.0.get(&index) else { return Ok(keys) };
        for path in tree::samples(&[tree], scope)? {
            let path = request_path(capability, path);
            keys.extend(spellings(capability, &path).flat_map(|path| tree.matching(path)));
        }
        Ok(keys)
    }
}
