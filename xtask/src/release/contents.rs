//! The files that packages include in addition to the binary, most of which the binary generates.

use std::path::Path;
use std::process::Command;

use super::VERSION;
use super::program::Program;
use crate::image::layer::{self, Entry, Packing};
use crate::shell::{self, fault};

/// Shells, the names of their completions in the archive, and where each shell looks for them.
const COMPLETIONS: [(&str, &str, &str); 3] = [
    ("bash", "vaultyard.bash", "usr/share/bash-completion/completions/vaultyard"),
    ("zsh", "_vaultyard", "usr/share/zsh/vendor-completions/_vaultyard"),
    ("fish", "vaultyard.fish", "usr/share/fish/vendor_completions.d/vaultyard.fish"),
];

/// The supporting files of a package.
pub(super) struct Contents {
    /// The compression level.
    pub(super) packing: Packing,
    /// The CRDs.
    pub(super) definition: Vec<u8>,
    /// The systemd unit for any cluster.
    pub(super) unit: Vec<u8>,
    /// The licence.
    pub(super) licence: Vec<u8>,
    /// Completions and manual pages.
    pub(super) documentation: Vec<Page>,
}

/// A file of completions, or a manual page.
pub(super) struct Page {
    /// Its path in the archive.
    archived: String,
    /// Its path on a system where the program is installed.
    pub(super) installed: String,
    /// Its contents.
    pub(super) content: Vec<u8>,
}

impl Contents {
    /// Generates the files by running `program`, which must be built for the host.
    pub(super) fn for_binary(program: &Path, packing: Packing) -> Result<Self, String> {
        let read = |path: &Path| std::fs::read(path).map_err(|error| fault(path, &error));
        let mut documentation = Vec::new();
        for (shell, name, installed) in COMPLETIONS {
            documentation.push(Page {
                archived: format!("completions/{name}"),
                installed: installed.to_owned(),
                content: shell::output(Command::new(program).args(["completions", shell]))?,
            });
        }
        let pages = shell::root().join("target/manual-pages");
        shell::remove(&pages)?;
        shell::output(Command::new(program).arg("manual-pages").arg(&pages))?;
        for page in std::fs::read_dir(&pages).map_err(|error| fault(&pages, &error))? {
            let page = page.map_err(|error| fault(&pages, &error))?;
            let name = page.file_name().to_string_lossy().into_owned();
            documentation.push(Page {
                archived: format!("man/man1/{name}"),
                installed: format!("usr/share/man/man1/{name}"),
                content: read(&page.path())?,
            });
        }
        // The unit contains the binary's path, which must be the installed one.
        let unit = shell::output(Command::new(program).args(["render", "--template"]))?;
        let unit = String::from_utf8_lossy(&unit);
        let unit = unit.replace(&program.display().to_string(), "/usr/bin/vaultyard").into_bytes();
        let definition = shell::output(Command::new(program).args(["render", "--definition"]))?;
        Ok(Self {
            packing,
            definition,
            unit,
            licence: read(&shell::root().join("LICENSE"))?,
            documentation,
        })
    }

    /// Returns the name and contents of the relocatable archive.
    pub(super) fn archive(&self, program: &Program) -> Result<(String, Vec<u8>), String> {
        let name = format!("vaultyard-{VERSION}-linux-{}", program.architecture.name());
        let file = |path: &str, content: &[u8], mode| {
            Entry::with_mode(&format!("{name}/{path}"), content.to_vec(), mode)
        };
        let mut entries =
            vec![file("vaultyard", &program.bytes, 0o755), file("LICENSE", &self.licence, 0o644)];
        let documentation = self.documentation.iter();
        entries.extend(documentation.map(|page| file(&page.archived, &page.content, 0o644)));
        let packed = layer::pack(&entries, self.packing);
        let packed = packed.map_err(|error| format!("{name}.tar.gz: {error}"))?;
        Ok((format!("{name}.tar.gz"), packed.compressed))
    }
}
