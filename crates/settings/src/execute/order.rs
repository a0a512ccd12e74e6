//! Orders steps into batches whose members do not depend on each other.

use std::collections::BTreeMap;

use crate::class::{Class, Stage};
use crate::observe::referents;
use crate::plan::{Step, StepKind};
use crate::{Address, Item, Kind};

/// The maximum batch size. It bounds the work repeated after a crash, and the requests pending during an outage.
const BATCH: usize = 1_000;

/// Returns the batches in order: writes by stage, then deletions in reverse, and new quotas at the very end.
pub(super) fn batches(steps: Vec<Step>) -> Vec<Vec<Step>> {
    let depths = depths(&steps);
    let mut groups = BTreeMap::<_, Vec<Step>>::new();
    for (step, depth) in steps.into_iter().zip(depths) {
        let stage = step.class.stage(&step.item);
        let is_deletion = matches!(step.operation, StepKind::Delete | StepKind::Forget);
        let (phase, position) = match (is_deletion, stage) {
            // An alias must be free before another group or entity can have it.
            _ if step.operation == StepKind::Delete
                && (step.item.kind == Kind::GroupAlias || step.class == Class::Alias) =>
            {
                (0, (0, 0))
            }
            (true, Stage::Quotas) => (0, (0, 0)),
            (false, Stage::Quotas) => (3, (0, 0)),
            (false, _) => (1, (stage as isize, depth)),
            (true, _) => (2, (-(stage as isize), -depth)),
        };
        groups.entry((phase, position)).or_default().push(step);
    }
    groups.values().flat_map(|group| group.chunks(BATCH)).map(<[Step]>::to_vec).collect()
}

/// Returns the length of the longest chain of dependencies from each step. Documents have no cycles; the number of
/// rounds is bounded anyway.
fn depths(steps: &[Step]) -> Vec<isize> {
    let index: BTreeMap<_, _> =
        steps.iter().enumerate().map(|(at, it)| (&it.item.address, at)).collect();
    let edges = steps.iter().enumerate().flat_map(|(from, step)| {
        let dependencies = dependencies(&step.item).into_iter();
        dependencies
            .filter_map(|it| index.get(&it).copied())
            .map(move |to| (from, to))
            .collect::<Vec<_>>()
    });
    let (edges, mut depths): (Vec<_>, _) = (edges.collect(), vec![0; steps.len()]);
    for _ in 0..steps.len() {
        let mut is_settled = true;
        for &(from, to) in &edges {
            if depths[from] <= depths[to] {
                (depths[from], is_settled) = (depths[to] + 1, false);
            }
        }
        if is_settled {
            break;
        }
    }
    depths
}

/// Returns an item's dependencies within its own stage.
fn dependencies(item: &Item) -> Vec<Address> {
    let Address { namespace, path } = &item.address;
    match item.kind {
        Kind::Group | Kind::GroupAlias => referents(item),
        Kind::Issuer => Vec::from_iter(signer(item)),
        Kind::Namespace => {
            let (parent, name) = namespace.rsplit_once('/').unwrap_or(("", namespace));
            vec![Address::new(parent, format!("{}{name}", Kind::Namespace.prefix()))]
        }
        _ if path.starts_with("identity/oidc/") => Vec::from_iter(
            item.text("key").map(|key| item.address.sibling(format!("identity/oidc/key/{key}"))),
        ),
        _ => Vec::new(),
    }
}

/// Returns the issuer that signs an intermediate one.
pub(super) fn signer(item: &Item) -> Option<Address> {
    let (mount, name) = item.text("signedBy")?.rsplit_once('/')?;
    Some(item.address.sibling(format!("{mount}/issuer/{name}")))
}

/// Returns an item inside a namespace, which stands for that namespace.
pub(super) fn inside(namespace: &Item) -> Item {
    let path = namespace.address.sibling(namespace.name()).to_string();
    Item::at(Address::new(&path, "sys"))
}
