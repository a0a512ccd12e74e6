//! The arguments of `vaultyard images`.

use std::path::{Path, PathBuf};

use clap::{Args, Subcommand, ValueEnum};
use vaultyard_images::advisories::Source;
use vaultyard_registry::ImageName;
use vaultyard_registry::manifest::Platform;

use super::Output;

/// The help heading for options shared by all commands that read images.
const REGISTRIES: &str = "Images";

/// Parses an image argument. A name that could mean both a local path and an image in a registry is refused.
fn image_name(text: &str) -> Result<ImageName, String> {
    let name = text.parse::<ImageName>();
    let untagged = text.split([':', '@']).next().unwrap_or(text);
    let is_local = Path::new(text).exists() || Path::new(untagged).join("oci-layout").exists();
    if is_local && !matches!(name, Ok(ImageName::Layout { .. })) && !text.contains("://") {
        return Err(format!(
            "{untagged} is a local path; write oci:{text} to use it, or docker://{text} for an image in a registry"
        ));
    }
    name.map_err(|error| error.to_string())
}

/// Subcommands of `images`.
#[derive(Subcommand)]
pub(crate) enum ImageCommand {
    /// Copy an image into another registry, with its signatures and SBOMs
    #[command(after_help = "\
Digests are preserved. Content that the target already has is skipped, and an interrupted copy resumes. Registry credentials are \
read from the docker and podman configuration.

Examples:
  vaultyard images mirror ghcr.io/openbao/openbao:2.7.2 registry.example.com/vault/openbao:2.7.2
  vaultyard images mirror ghcr.io/openbao/openbao:2.7.2 oci:openbao
  vaultyard images mirror oci:openbao registry.example.com/vault/openbao:2.7.2")]
    Mirror(Mirror),
    /// List the packages in an image
    #[command(after_help = "With --output json, prints a CycloneDX SBOM.")]
    List(OneImage<Output>),
    /// Show the known vulnerabilities of an image
    #[command(after_help = "\
The image is matched against the advisories on this machine. Fetch them with `vaultyard images advisories update`.")]
    Scan(OneImage<Findings>),
    /// Check an image against the image policy; exit with 5 if it is refused
    #[command(after_help = "\
Without spec.images.policy, the default policy applies: it refuses images with a fixable vulnerability above \
`medium`, or with one that is known to be exploited.")]
    Check {
        #[command(flatten)]
        image: OneImage<Findings>,
        /// The cluster document that contains the policy [default: ./vaultyard.yaml if it exists]
        #[arg(long, short, value_name = "FILE")]
        file: Option<PathBuf>,
    },
    /// Check a cluster's running images against its policy; exit with 5 if one is refused (Kubernetes)
    #[command(after_help = "\
Finds vulnerabilities that were published after the images were deployed. The ImagesAllowed condition in \
`vaultyard status` reports them automatically for a local cluster, and on Kubernetes if spec.images.watch is set.

Example:
  vaultyard images advisories update && vaultyard images running --target kubernetes")]
    Running(Running),
    /// Sign an image with your own key, in cosign's format
    #[command(after_help = "\
The signature is stored with the image, in the format of cosign 3. Verify it with `cosign verify --key cosign.pub --insecure-ignore-tlog \
IMAGE` or spec.images.policy.signatureKeys. The key's password is read from COSIGN_PASSWORD.

Example:
  cosign generate-key-pair
  vaultyard images sign registry.example.com/vault/openbao:2.7.2 --key cosign.key")]
    Sign(Sign),
    /// Sign files, for packagers
    #[command(hide = true)]
    SignFiles(SignFiles),
    /// List, fetch, import or export the advisories that images are matched against
    #[command(subcommand)]
    Advisories(Advisories),
}

/// Arguments of `images mirror`.
#[derive(Args)]
pub(crate) struct Mirror {
    /// The image to copy: HOST/REPOSITORY[:TAG|@DIGEST], oci:PATH[:TAG|@DIGEST] or docker-archive:FILE
    #[arg(value_name = "SOURCE", value_parser = image_name)]
    pub(crate) source: ImageName,
    /// The destination: HOST/REPOSITORY[:TAG] or oci:DIRECTORY[:TAG]
    #[arg(id = "to", value_name = "TARGET", value_parser = image_name)]
    pub(crate) target: ImageName,
    /// Copy only this platform, for example linux/amd64; can be repeated [default: all]
    #[arg(long, value_name = "OS/ARCH", value_delimiter = ',')]
    pub(crate) platform: Vec<Platform>,
    /// Write a CycloneDX SBOM to this file, and attach it to the copy. With several platforms, each gets its own file,
    /// such as sbom.linux-arm64.json
    #[arg(long, value_name = "FILE")]
    pub(crate) sbom: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) registries: Registries,
    #[command(flatten)]
    pub(crate) output: Output,
}

/// Arguments of `images sign`.
#[derive(Args)]
pub(crate) struct Sign {
    /// The image: HOST/REPOSITORY[:TAG|@DIGEST] or oci:PATH[:TAG]
    #[arg(value_name = "IMAGE", value_parser = image_name)]
    pub(crate) image: ImageName,
    /// The private key (PEM), in cosign or PKCS #8 format; env://NAME reads it from an environment variable
    #[arg(long, value_name = "FILE")]
    pub(crate) key: String,
    #[command(flatten)]
    pub(crate) registries: Registries,
}

/// Arguments of `images sign-files`. Each signature is written next to its file, with the suffix `.sigstore.json`.
#[derive(Args)]
pub(crate) struct SignFiles {
    /// The private key, as for `sign`
    #[arg(long, value_name = "FILE")]
    pub(crate) key: String,
    /// A file to sign as an in-toto statement
    #[arg(long, value_name = "FILE")]
    pub(crate) statement: Vec<PathBuf>,
    /// Other files to sign
    #[arg(value_name = "FILES")]
    pub(crate) files: Vec<PathBuf>,
}

/// Arguments of `images running`.
#[derive(Args)]
pub(crate) struct Running {
    #[command(flatten)]
    pub(crate) registries: Registries,
    #[command(flatten)]
    pub(crate) advisories: AdvisoryFolder,
}

/// Options that select one image for one platform.
#[derive(Args)]
pub(crate) struct OneImage<O: Args> {
    /// The image: HOST/REPOSITORY[:TAG|@DIGEST], oci:PATH[:TAG|@DIGEST] or docker-archive:FILE
    #[arg(value_name = "IMAGE", value_parser = image_name)]
    pub(crate) image: ImageName,
    /// The platform to select from the image, for example linux/arm64 [default: Linux on this machine's architecture]
    #[arg(long, value_name = "OS/ARCH")]
    pub(crate) platform: Option<Platform>,
    #[command(flatten)]
    pub(crate) registries: Registries,
    #[command(flatten)]
    pub(crate) output: O,
}

/// Options for connecting to registries.
#[derive(Args, Clone, Default)]
pub(crate) struct Registries {
    /// Connect to this registry (HOST[:PORT]) without TLS; not needed for a registry on this machine
    #[arg(long, value_name = "HOST", help_heading = REGISTRIES)]
    pub(crate) plain_http: Vec<String>,
    /// Additional CA certificates (PEM) to trust for registries
    #[arg(long, value_name = "FILE", help_heading = REGISTRIES)]
    pub(crate) registry_ca: Option<PathBuf>,
}

/// The `--advisories` option.
#[derive(Args, Clone)]
pub(crate) struct AdvisoryFolder {
    /// The directory of the advisory database [default: vaultyard/advisories in the cache directory]
    #[arg(long = "advisories", value_name = "DIR", env = "VAULTYARD_ADVISORIES", help_heading = REGISTRIES)]
    pub(crate) folder: Option<PathBuf>,
}

/// Options for the source and format of findings.
#[derive(Args)]
pub(crate) struct Findings {
    #[command(flatten)]
    pub(crate) advisories: AdvisoryFolder,
    /// The output format
    #[arg(long, short, value_enum, default_value_t = FindingsFormat::Table)]
    pub(crate) output: FindingsFormat,
}

/// An output format for findings.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum FindingsFormat {
    /// Human-readable text.
    Table,
    /// JSON.
    Json,
    /// YAML.
    Yaml,
    /// SARIF 2.1.0, for code scanning tools.
    Sarif,
}

/// Subcommands of `images advisories`.
#[derive(Subcommand)]
pub(crate) enum Advisories {
    /// List the advisory sources on this machine, and their age
    List {
        #[command(flatten)]
        folder: AdvisoryFolder,
        #[command(flatten)]
        output: Output,
    },
    /// Fetch new and changed advisories
    #[command(after_help = "\
Advisories are fetched from OSV (osv.dev), CISA (KEV) and FIRST (EPSS).

Examples:
  vaultyard images advisories update
  vaultyard images advisories update Go Debian
  vaultyard images advisories update --from https://mirror.example.com/osv Go")]
    Update {
        /// The sources: Go, Alpine, Debian, Ubuntu, "Red Hat", AlmaLinux, "Rocky Linux", crates.io, KEV, EPSS [default:
        /// KEV and those already fetched or attempted; initially Go, Debian, Alpine, crates.io, KEV and EPSS]
        sources: Vec<Source>,
        /// Fetch all sources from this mirror, and contact no publisher
        #[arg(long, value_name = "URL")]
        from: Option<String>,
        #[command(flatten)]
        folder: AdvisoryFolder,
    },
    /// Import advisories from an export file, an OSV all.zip, a single advisory, or a directory
    Import {
        /// The file or directory to import
        file: PathBuf,
        /// Replace each imported source's advisories instead of merging
        #[arg(long)]
        replace: bool,
        #[command(flatten)]
        folder: AdvisoryFolder,
    },
    /// Export all advisories to one file, for an offline machine
    Export {
        /// The file to write
        file: PathBuf,
        #[command(flatten)]
        folder: AdvisoryFolder,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Tests run in the crate's directory, which contains `src/arguments`.
    #[test]
    fn an_existing_path_is_not_looked_up_in_a_registry() {
        assert!(image_name("src/arguments").unwrap_err().contains("write oci:src/arguments"));
        assert!(matches!(image_name("docker://src/arguments"), Ok(ImageName::Registry(_))));
    }
}
