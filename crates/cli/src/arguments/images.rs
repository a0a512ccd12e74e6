//! The arguments of `vaultyard images`.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum};
use vaultyard_images::advisories::Source;
use vaultyard_registry::ImageName;
use vaultyard_registry::manifest::Platform;

use super::Output;

/// The heading of what all commands have in common that look at images.
const REGISTRIES: &str = "Images";

/// What can be done with images.
#[derive(Subcommand)]
pub(crate) enum ImageCommand {
    /// Copy an image into another registry, with its signatures and SBOMs
    #[command(after_help = "\
Digests stay what they are. What is there is not sent again, and a copy that was interrupted goes on where it was. Logins are \
those of docker and podman.

Examples:
  vaultyard images mirror ghcr.io/openbao/openbao:2.7.2 registry.example.com/vault/openbao:2.7.2
  vaultyard images mirror ghcr.io/openbao/openbao:2.7.2 oci:openbao")]
    Mirror(Mirror),
    /// List what an image holds
    #[command(after_help = "With --output json it is a CycloneDX document (SBOM).")]
    List(OneImage<Output>),
    /// Show the known vulnerabilities of an image
    #[command(after_help = "\
It is matched against the advisories on this machine: `vaultyard images advisories update` fetches them.")]
    Scan(OneImage<Findings>),
    /// Check an image against the policy of the document (exit code 5: refused)
    #[command(after_help = "\
Without spec.images.policy it is checked against the default one: no vulnerability above `medium` for which there is a fix, \
and none that is known to be exploited.")]
    Check {
        #[command(flatten)]
        image: OneImage<Findings>,
        /// The document with the policy [default: ./vaultyard.yaml where there is one]
        #[arg(long, short, value_name = "FILE")]
        file: Option<PathBuf>,
    },
    /// Check the images that a cluster on Kubernetes runs against its policy (exit code 5: refused)
    #[command(after_help = "\
Vulnerabilities become known while images run. With spec.images.watch, and on one machine, the condition ImagesAllowed of \
`vaultyard status` says the same by itself.

Example:
  vaultyard images advisories update && vaultyard images running --target kubernetes")]
    Running(Running),
    /// Sign an image with a key of your own, as cosign does
    #[command(after_help = "\
The signature lies beside the image, in the form of cosign 3. `cosign verify --key cosign.pub --insecure-ignore-tlog IMAGE` checks \
it, and so does spec.images.policy.signatureKeys. COSIGN_PASSWORD holds the password of the key.

Example:
  cosign generate-key-pair
  vaultyard images sign registry.example.com/vault/openbao:2.7.2 --key cosign.key")]
    Sign(Sign),
    /// Sign files, for those who package it
    #[command(hide = true)]
    SignFiles(SignFiles),
    /// List, fetch, import or export the advisories that images are matched against
    #[command(subcommand)]
    Advisories(Advisories),
}

/// Arguments of `images mirror`.
#[derive(Args)]
pub(crate) struct Mirror {
    /// The image: HOST/REPOSITORY[:TAG|@DIGEST] or oci:PATH[:TAG]
    #[arg(value_name = "SOURCE")]
    pub(crate) source: ImageName,
    /// Where it goes to, in the same form
    #[arg(id = "to", value_name = "TARGET")]
    pub(crate) target: ImageName,
    /// Only this platform, for example linux/amd64; may be given more than once [default: all]
    #[arg(long, value_name = "OS/ARCH")]
    pub(crate) platform: Vec<Platform>,
    /// Write what it holds to this file (CycloneDX), and store the same beside the copy. Each of several platforms gets
    /// a file of its own, such as sbom.linux-arm64.json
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
    #[arg(value_name = "IMAGE")]
    pub(crate) image: ImageName,
    /// The private key (PEM), from cosign or in PKCS #8; env://NAME for one in a variable
    #[arg(long, value_name = "FILE")]
    pub(crate) key: String,
    #[command(flatten)]
    pub(crate) registries: Registries,
}

/// Arguments of `images sign-files`. What is signed gets a file beside it, with the ending `.sigstore.json`.
#[derive(Args)]
pub(crate) struct SignFiles {
    /// The private key, as for `sign`
    #[arg(long, value_name = "FILE")]
    pub(crate) key: String,
    /// An in-toto statement, which is signed as one
    #[arg(long, value_name = "FILE")]
    pub(crate) statement: Vec<PathBuf>,
    /// Other files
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

/// One image of one platform.
#[derive(Args)]
pub(crate) struct OneImage<O: Args> {
    /// The image: HOST/REPOSITORY[:TAG|@DIGEST] or oci:PATH[:TAG]
    #[arg(value_name = "IMAGE")]
    pub(crate) image: ImageName,
    /// The platform, for example linux/arm64 [default: that of this machine]
    #[arg(long, value_name = "OS/ARCH")]
    pub(crate) platform: Option<Platform>,
    #[command(flatten)]
    pub(crate) registries: Registries,
    #[command(flatten)]
    pub(crate) output: O,
}

/// How registries are spoken to.
#[derive(Args, Clone, Default)]
pub(crate) struct Registries {
    /// A registry without TLS, as HOST[:PORT]; one on this machine need not be named
    #[arg(long, value_name = "HOST", help_heading = REGISTRIES)]
    pub(crate) plain_http: Vec<String>,
    /// A file with certificates (PEM) of registries that the system does not trust
    #[arg(long, value_name = "FILE", help_heading = REGISTRIES)]
    pub(crate) registry_ca: Option<PathBuf>,
}

/// Where the advisories are.
#[derive(Args, Clone)]
pub(crate) struct AdvisoryFolder {
    /// The folder with the advisories [default: vaultyard/advisories in the cache folder]
    #[arg(long = "advisories", value_name = "DIR", env = "VAULTYARD_ADVISORIES", help_heading = REGISTRIES)]
    pub(crate) folder: Option<PathBuf>,
}

/// How findings are shown, and what they come from.
#[derive(Args)]
pub(crate) struct Findings {
    #[command(flatten)]
    pub(crate) advisories: AdvisoryFolder,
    /// The output format
    #[arg(long, short, value_enum, default_value_t = FindingsFormat::Table)]
    pub(crate) output: FindingsFormat,
}

/// A form of findings.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum FindingsFormat {
    /// For eyes.
    Table,
    /// For programs.
    Json,
    /// For programs and eyes.
    Yaml,
    /// For what shows findings beside code (SARIF 2.1.0).
    Sarif,
}

/// What can be done with advisories.
#[derive(Subcommand)]
pub(crate) enum Advisories {
    /// List whose advisories are here, and how old they are
    List {
        #[command(flatten)]
        folder: AdvisoryFolder,
        #[command(flatten)]
        output: Output,
    },
    /// Fetch those that have changed
    #[command(after_help = "\
They come from OSV (osv.dev), CISA (KEV) and FIRST (EPSS).

Examples:
  vaultyard images advisories update
  vaultyard images advisories update Go Debian
  vaultyard images advisories update --from https://mirror.example.com/osv Go")]
    Update {
        /// Whose: Go, Alpine, Debian, Ubuntu, "Red Hat", AlmaLinux, "Rocky Linux", crates.io, KEV, EPSS [default: those
        /// that are here; at first Go, Debian, Alpine, crates.io, KEV and EPSS]
        sources: Vec<Source>,
        /// A copy of OSV's storage
        #[arg(long, value_name = "URL")]
        from: Option<String>,
        #[command(flatten)]
        folder: AdvisoryFolder,
    },
    /// Add advisories from a file: an export, an all.zip of OSV, or a single advisory
    Import {
        /// The file
        file: PathBuf,
        /// Delete all other advisories of the sources in the file
        #[arg(long)]
        replace: bool,
        #[command(flatten)]
        folder: AdvisoryFolder,
    },
    /// Write all of them into one file, for a machine without a network
    Export {
        /// The file
        file: PathBuf,
        #[command(flatten)]
        folder: AdvisoryFolder,
    },
}
