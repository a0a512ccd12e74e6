//! The part of `vaultyard check` that reads the files that the document names.

use std::path::Path;

use jiff::Timestamp;
use vaultyard_certificates::expiry::{Expiry, Replacement, warning};
use vaultyard_certificates::supplied::SuppliedFile;
use vaultyard_images::check::Papers;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Existing, Seal};
use vaultyard_model::port::clock::Clock;
use vaultyard_render::kubernetes::{Names, server_pod};
use vaultyard_runtime::failure::{Failure, Kind, bad_input, failed};
use vaultyard_runtime::files::check::{Format, NamedFile, Reader, named, validate};
use vaultyard_runtime::system::SystemClock;
use vaultyard_runtime::{expiry, files};
use vaultyard_target_kubernetes::kind::SECRET;
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};
use zeroize::Zeroizing;

use crate::{Print, Result};

/// A file and its key, or the reason why they are not available yet.
type Contents = Result<(SuppliedFile, Option<SuppliedFile>), Absence>;

/// The reason why a file was not read.
enum Absence {
    /// It cannot be read, although it is required now.
    Unreadable(Failure),
    /// It may be provided later, or this user may not read it.
    Deferred(String),
}

/// Checks the files of a cluster on this machine. `exists` is whether the cluster has run before.
pub(crate) fn local(cluster: &Cluster, exists: bool, print: Print<'_>) -> Result<()> {
    let mut report = FileReport::new(cluster, exists, print);
    for file in named(cluster) {
        let read = |path: &Path| {
            let read = if file.is_private(path) { files::read_secret } else { files::read };
            read(path).map_err(Absence::Unreadable)
        };
        let contents = read(file.path).and_then(|it| Ok((it, file.key.map(read).transpose()?)));
        report.add(&file, contents)?;
    }
    // A library may exceed the size limit, and a bare name is looked up by the dynamic linker.
    if let Some(Seal::Pkcs11(seal)) = cluster.asked_seal()
        && seal.library.is_absolute()
        && let Err(error) = std::fs::File::open(&seal.library)
    {
        let library = seal.library.display();
        report.errors.push(format!("cannot read the seal's PKCS#11 library {library}: {error}"));
    }
    report.finish()
}

/// Checks the files of a cluster on Kubernetes, which are entries of Secrets.
pub(crate) async fn kubernetes(
    api: &Api,
    cluster: &Cluster,
    exists: bool,
    print: Print<'_>,
) -> Result<()> {
    let (names, mut report) =
        (Names::for_cluster(cluster), FileReport::new(cluster, exists, print));
    let key_files = server_pod::entries(cluster, server_pod::files(cluster)).map(|it| it.secret);
    let (mut all, mut public) = (named(cluster), None);
    if let Some(Existing::Secret(name)) = cluster.existing_certificate() {
        public = Some(name.as_str());
        all.push(NamedFile {
            field: "spec.certificates.public.existing.secretName".to_owned(),
            path: Path::new("tls.crt"),
            key: Some(Path::new("tls.key")),
            format: Format::ServerCertificate,
            reader: Reader::Proxy,
        });
    }
    let provider_files = names.provider_files();
    for file in all {
        let (namespace, secret) = match file.reader {
            Reader::Proxy => (names.namespace(), public),
            Reader::Provider => (names.operations(), Some(provider_files.as_str())),
            Reader::Encryption | Reader::Server => (names.namespace(), key_files.as_deref()),
        };
        let Some(secret) = secret else { continue };
        let secret = Reference::within(SECRET, namespace, secret);
        let contents = async {
            let main = entry(api, &secret, file.path).await?;
            let Some(key) = file.key else { return Ok((main, None)) };
            Ok((main, Some(entry(api, &secret, key).await?)))
        };
        report.add(&file, contents.await)?;
    }
    report.finish()
}

/// Reads a file from its Secret. Until `up` has created the namespace, the Secret cannot exist, so the file on this
/// machine stands in for it.
async fn entry(api: &Api, secret: &Reference, path: &Path) -> Result<SuppliedFile, Absence> {
    let entry = path.file_name().unwrap_or_default().to_string_lossy();
    match api.secret_value(secret, &entry).await {
        Ok(Some(value)) => {
            let content = Zeroizing::new(value.expose().to_vec());
            Ok(SuppliedFile { name: format!("{entry} of {secret}"), content })
        }
        Ok(None) | Err(ApiError { reason: Reason::NoNamespace { .. }, .. }) => {
            let here = path.is_absolute().then(|| files::read(path).ok()).flatten();
            let name = format!("{} (not in {secret} yet)", path.display());
            let missing = || Absence::Deferred(format!("{entry} is not in {secret} yet"));
            here.map(|file| SuppliedFile { name, ..file }).ok_or_else(missing)
        }
        Err(ApiError { reason: Reason::Forbidden { .. }, .. }) => {
            Err(Absence::Deferred(format!("you may not read {secret}")))
        }
        Err(error) => Err(Absence::Unreadable(failed(error))),
    }
}

/// Prints the result for each file, and collects all errors, so that one run reports them.
struct FileReport<'a> {
    cluster: &'a Cluster,
    exists: bool,
    print: Print<'a>,
    now: Timestamp,
    errors: Vec<String>,
    expiries: Vec<Expiry>,
}

impl<'a> FileReport<'a> {
    fn new(cluster: &'a Cluster, exists: bool, print: Print<'a>) -> Self {
        let (now, expiries) = (SystemClock.now(), expiry::bundles(cluster));
        Self { cluster, exists, print, now, errors: Vec::new(), expiries }
    }

    fn add(&mut self, named: &NamedFile<'_>, contents: Contents) -> Result<()> {
        let NamedFile { field, format, .. } = named;
        let checked = match contents {
            Err(Absence::Deferred(why)) => {
                return (self.print)(format!("note        {field} was not checked: {why}"));
            }
            Err(Absence::Unreadable(failure)) => Err(failure),
            Ok((file, key)) => validate(named, (&file, key.as_ref()), self.cluster, self.now)
                .map(|note| (file, note)),
        };
        match checked {
            Ok((file, note)) => {
                self.expiries.extend(Expiry::from_pem(field, Replacement::Supplied, &file.content));
                (self.print)(format!("file        {field}: {}", file.name))?;
                note.map_or(Ok(()), |note| (self.print)(format!("note        {note}")))
            }
            // An existing cluster has its own copy of the CA.
            Err(failure) if *format == Format::Authority && self.exists => (self.print)(format!(
                "note        {field} is needed again only for `certificates rotate-ca`: {failure}"
            )),
            Err(failure) => {
                self.errors.push(format!("{field}: {failure}"));
                Ok(())
            }
        }
    }

    fn finish(mut self) -> Result<()> {
        // On both targets, the command that deploys reads the policy's files from this machine.
        if let Some(Err(error)) = self.cluster.images.policy.as_ref().map(Papers::read) {
            self.errors.push(format!("spec.images.policy: {}", bad_input(error)));
        }
        if let Some(due) = warning(&self.expiries, self.now) {
            (self.print)(format!("note        {}", due.reason))?;
        }
        match self.errors.is_empty() {
            true => Ok(()),
            false => Err(Failure::text(Kind::BadInput, self.errors.join("\n       "))),
        }
    }
}
