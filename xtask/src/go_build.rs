//! Builds binaries from this repository's Go modules, and caches them by the checksum of their inputs.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use sha2::{Digest, Sha256};

use crate::parts;
use crate::shell::{self, fault, remove, write};

/// A build with one output directory.
pub(crate) struct Build {
    /// The directory name, before the checksum.
    pub name: String,
    /// The progress message: what is being built and how long it takes.
    pub what: String,
    /// The directory of the Go module, below `xtask`.
    pub sources: &'static str,
    /// The input files in that directory.
    pub files: Vec<String>,
    pub packages: &'static [&'static str],
    /// More flags for `go build`.
    pub flags: Vec<String>,
    /// Linker flags.
    pub linked_with: String,
}

/// Omits debug information, which is never used and takes an eighth of the build time.
const WITHOUT_DEBUGGING: [&str; 2] = ["-trimpath", "-gcflags=all=-dwarf=false"];

/// Returns the flags for a program that tests run only briefly. Optimising it would cost more time than it saves.
pub(crate) fn unoptimised() -> Vec<String> {
    vec!["-gcflags=all=-N -l -dwarf=false".to_owned()]
}

/// A completed build.
pub(crate) struct Built {
    pub folder: PathBuf,
    /// The checksum of its inputs.
    pub checksum: String,
}

impl Build {
    /// Returns the binaries, building them unless they are cached.
    pub(crate) fn ready(&self) -> Result<Built, String> {
        let go = parts::go(&self.sources())?;
        let checksum = self.checksum(&go)?;
        let name = format!("{}-{}", self.name, &checksum[..16]);
        let folder = parts::folder().join(name);
        let folder = if is_whole(&folder) { folder } else { self.build(&go, &folder)? };
        Ok(Built { folder, checksum })
    }

    /// Builds the binaries unless they are cached, and installs them where tests look for them.
    pub(crate) fn placed(&self, folder: &str) -> Result<(), String> {
        parts::link(&self.ready()?.folder, folder)
    }

    fn sources(&self) -> PathBuf {
        shell::root().join("xtask").join(self.sources)
    }

    /// Returns the SHA-256 of all build inputs.
    fn checksum(&self, go: &Path) -> Result<String, String> {
        let mut ask = Command::new(go);
        let go = shell::output(ask.current_dir(self.sources()).args([
            "env",
            "GOVERSION",
            "GOOS",
            "GOARCH",
        ]))?;
        let flags = format!("{} {}", self.flags.join(" "), self.linked_with);
        let mut made_of = format!("{}\n{flags}\n", String::from_utf8_lossy(&go));
        for source in &self.files {
            made_of += &format!("{source}\n{}\n", read(&format!("{}/{source}", self.sources))?);
        }
        Ok(Sha256::digest(made_of).iter().map(|byte| format!("{byte:02x}")).collect())
    }

    /// Builds in a temporary directory and renames it when complete.
    fn build(&self, go: &Path, folder: &Path) -> Result<PathBuf, String> {
        let began = Instant::now();
        eprintln!("building {}", self.what);
        clear_broken_off(folder)?;
        // The directory name may contain a version with dots.
        let work = format!("{}.{BUILDING}{}", folder.display(), std::process::id());
        let work = PathBuf::from(work);
        let scratch = work.join("scratch");
        std::fs::create_dir_all(&scratch).map_err(|error| fault(&scratch, &error))?;
        // If xtask is killed, the compiler must not keep running.
        let mut build = Command::new("setpriv");
        build.args(["--pdeathsig", "KILL", "--"]).arg(go).arg("build").args(WITHOUT_DEBUGGING);
        build.args(&self.flags).args(["-ldflags", &self.linked_with, "-o"]).arg(&work);
        // The compiler is faster with less frequent garbage collection.
        let settings = [("CGO_ENABLED", "0"), ("GOWORK", "off"), ("GOGC", "400")];
        build.current_dir(self.sources()).envs(settings).env("GOTMPDIR", &scratch);
        shell::run(build.args(self.packages))
            .map_err(|reason| format!("{reason}\n{}: the build failed", work.display()))?;
        remove(&scratch)?;
        write(&work.join(FINISHED), inventory(&work)?)?;
        remove(folder)?;
        std::fs::rename(&work, folder).map_err(|error| fault(folder, &error))?;
        eprintln!("built in {:.0} s: {}", began.elapsed().as_secs_f64(), folder.display());
        Ok(folder.to_path_buf())
    }
}

/// A file below `xtask`.
pub(crate) fn read(file: &str) -> Result<String, String> {
    let path = shell::root().join("xtask").join(file);
    std::fs::read_to_string(&path).map_err(|error| fault(&path, &error))
}

/// The file that is written last, with the name and length of each program.
const FINISHED: &str = "finished";

/// Returns whether a build is complete and unchanged. A partial copy is rebuilt.
fn is_whole(folder: &Path) -> bool {
    let noted = std::fs::read_to_string(folder.join(FINISHED));
    noted.is_ok_and(|noted| inventory(folder).is_ok_and(|now| now == noted))
}

/// Lists the name and size of each file in the directory, except the marker file.
fn inventory(folder: &Path) -> Result<String, String> {
    let entries = std::fs::read_dir(folder).map_err(|error| fault(folder, &error))?;
    let mut lines = Vec::new();
    for entry in entries {
        let entry = entry.map_err(|error| fault(folder, &error))?;
        let length = entry.metadata().map_err(|error| fault(&entry.path(), &error))?.len();
        let name = entry.file_name().to_string_lossy().into_owned();
        if name != FINISHED {
            lines.push(format!("{name} {length}\n"));
        }
    }
    lines.sort();
    Ok(lines.concat())
}

/// The suffix of a temporary build directory, followed by the builder's PID.
const BUILDING: &str = "building-";

/// Removes the leftovers of interrupted builds.
fn clear_broken_off(folder: &Path) -> Result<(), String> {
    let Some(beside) = folder.parent() else { return Ok(()) };
    for entry in std::fs::read_dir(beside).into_iter().flatten().flatten() {
        let path = entry.path();
        let ending = path.extension().map(|it| it.to_string_lossy().into_owned());
        let builder = ending.as_deref().and_then(|ending| ending.strip_prefix(BUILDING));
        if builder.is_some_and(|id| !Path::new("/proc").join(id).exists()) {
            remove(&path)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn half_a_build_is_not_whole() {
        let folder =
            std::env::temp_dir().join(format!("vaultyard-programs-{}", std::process::id()));
        write(&folder.join("kubelet"), "program").unwrap();
        assert!(!is_whole(&folder), "without its note");
        write(&folder.join(FINISHED), inventory(&folder).unwrap()).unwrap();
        assert!(is_whole(&folder));
        write(&folder.join("kubelet"), "progr").unwrap();
        assert!(!is_whole(&folder), "with a program that was cut off");
        remove(&folder).unwrap();
    }
}
