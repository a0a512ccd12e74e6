//! Holds back mass deletions until an operator approves them. No I/O.

use aws_lc_rs::digest::{SHA256, digest};

use super::{Plan, Withheld};

/// The maximum number of records that can be deleted without approval.
const MOST: usize = 10;
/// With at least this many owned records, deleting more than a third also needs approval.
const FEW: usize = 6;

/// Removes the deletions from a plan that has too many, unless exactly these were approved.
pub(super) fn hold_back(plan: &mut Plan, owned: usize, approved: Option<&str>) {
    let count = plan.steps.iter().map(|step| step.delete.len()).sum::<usize>();
    let many = count > MOST || (owned >= FEW && count * 3 > owned);
    if !many {
        return;
    }
    let text: Vec<_> =
        plan.steps.iter().flat_map(|step| &step.delete).map(|set| format!("{set:?}")).collect();
    let sum = digest(&SHA256, text.join("\n").as_bytes());
    let hash: String = sum.as_ref().iter().take(6).map(|byte| format!("{byte:02x}")).collect();
    if approved == Some(hash.as_str()) {
        return;
    }
    let why = format!(
        "{count} of {owned} records would be deleted at once; run `vaultyard dns approve {hash}` to allow it"
    );
    // A step that both deletes and creates is held back as a whole.
    let (held, rest) =
        std::mem::take(&mut plan.steps).into_iter().partition(|step| !step.delete.is_empty());
    plan.steps = rest;
    let held: Vec<super::Step> = held;
    let sets = held.iter().flat_map(|step| &step.delete);
    plan.withheld.extend(sets.map(|set| Withheld {
        name: set.name.clone(),
        kind: set.kind,
        why: why.clone(),
    }));
    plan.waits_for = Some(hash);
}
