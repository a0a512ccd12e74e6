//! The backups of a cluster without a cloud: an S3-compatible bucket, and an age identity that encrypts them.

use vaultyard_keys::encryption::age::AgeEncryption;
use vaultyard_model::Secret;
use vaultyard_model::cluster::{Bucket, Web};
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::system;

use super::files::{File, quoted};
use super::values::Values;
use crate::arguments::{Init, Platform};

pub(super) const IDENTITY: &str = ".secrets/age-identity";
const CREDENTIALS: &str = ".secrets/s3-credentials";

pub(super) struct Backup {
    /// The fields of `s3` that locate the bucket.
    fields: String,
    identity: Secret,
    recipient: String,
}

pub(super) fn location(url: &str) -> Option<(Web, Bucket)> {
    let (endpoint, bucket) = url.trim_end_matches('/').rsplit_once('/')?;
    Web::new(endpoint).zip(Bucket::new(bucket))
}

impl Backup {
    pub(super) fn new(arguments: &Init) -> Result<Option<Self>, Failure> {
        let Some((endpoint, bucket)) = arguments.s3_bucket.as_deref().and_then(location) else {
            return Ok(None);
        };
        let mut fields = format!("bucket: \"{bucket}\", endpoint: \"{endpoint}\"");
        if let Some(file) = &arguments.s3_ca {
            fields += &format!(",\n        caBundle: {}", quoted(&system::read_text(file)?));
        }
        let (identity, recipient) = AgeEncryption::generate_identity();
        Ok(Some(Self { fields, identity, recipient }))
    }

    pub(super) fn identity_file(&self) -> File {
        File { path: IDENTITY, content: Secret::new([self.identity.expose(), b"\n"].concat()) }
    }
}

/// Returns the values for the templates. Without a bucket, the fields are comments.
pub(super) fn substitutions(Values { backup, root, .. }: &Values) -> [(&'static str, String); 4] {
    let (comment, fields, recipient) = match backup {
        Some(it) => ("", it.fields.as_str(), it.recipient.as_str()),
        None => ("# ", "bucket: BUCKET, endpoint: \"https://HOST\"", "RECIPIENT"),
    };
    let path = |name| quoted(&format!("{root}/{name}"));
    [
        ("unless_bucket", comment.to_owned()),
        (
            "bucket",
            format!(
                "region: us-east-1, {fields},\n        {comment}credentialsFile: {}",
                path(CREDENTIALS)
            ),
        ),
        ("recipient", recipient.to_owned()),
        ("identity_file", path(IDENTITY)),
    ]
}

/// Returns the steps before the first delivery.
pub(super) fn steps(values: &Values) -> Vec<String> {
    match values.platform {
        _ if values.backup.is_some() => vec![
            format!("# Keep a copy of {IDENTITY} in a safe place: no backup can be read without it."),
            format!("# Write aws_access_key_id=... and aws_secret_access_key=... to {CREDENTIALS}, on two lines."),
            "kubectl create namespace vault".to_owned(),
            format!("kubectl -n vault create secret generic vault-key-files --from-file {IDENTITY} --from-file {CREDENTIALS}"),
            "vaultyard check --services --environment production".to_owned(),
        ],
        Platform::Kubernetes | Platform::Openshift => vec!["# Production is lost with its Kubernetes cluster, unless you use --s3-bucket or complete production.yaml.".to_owned()],
        _ => Vec::new(),
    }
}
