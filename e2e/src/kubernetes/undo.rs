//! Reverts changes to shared resources, even if the test fails.

use std::process::Command;

use super::Machines;
use crate::home::Said;

/// A guard that reverts a change to the nodes when dropped.
#[derive(Debug)]
pub struct Undo<'a> {
    command: Command,
    _machines: &'a Machines,
}

impl<'a> Undo<'a> {
    /// Creates a guard that runs `kubectl` with these arguments.
    ///
    /// # Panics
    /// Without exclusive use of the nodes.
    #[must_use]
    #[track_caller]
    pub fn new(machines: &'a Machines, words: &[impl AsRef<str>]) -> Self {
        let mut kubectl = Command::new("kubectl");
        kubectl.args(words.iter().map(AsRef::as_ref));
        Self::by(machines, kubectl)
    }

    #[track_caller]
    pub(super) fn by(machines: &'a Machines, command: Command) -> Self {
        assert!(matches!(machines, Machines::Own(_)), "others use these machines");
        Self { command, _machines: machines }
    }
}

impl Drop for Undo<'_> {
    fn drop(&mut self) {
        let said = Said::from_command(&mut self.command);
        if said.code != Some(0) {
            eprintln!("not taken back: {:?}: {}", self.command, said.stderr);
        }
    }
}
