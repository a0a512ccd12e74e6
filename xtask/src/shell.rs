//! Running other programs, and finding files of the checkout.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};

/// The root of the checkout.
pub(crate) fn root() -> PathBuf {
    let own = Path::new(env!("CARGO_MANIFEST_DIR"));
    own.parent().unwrap_or(own).to_path_buf()
}

/// The cargo that runs this program.
pub(crate) fn cargo() -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    // Test binaries get this variable, and some of them run builds: see `test/slowest.rs`.
    command.current_dir(root()).env_remove("RUSTC_BOOTSTRAP");
    command
}

/// Runs it with its output on the terminal.
pub(crate) fn run(command: &mut Command) -> Result<(), String> {
    let status = command.status().map_err(|error| not_started(command, &error))?;
    if status.success() { Ok(()) } else { Err(failed(status, command)) }
}

/// Formats the error for a failed command.
pub(crate) fn failed(status: ExitStatus, command: &Command) -> String {
    format!("failed ({status}): {}", line(command))
}

/// Runs it quietly; on failure its whole output becomes the error.
pub(crate) fn output(command: &mut Command) -> Result<Vec<u8>, String> {
    let done = command.output().map_err(|error| not_started(command, &error))?;
    if done.status.success() {
        return Ok(done.stdout);
    }
    let said = [done.stdout, done.stderr].concat();
    let said = String::from_utf8_lossy(&said);
    Err(format!("failed ({}): {}\n{said}", done.status, line(command)))
}

fn not_started(command: &Command, error: &std::io::Error) -> String {
    format!("cannot start {}: {error}", command.get_program().display())
}

/// The command as one would type it.
fn line(command: &Command) -> String {
    let words = std::iter::once(command.get_program()).chain(command.get_args());
    words.map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ")
}

/// Formats an I/O error with its path.
pub(crate) fn fault(path: &Path, error: &std::io::Error) -> String {
    format!("{}: {error}", path.display())
}

/// Writes a file, creating its parent directories.
pub(crate) fn write(path: &Path, content: impl AsRef<[u8]>) -> Result<(), String> {
    let folder = path.parent().unwrap_or(path);
    std::fs::create_dir_all(folder)
        .and_then(|()| std::fs::write(path, content))
        .map_err(|error| fault(path, &error))
}

/// Removes a file or a directory tree. Succeeds if it does not exist.
pub(crate) fn remove(path: &Path) -> Result<(), String> {
    let removed = match path.symlink_metadata() {
        Ok(found) if found.is_dir() => std::fs::remove_dir_all(path),
        Ok(_) => std::fs::remove_file(path),
        Err(error) => Err(error),
    };
    match removed {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(fault(path, &error)),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_that_is_removed_twice_is_a_fault() {
        let folder = std::env::temp_dir().join(format!("vaultyard-shell-{}", std::process::id()));
        write(&folder.join("a/b"), "c").unwrap();
        assert_eq!(remove(&folder), Ok(()));
        assert_eq!(remove(&folder), Ok(()));
    }
}
