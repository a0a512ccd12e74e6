//! Checks an image against a policy. Gathers the facts, which [`gate`](crate::gate) then evaluates.

mod program;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use vaultyard_model::cluster::ImagePolicy;

use crate::advisories::{BuiltInAdvisory, Database, TableError};
use crate::container_analysis::merge;
use crate::examine::Examined;
use crate::finding::Finding;
use crate::gate::{Facts, Verdict, judge};
use crate::signature::{self, KeyError, PublicKey};
use crate::vex::{self, NoStatements, Statement};
use vaultyard_registry::digest::Digest;
use vaultyard_registry::manifest::Manifest;
use vaultyard_registry::store::{Store, StoreError};

pub use program::check_program;

/// The size limit for a file that a policy references, in bytes.
const LARGEST_FILE: u64 = 16 << 20;

/// The public keys and VEX statements that a policy references.
#[derive(Default)]
pub struct Papers {
    keys: Vec<PublicKey>,
    statements: Vec<Statement>,
}

/// An error checking an image.
#[derive(Debug, thiserror::Error)]
pub enum CheckError {
    /// The advisories cannot be used.
    #[error(transparent)]
    Advisories(#[from] TableError),
    /// Signatures cannot be fetched.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// A file that the policy references cannot be read.
    #[error("cannot read {path}: {why}", path = path.display())]
    File {
        /// The path of the unreadable file.
        path: PathBuf,
        /// The OS error.
        why: std::io::Error,
    },
    /// A public key file is invalid.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// A VEX file is invalid.
    #[error("{path}: {why}", path = path.display())]
    Statements {
        /// The path of the VEX file.
        path: PathBuf,
        /// The parse error.
        why: NoStatements,
    },
}

impl Papers {
    /// Reads the keys and statements that the policy references.
    ///
    /// # Errors
    /// Fails if a key or VEX file is unreadable or invalid.
    pub fn read(policy: &ImagePolicy) -> Result<Self, CheckError> {
        let keys = policy.signers.iter().map(|path| Ok(PublicKey::read(path, &file(path)?)?));
        let keys = keys.collect::<Result<_, CheckError>>()?;
        let mut statements = Vec::new();
        for path in &policy.statements {
            let read = vex::read(&file(path)?);
            let wrong = |why| CheckError::Statements { path: path.clone(), why };
            statements.extend(read.map_err(wrong)?);
        }
        Ok(Self { keys, statements })
    }
}

fn file(path: &Path) -> Result<Vec<u8>, CheckError> {
    let wrong = |why| CheckError::File { path: path.to_owned(), why };
    if std::fs::metadata(path).map_err(wrong)?.len() > LARGEST_FILE {
        return Err(wrong(std::io::Error::other(format!("the file exceeds {LARGEST_FILE} bytes"))));
    }
    std::fs::read(path).map_err(wrong)
}

/// Checks an examined image. `named` is the digest that its name resolved to, which may be that of an index.
/// Signatures are read from `store`. Findings of other scanners (`theirs`) count like our own.
///
/// # Errors
/// Fails if the advisories cannot be read or the signatures cannot be fetched.
pub async fn check(
    store: &Store,
    named: Digest,
    examined: &Examined,
    (policy, papers): (&ImagePolicy, &Papers),
    (database, built_in, theirs): (&Database, &[BuiltInAdvisory], Vec<Finding>),
    now: Timestamp,
) -> Result<Verdict, CheckError> {
    let Examined { image, platform, created, inventory } = examined;
    let mut signed_by = Vec::new();
    if !papers.keys.is_empty() {
        // One signature for all platforms, or one for each.
        for subject in BTreeSet::from([named, image.digest]) {
            let attached = signatures(store, subject).await?;
            signed_by.extend(signature::check(subject, &papers.keys, &attached).signed_by);
        }
    }
    let architecture = platform.as_ref().map(|platform| platform.architecture.as_str());
    let ours = database.findings(inventory, architecture, built_in, now)?;
    // A scanner takes the commit version of a server's own module for an ancient release (hashicorp/vault#30685).
    let is_misread = |it: &Finding| {
        ["github.com/hashicorp/vault", "github.com/openbao/openbao"]
            .contains(&it.package.name.as_str())
            && it.package.version.trim_start_matches('v').starts_with("0.0.0-")
    };
    let theirs = theirs.into_iter().filter(|it| !is_misread(it)).collect();
    let found = merge(ours.found, theirs);
    let facts = Facts {
        inventory,
        findings: &found,
        created: *created,
        advisories: &database.updated(inventory)?,
        signed_by: &signed_by,
        statements: &papers.statements,
    };
    Ok(judge(policy, &facts, now).with_gaps(ours.unmatched, &ours.asked, policy, now))
}

/// Fetches the manifests that may hold an image's signatures, with their signature layers.
async fn signatures(
    store: &Store,
    image: Digest,
) -> Result<Vec<(Manifest, Vec<Vec<u8>>)>, StoreError> {
    let mut manifests = Vec::new();
    manifests.extend(store.find_tag(&signature::tag(image)).await?.map(|(_, bytes)| bytes));
    // Do not filter by the listed type, which can differ from the manifest's, as in cosign's own lists.
    for listed in store.referrers(&image).await? {
        manifests.push(store.manifest(&listed.digest).await?.1);
    }
    let mut all = Vec::new();
    for bytes in manifests {
        // Only an image manifest can hold a signature.
        let Ok(manifest) = serde_json::from_slice::<Manifest>(&bytes) else { continue };
        let mut blobs = Vec::new();
        for layer in signature::layers(&manifest) {
            blobs.push(store.small_blob(layer, signature::LARGEST as u64).await?.to_vec());
        }
        all.push((manifest, blobs));
    }
    Ok(all)
}
