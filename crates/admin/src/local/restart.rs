//! Hands a running cluster over to the binary that is now at the path of its `up`.

use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::failed;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system;

use super::Local;
use super::start::until_restarted;
use crate::Result;
use crate::guard::perform;

impl Local {
    /// Restarts Vaultyard without stopping a server.
    pub async fn restart(&self, progress: &Progress) -> Result<()> {
        let (control, began) = (self.control()?, std::time::Instant::now());
        let before = control.program().await.map_err(failed)?;
        let restart = async {
            control.exec_new_binary().await?;
            progress.waiting("restarting Vaultyard; the servers keep running");
            until_restarted(&control, &before, progress).await
        };
        let now = perform(self, Operation::Restart, restart).await?;
        let (from, to, took) = (before.version, now.version, began.elapsed().as_secs_f64());
        progress.say(format!(
            "Vaultyard {to} replaced {from} after {took:.1} s; no server was stopped"
        ));
        if now.path != system::own_program() {
            let path = now.path.map_or("the path that `up` was started from".to_owned(), |it| {
                it.display().to_string()
            });
            progress.warn(format!("Warning: the cluster runs the binary at {path}, not this one. To switch, install this one there and restart again."));
        }
        Ok(())
    }

    /// Checks that this binary could take over the cluster.
    pub async fn check_restart(&self) -> Result<()> {
        vaultyard_daemon::restart::check(self.state.as_deref()).await
    }
}
