//! `vaultyard images mirror`

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use vaultyard_api::MirroredImage;
use vaultyard_images::examine::{Examined, Passing};
use vaultyard_registry::copy::{Options, Receipt, attach, copy};
use vaultyard_registry::store::{Image, Store};
use vaultyard_runtime::failure::{Failure, bad_input, cannot, failed};
use vaultyard_runtime::stops::Stops;

use super::{sbom, unread};
use crate::arguments::images::Mirror;
use crate::output;

/// The CycloneDX JSON media type, by which other tools find the attached SBOM.
const SBOM: &str = "application/vnd.cyclonedx+json";

pub(super) async fn run(asked: &Mirror) -> Result<ExitCode, Failure> {
    let registries = asked.registries.open()?;
    let source = Image::new(&asked.source, &registries).await.map_err(failed)?;
    let target = Image::new(&asked.target, &registries).await.map_err(failed)?;
    target.store.require_writable().map_err(bad_input)?;
    let (stop, stopped) = tokio::sync::watch::channel(false);
    let mut stops = Stops::listen()?;
    let listening = tokio::spawn(async move {
        let _ = stops.next().await;
        stop.send_replace(true);
    });
    let passing = asked.sbom.as_ref().map(|_| Arc::new(Passing::default()));
    let options = Options {
        platforms: asked.platform.clone(),
        listener: passing.clone().map(|passing| passing as _),
        stop: Some(stopped),
        ..Options::default()
    };
    let receipt = copy(&source, &target, &options).await.map_err(failed);
    listening.abort();
    let receipt = receipt?;
    for left in &receipt.left {
        eprintln!(
            "skipped {} ({}): it no longer exists in the source",
            left.digest, left.media_type
        );
    }
    let mirrored = mirrored(&target, &receipt);
    if !receipt.dropped.is_empty() {
        eprintln!(
            "warning: --platform changes the digest, so the signatures and attestations of the source's index ({}) \
             were not copied; omit --platform to keep them, or sign the copy: vaultyard images sign {} --key FILE",
            receipt.dropped.len(),
            mirrored.image
        );
    }
    if let Some((file, passing)) = asked.sbom.as_ref().zip(passing) {
        let all = passing.finish(&target.store).await.map_err(failed)?;
        for examined in &all {
            let platform = examined.platform.as_ref().map(ToString::to_string);
            let platform = platform.unwrap_or_else(|| examined.image.digest.hex());
            let file = if all.len() == 1 { file.clone() } else { platform_path(file, &platform) };
            keep(examined, &file, &target.store).await?;
        }
    }
    output::print(asked.output.output, &mirrored, format_mirrored)?;
    Ok(ExitCode::SUCCESS)
}

/// Writes the SBOM to a file and attaches it to the image.
async fn keep(examined: &Examined, file: &Path, target: &Store) -> Result<(), Failure> {
    unread(&examined.inventory);
    let document = format!("{:#}\n", sbom(examined));
    std::fs::write(file, &document).map_err(cannot("write", file))?;
    attach(target, &examined.image, SBOM, SBOM, document.into()).await.map_err(failed)?;
    Ok(())
}

/// Returns the file name for one of several platforms: `sbom.json` becomes `sbom.linux-arm64.json`.
fn platform_path(file: &Path, platform: &str) -> PathBuf {
    let platform = platform.replace('/', "-");
    match file.extension() {
        None => file.with_extension(platform),
        Some(ending) => file.with_extension(format!("{platform}.{}", ending.display())),
    }
}

fn mirrored(target: &Image, receipt: &Receipt) -> MirroredImage {
    MirroredImage {
        image: format!("{}@{}", target.store.place(), receipt.digest),
        platforms: receipt.platforms.iter().map(ToString::to_string).collect(),
        companions: receipt.companions.iter().map(|it| it.digest.to_string()).collect(),
        dropped_companions: receipt.dropped.iter().map(|it| it.digest.to_string()).collect(),
        sent_bytes: receipt.sent_bytes,
        present_bytes: receipt.present_bytes,
    }
}

fn format_mirrored(mirrored: &MirroredImage) -> String {
    let MirroredImage { image, platforms, companions, sent_bytes, present_bytes, .. } = mirrored;
    let companions = match companions.len() {
        0 => String::new(),
        count => format!("; {count} signatures, attestations and SBOMs"),
    };
    let megabytes = |bytes: &u64| bytes / 1_000_000;
    format!(
        "{image}\n{}: {} MB sent, {} MB already present{companions}",
        platforms.join(", "),
        megabytes(sent_bytes),
        megabytes(present_bytes)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_platform_has_a_file_of_its_own() {
        for (file, expected) in [
            ("a/sbom.json", "a/sbom.linux-arm-v7.json"),
            ("sbom", "sbom.linux-arm-v7"),
            ("sbom.cdx.json", "sbom.cdx.linux-arm-v7.json"),
        ] {
            assert_eq!(platform_path(Path::new(file), "linux/arm/v7"), Path::new(expected));
        }
    }
}
