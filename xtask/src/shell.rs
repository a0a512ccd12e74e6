//! Running other programs, and finding files of the checkout.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use signal_hook::consts::{SIGINT, SIGTERM};

/// The root of the checkout.
pub(crate) fn root() -> PathBuf {
    let own = Path::new(env!("CARGO_MANIFEST_DIR"));
    own.parent().unwrap_or(own).to_path_buf()
}

/// The cargo that runs this program.
pub(crate) fn cargo() -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.current_dir(root());
    command
}

/// Returns the path of this program.
pub(crate) fn xtask() -> Result<PathBuf, String> {
    // The kernel's link to the executable breaks if cargo replaces the file during a run.
    let path = std::env::args_os().next().and_then(|it| std::path::absolute(it).ok());
    path.ok_or_else(|| "cannot find the path of xtask".to_owned())
}

/// Returns whether SIGINT or SIGTERM has arrived. After the first call, they no longer terminate the process.
pub(crate) fn is_interrupted() -> bool {
    static FLAG: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| {
        let flag = Arc::default();
        for signal in [SIGINT, SIGTERM] {
            let _ = signal_hook::flag::register(signal, Arc::clone(&flag));
        }
        flag
    });
    FLAG.load(Ordering::Relaxed)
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

/// Replaces `link` with a symbolic link to `target`, unless it is one.
pub(crate) fn link(target: &Path, link: &Path) -> Result<(), String> {
    if link.read_link().is_ok_and(|it| it == target) {
        return Ok(());
    }
    remove(link)?;
    std::fs::create_dir_all(link.parent().unwrap_or(link))
        .and_then(|()| std::os::unix::fs::symlink(target, link))
        .map_err(|error| fault(link, &error))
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
