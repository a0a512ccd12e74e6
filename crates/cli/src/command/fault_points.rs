//! `vaultyard fault-points`, available in test builds

use std::process::ExitCode;

use vaultyard_controllers::cluster::rolling;
use vaultyard_daemon::rollout;
use vaultyard_keys::access::step::Step;
use vaultyard_keys::{fault, initialise, rekey};
use vaultyard_runtime::failure::Failure;

use crate::arguments::{Steps, Target};
use crate::output;

/// Prints every fault point that the procedure reaches, one per line.
pub(crate) fn list(target: Target, of: Steps) -> Result<ExitCode, Failure> {
    // Fault points are tested with OpenBao, whose audit device is set in its configuration.
    let is_here = |step: &Step| match step {
        Step::EnableAudit => false,
        // A new cluster has just written them.
        Step::RenewRoles => false,
        Step::AllowServiceAccounts => target == Target::Kubernetes,
        _ => true,
    };
    let here = Step::ALL.into_iter().filter(is_here);
    let access = here.map(|step| ("access", step.name()));
    let steps: Vec<_> = match of {
        Steps::Rekey => rekey::STEPS.map(|step| ("rekey", step)).into(),
        Steps::Rollout => {
            let steps: &[&str] = match target {
                Target::Local => &rollout::STEPS,
                Target::Kubernetes => &rolling::points::STEPS,
            };
            steps.iter().map(|step| ("rollout", *step)).collect()
        }
        Steps::Unsealers => {
            let keys = initialise::step::Step::ALL_NAMES.map(|step| ("keys", step));
            keys.into_iter().chain(access).collect()
        }
    };
    for (area, step) in steps {
        for point in fault::points(area, step) {
            output::data(point)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}
