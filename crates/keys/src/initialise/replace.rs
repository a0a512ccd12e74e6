//! Executes the steps that restart a server, remove it from raft and remove its data.

use vaultyard_model::port::host::Signal;

use super::Unsealer;
use super::execute::{lasting, passing};
use super::seen::Trouble;
use super::step::Wipe;

impl Unsealer {
    pub(super) async fn restart(&mut self, fault: &Wipe) -> Result<(), Trouble> {
        let restarted = self.ports.host.restart(Signal::Kill, &describe(fault)).await;
        restarted.map_err(|error| passing(error.to_string()))?;
        self.forget_symptoms();
        self.memory.restarted_for = Some(fault.clone());
        Ok(())
    }

    pub(super) async fn remove_peer(&mut self) -> Result<(), Trouble> {
        let Some(operator) = &self.ports.operator else {
            return Err(lasting("no credentials to remove a raft peer"));
        };
        let why = "it is removed from the raft configuration before its data is removed";
        let killed = self.ports.host.restart(Signal::Kill, why).await;
        killed.map_err(|error| passing(error.to_string()))?;
        let removed = operator.remove_peer(&self.subject.server).await;
        removed.map_err(|error| passing(error.to_string()))
    }

    pub(super) async fn wipe(&mut self, fault: &Wipe) -> Result<(), Trouble> {
        let safe = match fault {
            Wipe::LostAnswer(_) => "it holds no data yet",
            _ => "a restart did not help, and the cluster is active without it",
        };
        let wiped = self.ports.host.wipe(&format!("{}; {safe}", describe(fault))).await;
        wiped.map_err(|error| passing(error.to_string()))?;
        self.forget_symptoms();
        self.memory.restarted_for = None;
        if let Wipe::LostAnswer(intent) = fault {
            self.memory.wiped = Some(intent.clone());
        }
        Ok(())
    }

    /// Clears the symptoms, so that the new process has to show the fault again.
    fn forget_symptoms(&mut self) {
        self.memory.refused = None;
        self.memory.given = None;
        self.memory.unanswered = 0;
        self.memory.idle_since = None;
        self.memory.uninitialised_since = None;
        self.memory.join_requested_at = None;
        self.memory.challenge_failed = false;
        self.memory.outside_since = None;
    }
}

fn describe(fault: &Wipe) -> String {
    match fault {
        Wipe::LostAnswer(intent) => {
            format!("the response to its initialisation, {intent}, was lost")
        }
        Wipe::ForeignData => "its data is encrypted with other keys".to_owned(),
        Wipe::TakenOut => "it was removed from raft".to_owned(),
        Wipe::HalfJoined => "it is stuck while joining or unsealing".to_owned(),
    }
}
