//! `vaultyard keys take-over`

use std::process::ExitCode;

use vaultyard_keys::owner;
use vaultyard_keys::take_over::{Left, take_over};
use vaultyard_manifest::Target as Meant;
use vaultyard_model::cluster::{Bucket, GoogleKey};
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::system::{SystemClock, SystemRandom};
use vaultyard_runtime::{document, key_store};

use crate::arguments::{TakeOver, Target};
use crate::output;

pub(super) async fn run(target: Target, arguments: &TakeOver) -> Result<ExitCode, Failure> {
    let target = match target {
        Target::Local => Meant::Local,
        Target::Kubernetes => Meant::Kubernetes,
    };
    let cluster = document::from_file(&arguments.file, target)?.cluster;
    if cluster.seal.is_some() {
        let text =
            "cannot take over the unseal keys of vault-init: spec.seal configures auto-unseal";
        let hint = "remove spec.seal; nothing was changed";
        return Err(Failure::text(Kind::BadInput, text).hint(hint));
    }
    let wrong = |what: &str, text: &str| {
        Failure::text(Kind::BadInput, format!("{text:?} is not {what}")).hint("nothing was changed")
    };
    let bucket = Bucket::new(&arguments.bucket);
    let bucket = bucket.ok_or_else(|| wrong("a valid bucket name", &arguments.bucket))?;
    let key = GoogleKey::new(&arguments.kms_key);
    let key = key.ok_or_else(|| wrong("a Cloud KMS key name", &arguments.kms_key))?;
    let (store, encryption) = key_store::open_elsewhere(&cluster.keys)?;
    if let Some((owner, _)) = owner::look(&*store).await.map_err(failed)?.owner {
        let text = format!("cannot use {}: it belongs to {owner}", store.describe());
        let hint =
            "set spec.keys.store to a location that no other cluster uses; nothing was changed";
        return Err(Failure::text(Kind::BadInput, text).hint(hint));
    }
    let left = key_store::left_by_vault_init(bucket, key, &cluster.name).await?;
    let left = left.ok_or_else(|| {
        let text = format!("cannot find keys from vault-init in the bucket {}", arguments.bucket);
        Failure::text(Kind::BadInput, text).hint("nothing was changed")
    })?;
    let left = Left {
        cluster: cluster.name,
        software: cluster.servers.software,
        threshold: arguments.threshold,
        shares: left.shares,
        root_token: left.root_token,
    };
    let now = SystemClock.now();
    let header =
        take_over(left, &*store, &*encryption, &SystemRandom, now).await.map_err(failed)?;
    output::data(format!(
        "{} shares, of which {} unseal a server, are stored in {}, encrypted by {}. Keep vault-init's \
         objects until the shares have unsealed a server.",
        header.shares,
        header.threshold,
        store.describe(),
        encryption.describe().location
    ))?;
    Ok(ExitCode::SUCCESS)
}
