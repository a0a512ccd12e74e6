//! Runs one step of a CA rotation in a state directory.

use vaultyard_certificates::Folder;
use vaultyard_certificates::authority::rotation::{self, Asked, Step};
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::identities;
use vaultyard_runtime::system::{SystemClock, SystemRandom};

use crate::certificates;
use crate::state::LocalState;

/// Runs the step. The caller holds the lock of the state directory.
pub fn advance(known: &LocalState, asked: &Asked) -> Result<(), Failure> {
    let (cluster, now) = (&known.document.cluster, SystemClock.now());
    let given = match asked.step {
        Step::Begin => identities::given_authority(cluster, now)?,
        _ => None,
    };
    let mut folder = Folder::new(known.state.paths().pki().join("ca"));
    let needed = certificates::needed(cluster, &known.layout);
    let name_and_leaves = (&cluster.name, needed.as_slice());
    rotation::advance(&mut folder, asked, given.as_ref(), name_and_leaves, &SystemRandom, now)
        .map_err(failed)
}
