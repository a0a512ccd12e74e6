//! Servers started by a previous binary in this process, before an execve(2). They are still its children, so the
//! kernel kills them with it and reports their exit status.

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

use rustix::io::retry_on_intr;
use rustix::process::{
    Pid, PidfdFlags, Signal, WaitId, WaitIdOptions, WaitIdStatus, pidfd_open, pidfd_send_signal,
    waitid,
};
use tokio::sync::watch;

use super::leftover::{Leftover, leftovers};
use crate::Paths;

/// A child that a previous binary started. It is killed on drop.
#[derive(Debug)]
pub(super) struct Inherited {
    handle: OwnedFd,
    ended: watch::Receiver<Option<ExitStatus>>,
}

/// Returns this state directory's unsupervised servers that are children of this process.
///
/// # Errors
/// Fails on a file system error.
pub fn inherited(paths: &Paths) -> io::Result<Vec<Leftover>> {
    let mut all = leftovers(paths)?;
    all.retain(|leftover| is_child(leftover.identity.pid));
    Ok(all)
}

/// Returns whether `pid` is a child of this process, without reaping it.
fn is_child(pid: u32) -> bool {
    let look = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
    raw(pid).is_some_and(|pid| waitid(WaitId::Pid(pid), look).is_ok())
}

fn raw(pid: u32) -> Option<Pid> {
    i32::try_from(pid).ok().and_then(Pid::from_raw)
}

impl Inherited {
    /// Adopts a child and waits for it on a thread: tokio waits only for children that it spawned.
    pub(super) fn from_pid(pid: u32) -> io::Result<Self> {
        let pid = raw(pid).ok_or(io::ErrorKind::NotFound)?;
        let handle = pidfd_open(pid, PidfdFlags::empty())?;
        let (exit_tx, ended) = watch::channel(None);
        std::thread::Builder::new().name("server-end".to_owned()).spawn(move || {
            let status = retry_on_intr(|| waitid(WaitId::Pid(pid), WaitIdOptions::EXITED));
            exit_tx.send_replace(status.ok().flatten().as_ref().map(exit_status));
        })?;
        Ok(Self { handle, ended })
    }

    /// Waits for the child to exit.
    pub(super) async fn wait(&self) -> io::Result<ExitStatus> {
        let mut ended = self.ended.clone();
        let status = ended.wait_for(Option::is_some).await;
        let status = status.ok().and_then(|status| *status);
        status.ok_or_else(|| io::Error::other("the process was already reaped"))
    }
}

impl Drop for Inherited {
    fn drop(&mut self) {
        // This fails only if it has already exited.
        pidfd_send_signal(&self.handle, Signal::KILL).ok();
    }
}

/// Converts to [`ExitStatus`], which understands only the wait(2) encoding.
fn exit_status(status: &WaitIdStatus) -> ExitStatus {
    let code = status.exit_status().map(|code| (code & 0xff) << 8);
    ExitStatus::from_raw(code.or_else(|| status.terminating_signal()).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[tokio::test]
    #[expect(clippy::zombie_processes, reason = "the code under test reaps them")]
    async fn the_exit_of_an_inherited_child_is_reported() {
        for (script, expected) in [("exit 3", (Some(3), None)), ("kill -TERM $$", (None, Some(15)))]
        {
            let child = Command::new("sh").args(["-c", script]).spawn().unwrap();
            assert!(is_child(child.id()));
            let status = Inherited::from_pid(child.id()).unwrap().wait().await.unwrap();
            assert_eq!((status.code(), status.signal()), expected);
            assert!(!is_child(child.id()), "it is laid to rest");
        }
        assert!(!is_child(1));
    }
}
