//! Checks a standalone binary against an image policy.

use jiff::Timestamp;
use vaultyard_model::cluster::ImagePolicy;

use super::{CheckError, Papers};
use crate::advisories::{BuiltInAdvisory, Database};
use crate::gate::{Facts, Verdict, judge};
use crate::inventory::Inventory;

/// Checks a binary that was scanned by [`read_program`](crate::inventory::read_program). Skips the rules for signatures
/// and age, which apply only to images. `architecture` is as Go names it.
///
/// # Errors
/// Fails if the advisories cannot be read.
pub fn check_program(
    inventory: &Inventory,
    architecture: &str,
    policy: &ImagePolicy,
    (database, built_in): (&Database, &[BuiltInAdvisory]),
    now: Timestamp,
) -> Result<Verdict, CheckError> {
    let policy = ImagePolicy { signers: Vec::new(), oldest_image: None, ..policy.clone() };
    let papers = Papers::read(&policy)?;
    let found = database.findings(inventory, Some(architecture), built_in, now)?;
    let facts = Facts {
        inventory,
        findings: &found.found,
        created: None,
        advisories: &database.updated(inventory)?,
        signed_by: &[],
        statements: &papers.statements,
    };
    Ok(judge(&policy, &facts, now).with_gaps(found.unmatched, &found.asked, &policy, now))
}
