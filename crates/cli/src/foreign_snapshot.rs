//! The snapshot of another cluster and the keys that open it, as a person gives them to an import.

use std::fs::File;
use std::io::IsTerminal;
use std::path::Path;

use vaultyard_keys::envelope::Keys;
use vaultyard_keys::take_over::Left;
use vaultyard_keys::written::{self, Written};
use vaultyard_manifest::Encoding;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::{Cluster, Secret};
use vaultyard_runtime::failure::{Failure, Kind, bad_input, cannot};
use vaultyard_runtime::system::{SystemClock, SystemRandom};
use vaultyard_snapshots::archive;
use zeroize::Zeroizing;

use crate::arguments::Import;

/// The largest file of keys. What `operator init` prints of 255 of them is a twentieth of it.
const LARGEST_KEYS: u64 = 1 << 20;

/// Verifies the archive's checksums, and returns it without the other cluster's audit devices.
pub(crate) fn whole(path: &Path) -> Result<File, Failure> {
    let wrong = |what: String| {
        Failure::text(Kind::BadInput, what).hint(
            "`bao operator raft snapshot save FILE`, or `vault` in its place, makes one of any cluster that keeps its data by raft",
        )
    };
    let unreadable = |error| wrong(format!("cannot read {}: {error}", path.display()));
    let file = File::open(path).map_err(unreadable)?;
    let archive = archive::without_audit_devices(file);
    let archive = archive.map_err(|error| wrong(format!("{} {error}", path.display())))?;
    eprintln!("Note: audit devices are not imported; the servers write their own audit file");
    Ok(archive)
}

/// What opens it.
pub(crate) fn keys(arguments: &Import, cluster: &Cluster) -> Result<Keys, Failure> {
    let Written { shares, threshold } = match &arguments.keys {
        Some(path) => of_file(path)?,
        None => asked_for()?,
    };
    let alone = (shares.len() == 1).then_some(1);
    let threshold = arguments.threshold.or(threshold).or(alone).ok_or_else(|| {
        Failure::text(Kind::BadInput, "it is not said how many of these shares unseal a server")
            .hint("--threshold N says it; `bao status` of that cluster shows it as \"Threshold\"")
    })?;
    let left = Left {
        cluster: cluster.name.clone(),
        software: cluster.servers.software,
        threshold,
        shares,
        root_token: Secret::new(Vec::new()),
    };
    left.into_keys(&SystemRandom, SystemClock.now()).map_err(bad_input)
}

fn of_file(path: &Path) -> Result<Written, Failure> {
    let wrong = |what: String| {
        let what = format!("{}: {what}", path.display());
        Failure::text(Kind::BadInput, what).hint(
            "it must hold the output of `operator init` as text, JSON or YAML, or one share on each line",
        )
    };
    let size = std::fs::metadata(path).map_err(|error| wrong(error.to_string()))?.len();
    if size > LARGEST_KEYS {
        return Err(wrong(format!("{size} bytes are too many for keys")));
    }
    let bytes = Zeroizing::new(std::fs::read(path).map_err(|error| wrong(error.to_string()))?);
    let text = Encoding::of(&bytes).decode(&bytes);
    let text = text.ok_or_else(|| wrong("it is not text in UTF-8 or UTF-16".to_owned()))?;
    written::read(&Zeroizing::new(text)).map_err(|error| wrong(error.to_string()))
}

/// The shares, one after the other; none is echoed.
fn asked_for() -> Result<Written, Failure> {
    if !std::io::stdin().is_terminal() {
        return Err(Failure::text(Kind::BadInput, "it is not said which keys open the snapshot")
            .hint("--keys FILE names them; on a terminal they are asked for"));
    }
    let mut shares = Vec::new();
    loop {
        let which = shares.len() + 1;
        let prompt =
            format!("Unseal key {which} of the cluster it was taken of (none: that is all): ");
        let typed = rpassword::prompt_password(prompt).map_err(cannot("read", "what is typed"))?;
        let typed = Zeroizing::new(typed);
        if typed.trim().is_empty() {
            break;
        }
        match written::read(&typed) {
            Ok(mut written) => shares.append(&mut written.shares),
            Err(_) => eprintln!("That is no unseal key."),
        }
    }
    // Who types them types as many as it takes.
    let threshold = u8::try_from(shares.len()).ok();
    Ok(Written { shares, threshold })
}
