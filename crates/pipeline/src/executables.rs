//! The files that a release makes servers and checks run. Their digests are part of the release, so that replacing one
//! needs approvals. Plugins are not among them, because the document has their checksums.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use aws_lc_rs::digest::{Context, SHA256};
use vaultyard_delivery::canonical::Digest;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::Seal;
use vaultyard_model::verification::{Probe, Verification};
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Advice, Failure};
use vaultyard_runtime::system;

use crate::PipelineError;

/// Digests by path.
type Digests = BTreeMap<String, Digest>;

/// Returns the digests of a local cluster's server binary and PKCS#11 library. A missing file is left out: only the
/// machine that runs the cluster needs it.
pub(crate) fn for_servers(cluster: &Cluster) -> Digests {
    let library = match cluster.asked_seal() {
        Some(Seal::Pkcs11(seal)) => Some(&seal.library),
        _ => None,
    };
    let files = cluster.servers.binary.iter().chain(library);
    files.filter_map(|file| Some((file.display().to_string(), digest(file).ok()?))).collect()
}

/// Returns the digests of the scripts in `directory` that these checks run, directly or through an interpreter.
pub(crate) fn for_checks(
    verification: &Verification,
    directory: &Path,
) -> Result<Digests, Failure> {
    let is_relative = |word: &String| Path::new(word).is_relative();
    let scripts = verification.checks.iter().filter_map(|check| match &check.probe {
        Probe::Command(words)
            if words.first().is_some_and(|it| is_relative(it) && it.contains('/')) =>
        {
            words.first()
        }
        Probe::Command(words) => {
            words.iter().skip(1).find(|it| is_relative(it) && directory.join(it).is_file())
        }
        _ => None,
    });
    let read = |script: &String| {
        let file = directory.join(script);
        let digest =
            digest(&file).map_err(|error| RuntimeError::Unreadable { file, error }.bad_input())?;
        Ok((script.clone(), digest))
    };
    scripts.map(read).collect()
}

/// Returns the files that are missing or no longer have these digests. Relative paths start at `directory`.
pub(crate) fn changed<'a>(files: &'a Digests, directory: &Path) -> Vec<&'a String> {
    let differs =
        |file: &str, expected| digest(&directory.join(file)).ok().as_ref() != Some(expected);
    files.iter().filter(|(file, expected)| differs(file, expected)).map(|(file, _)| file).collect()
}

/// Returns whether a program and the interpreter in its first line can be run.
pub(crate) fn can_run(program: &str, directory: &Path) -> bool {
    let line = first_line(&directory.join(program));
    let mut words = line.strip_prefix("#!").unwrap_or_default().split_whitespace();
    let interpreter =
        words.find(|it| !it.ends_with("/env") && !it.starts_with('-') && !it.contains('='));
    interpreter.into_iter().chain([program]).all(|it| is_executable(it, directory))
}

fn is_executable(program: &str, directory: &Path) -> bool {
    let path = if program.contains('/') {
        String::new()
    } else {
        system::variable("PATH").unwrap_or_else(|| "/usr/bin:/bin".to_owned())
    };
    path.split(':').any(|it| {
        directory.join(it).join(program).metadata().is_ok_and(|it| it.mode() & 0o111 != 0)
    })
}

/// Returns whether the first line of a script ends with CRLF, which neither the kernel nor a shell accepts.
pub(crate) fn has_crlf(script: &Path) -> bool {
    first_line(script).ends_with("\r\n")
}

fn first_line(script: &Path) -> String {
    let mut line = String::new();
    File::open(script)
        .and_then(|file| BufReader::new(file).read_line(&mut line))
        .map(|_| line)
        .unwrap_or_default()
}

/// Fails unless the files that servers run still have these digests.
pub(crate) fn verify(files: &Digests) -> Result<(), Failure> {
    let changed = changed(files, Path::new("")).pop();
    changed.map_or(Ok(()), |file| Err(PipelineError::FileChanged(PathBuf::from(file)).failed()))
}

/// Returns whether any file's content differs in the second release.
pub(crate) fn are_replaced(before: &Digests, after: &Digests) -> bool {
    after.iter().any(|(file, digest)| before.get(file).is_some_and(|old| old != digest))
}

fn digest(file: &Path) -> io::Result<Digest> {
    let (mut file, mut sum, mut buffer) =
        (File::open(file)?, Context::new(&SHA256), vec![0; 1 << 16]);
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(Digest::from_sum(sum.finish().as_ref())),
            length => sum.update(&buffer[..length]),
        }
    }
}
