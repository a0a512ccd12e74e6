//! `vaultyard images`

mod advisories;
mod findings;
mod mirror;
mod running;
mod sign;

use std::process::ExitCode;

use jiff::Timestamp;
use vaultyard_images::cyclonedx;
use vaultyard_images::examine::{Examined, examine};
use vaultyard_images::inventory::Inventory;
use vaultyard_model::port::clock::Clock;
use vaultyard_registry::manifest::Platform;
use vaultyard_registry::store::Image;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::images::registries;
use vaultyard_runtime::system::SystemClock;

use crate::arguments::images::{ImageCommand, OneImage, Registries};
use crate::arguments::{Common, Output, Target};
use crate::output;

pub(super) async fn run(
    common: &Common,
    command: ImageCommand,
    target: Target,
) -> Result<ExitCode, Failure> {
    match command {
        ImageCommand::Mirror(mirror) => mirror::run(&mirror).await,
        ImageCommand::List(image) => list(&image).await,
        ImageCommand::Scan(image) => findings::scan(&image).await,
        ImageCommand::Check { image, file } => {
            findings::check(&image, file.as_deref(), target).await
        }
        ImageCommand::Running(asked) => match target {
            Target::Kubernetes => running::check(common, asked).await,
            Target::Local => Err(Failure::text(Kind::BadInput, "no images run on this machine")
                .hint("the ImagesAllowed condition in `vaultyard status` covers the server binary; for a cluster on \
                    Kubernetes, add --target kubernetes")),
        },
        ImageCommand::Sign(asked) => sign::image(&asked).await,
        ImageCommand::SignFiles(asked) => sign::files(&asked),
        ImageCommand::Advisories(command) => advisories::run(command).await,
    }
}

impl Registries {
    /// Creates the registry clients without sending a request.
    pub(crate) fn open(&self) -> Result<vaultyard_registry::client::Registries, Failure> {
        registries(&self.plain_http, self.registry_ca.as_deref())
    }
}

/// Opens the requested image and reads its inventory.
async fn read<O: clap::Args>(asked: &OneImage<O>) -> Result<(Image, Examined), Failure> {
    let image = Image::new(&asked.image, &asked.registries.open()?).await.map_err(failed)?;
    let platform = asked.platform.clone().unwrap_or_else(host_platform);
    let examined = examine(&image, &platform).await.map_err(failed)?;
    Ok((image, examined))
}

/// Returns this machine's platform, in Go's naming.
fn host_platform() -> Platform {
    let architecture = match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    };
    Platform { os: "linux".to_owned(), architecture: architecture.to_owned(), variant: None }
}

async fn list(asked: &OneImage<Output>) -> Result<ExitCode, Failure> {
    let (_, examined) = read(asked).await?;
    output::print(asked.output.output, &sbom(&examined), |_| table(&examined.inventory))?;
    unread(&examined.inventory);
    Ok(ExitCode::SUCCESS)
}

/// Returns the CycloneDX SBOM of an image. The same image always yields the same document.
fn sbom(Examined { inventory, created, .. }: &Examined) -> serde_json::Value {
    let made = created.unwrap_or(Timestamp::UNIX_EPOCH).min(SystemClock.now());
    cyclonedx::write(inventory, made)
}

fn table(inventory: &Inventory) -> String {
    let row = |package: &vaultyard_images::Package| {
        let kind = package.ecosystem.as_str().to_owned();
        vec![package.name.clone(), package.version.clone(), kind, package.path.clone()]
    };
    let rows = inventory.packages.iter().map(row).collect();
    output::table(&["NAME", "VERSION", "TYPE", "FILE"], rows)
}

/// Reports the files in the image that could not be read.
fn unread(inventory: &Inventory) {
    for (path, why) in &inventory.unread {
        eprintln!("cannot read {path}: {why}");
    }
}
