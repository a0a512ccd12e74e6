//! `vaultyard approve`

use std::process::ExitCode;

use ssh_key::{PrivateKey, PublicKey};
use vaultyard_model::port::clock::Clock;
use vaultyard_pipeline::{Approval, Subject};
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::system::{self, SystemClock, read_text};

use super::known;
use super::report::shown;
use crate::arguments::{Approve, Common};
use crate::output;
use crate::shell::SameCluster;

/// The keyword that is accepted in place of a release.
const MAINTENANCE: &str = "maintenance";

pub(crate) async fn run(common: &Common, arguments: &Approve) -> Result<ExitCode, Failure> {
    let (pipeline, folder) = known(common, &arguments.pipeline).await?;
    let release =
        (arguments.release != MAINTENANCE).then(|| folder.named(&arguments.release)).transpose()?;
    let subject =
        release.as_ref().map_or_else(|| Subject::maintenance(&pipeline), Subject::release);
    let environment =
        folder.to_approve_for(&pipeline, arguments.environment.as_deref(), &subject)?;
    if let Some(release) = &release {
        eprint!("{}", shown(environment.as_str(), &folder.plan(release, environment)?));
    }
    let approval = Approval {
        key: &key(arguments)?,
        reason: &arguments.reason,
        valid_for: arguments.valid_for,
    };
    let missing = folder.approve(environment, &subject, &approval, SystemClock.now()).await?;
    let message = match (missing, &release) {
        (Some(missing), _) => format!("approved for {environment}; {missing}"),
        (None, Some(_)) => {
            format!("approved for {environment}; run `vaultyard deliver` to continue")
        }
        (None, None) => format!("approved; run `vaultyard maintenance {environment}` to begin"),
    };
    output::data(SameCluster::new(common, system::variable).in_text(&message))?;
    Ok(ExitCode::SUCCESS)
}

/// Loads the private key, and prompts for its passphrase if it is encrypted.
fn key(arguments: &Approve) -> Result<PrivateKey, Failure> {
    let file = arguments.key.display();
    let bad = |what: &str| Failure::text(Kind::BadInput, format!("{file} {what}"));
    let text = read_text(&arguments.key)?;
    if PublicKey::from_openssh(text.trim()).is_ok() {
        return Err(
            bad("is a public key").hint("pass the private key, usually the same path without .pub")
        );
    }
    let key = PrivateKey::from_openssh(text).map_err(|why| {
        bad(&format!("cannot be used: {why}"))
            .hint("--key requires a private key in OpenSSH format, as written by `ssh-keygen -p`")
    })?;
    if !key.is_encrypted() {
        return Ok(key);
    }
    let typed = rpassword::prompt_password(format!("Passphrase for {file}: "));
    let typed = zeroize::Zeroizing::new(typed.map_err(cannot("read", "the passphrase"))?);
    key.decrypt(typed.as_bytes()).map_err(|_| bad("cannot be decrypted with that passphrase"))
}
