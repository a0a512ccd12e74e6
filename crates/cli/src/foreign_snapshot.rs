//! Reads the inputs of an import: another cluster's snapshot and its unseal keys.

use std::fs::File;
use std::io::IsTerminal;
use std::path::Path;

use vaultyard_keys::envelope::Keys;
use vaultyard_keys::parsed_shares::{self, ParsedShares};
use vaultyard_keys::take_over::Left;
use vaultyard_manifest::Encoding;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::{Cluster, Secret};
use vaultyard_runtime::failure::{Failure, Kind, bad_input, cannot};
use vaultyard_runtime::system::{SystemClock, SystemRandom};
use vaultyard_snapshots::archive;
use zeroize::Zeroizing;

use crate::arguments::Import;

/// The maximum size of a key file: 20 times the output of `operator init` for 255 shares.
const LARGEST_KEYS: u64 = 1 << 20;

/// Verifies the archive's checksums, and returns it without the other cluster's audit devices.
pub(crate) fn whole(path: &Path) -> Result<File, Failure> {
    let wrong = |what: String| {
        Failure::text(Kind::BadInput, what).hint(
            "create a snapshot with `bao operator raft snapshot save FILE` (or `vault`); the cluster must use Raft storage",
        )
    };
    let unreadable = |error| wrong(format!("cannot read {}: {error}", path.display()));
    let file = File::open(path).map_err(unreadable)?;
    let archive = archive::without_audit_devices(file);
    let archive = archive.map_err(|error| wrong(format!("{} {error}", path.display())))?;
    eprintln!("Note: audit devices are not imported; the servers write their own audit file");
    Ok(archive)
}

/// Reads the unseal keys for the snapshot.
pub(crate) fn keys(arguments: &Import, cluster: &Cluster) -> Result<Keys, Failure> {
    let ParsedShares { shares, threshold } = match &arguments.keys {
        Some(path) => shares_from_file(path)?,
        None => asked_for()?,
    };
    let alone = (shares.len() == 1).then_some(1);
    let threshold = arguments.threshold.or(threshold).or(alone).ok_or_else(|| {
        Failure::text(Kind::BadInput, "cannot determine the key threshold for these shares")
            .hint("pass --threshold N; `bao status` on that cluster shows it as \"Threshold\"")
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

fn shares_from_file(path: &Path) -> Result<ParsedShares, Failure> {
    let wrong = |what: String| {
        let what = format!("{}: {what}", path.display());
        Failure::text(Kind::BadInput, what).hint(
            "the file must contain the output of `operator init` as text, JSON or YAML, or one share per line",
        )
    };
    let size = std::fs::metadata(path).map_err(|error| wrong(error.to_string()))?.len();
    if size > LARGEST_KEYS {
        return Err(wrong(format!("too large for a key file ({size} bytes)")));
    }
    let bytes = Zeroizing::new(std::fs::read(path).map_err(|error| wrong(error.to_string()))?);
    let text = Encoding::detect(&bytes).decode(&bytes);
    let text = text.ok_or_else(|| wrong("not UTF-8 or UTF-16 text".to_owned()))?;
    parsed_shares::read(&Zeroizing::new(text)).map_err(|error| wrong(error.to_string()))
}

/// Prompts for the shares one at a time, without echo.
fn asked_for() -> Result<ParsedShares, Failure> {
    if !std::io::stdin().is_terminal() {
        return Err(Failure::text(Kind::BadInput, "no unseal keys were given for the snapshot")
            .hint("pass --keys FILE, or run on a terminal to be prompted for them"));
    }
    let mut shares = Vec::new();
    loop {
        let which = shares.len() + 1;
        let prompt = format!("Unseal key {which} of the source cluster (leave empty to finish): ");
        let typed = rpassword::prompt_password(prompt).map_err(cannot("read", "the unseal key"))?;
        let typed = Zeroizing::new(typed);
        if typed.trim().is_empty() {
            break;
        }
        match parsed_shares::read(&typed) {
            Ok(mut written) => shares.append(&mut written.shares),
            Err(_) => eprintln!("That is not a valid unseal key."),
        }
    }
    // Assume that the user entered exactly the threshold.
    let threshold = u8::try_from(shares.len()).ok();
    Ok(ParsedShares { shares, threshold })
}
