//! Keeps a pod's server from starting while the cluster is sealed.
//!
//! Kubelet restarts every server that exits, and one with auto-unseal then unseals automatically. So the configuration
//! is replaced with a named pipe: the next process blocks in `open` (fifo(7)) before it knows its storage or its seal.
//! A missing file would also stop it, but the resulting crash loop would delay the unseal by up to five minutes.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::FileTypeExt;

use rustix::fs::{CWD, FileType, Mode, mknodat};
use rustix::process::Signal;
use vaultyard_durable::{self as durable, absent};

use super::host::marker;
use super::paths::Paths;
use super::process::Process;

/// Returns whether a server that starts now blocks.
pub fn is_closed(paths: &Paths) -> bool {
    fs::metadata(paths.configuration()).is_ok_and(|file| file.file_type().is_fifo())
}

/// Withholds the configuration from the next server. A running one is not affected.
///
/// # Errors
/// Fails on an I/O error. It is safe to retry.
pub fn close(paths: &Paths) -> io::Result<()> {
    if is_closed(paths) {
        return Ok(());
    }
    absent(fs::remove_file(paths.withheld_configuration()))?;
    // A link needs no space on a volume that may be full.
    fs::hard_link(paths.configuration(), paths.withheld_configuration())?;
    install_pipe(paths)
}

/// Atomically puts a named pipe in the place of the configuration.
pub(super) fn install_pipe(paths: &Paths) -> io::Result<()> {
    let pipe = paths.configuration().with_extension("pipe");
    absent(fs::remove_file(&pipe))?;
    mknodat(CWD, &pipe, FileType::Fifo, Mode::from_raw_mode(durable::PRIVATE), 0)?;
    fs::rename(pipe, paths.configuration())
}

/// Puts the configuration back, and passes it to the server that waits for it.
///
/// # Errors
/// Fails on an I/O error. It is safe to retry.
pub fn open(paths: &Paths) -> io::Result<()> {
    if !is_closed(paths) {
        return Ok(());
    }
    let configuration = fs::read(paths.withheld_configuration())?;
    // On Linux, opening a pipe for both reading and writing does not wait for a reader (fifo(7)).
    let mut pipe = File::options().read(true).write(true).open(paths.configuration())?;
    fs::rename(paths.withheld_configuration(), paths.configuration())?;
    pipe.write_all(&configuration)
}

/// Kills the server, if one runs, and waits until it has exited.
///
/// # Errors
/// Fails if the pod's processes cannot be listed.
pub async fn kill_server(paths: &Paths) -> io::Result<()> {
    if let Some(process) = Process::find(&marker(paths))? {
        // This fails only if it has already exited.
        process.signal(Signal::KILL).ok();
        process.ended().await;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use rustix::fs::OFlags;

    use super::*;

    #[test]
    fn a_closed_gate_withholds_the_configuration_until_it_is_opened() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::below(root.path().to_owned());
        fs::create_dir(root.path().join("run")).unwrap();
        fs::write(paths.configuration(), "{}").unwrap();
        close(&paths).unwrap();
        close(&paths).unwrap();
        assert!(is_closed(&paths));
        let flags = OFlags::RDONLY | OFlags::NONBLOCK;
        let mut server =
            File::from(rustix::fs::open(paths.configuration(), flags, Mode::empty()).unwrap());
        let mut text = String::new();
        assert_eq!(server.read_to_string(&mut text).unwrap(), 0);

        open(&paths).unwrap();
        server.read_to_string(&mut text).unwrap();
        assert_eq!((text.as_str(), is_closed(&paths)), ("{}", false));
        assert_eq!(fs::read_to_string(paths.configuration()).unwrap(), "{}");
    }
}
