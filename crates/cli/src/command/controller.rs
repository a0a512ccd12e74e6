//! `vaultyard controller`

use std::process::ExitCode;

use rustix::process::{DumpableBehavior, set_dumpable_behavior};
use vaultyard_controllers::{
    audit, ca_backup, certificates, cluster, images, key_commands, key_store, open_snapshot,
    prepare, prover, proxy, reads, receiving, server_metrics, services, transfer, unsealer,
};
use vaultyard_runtime::failure::{Failure, cannot};
use vaultyard_runtime::logging;

use super::wait;
use crate::arguments::Controller;

pub(super) fn run(verbose: u8, controller: Controller) -> Result<ExitCode, Failure> {
    logging::in_pod(verbose);
    // The server and its unsealer share a user and a PID namespace. Without this, a compromised server could read the
    // unsealer's memory and, through /proc/PID/root, the keys that only the unsealer mounts.
    set_dumpable_behavior(DumpableBehavior::NotDumpable)
        .map_err(cannot("make", "this process non-dumpable"))?;
    let ended = match controller {
        Controller::Prepare => wait(prepare::run()),
        Controller::Unsealer => wait(unsealer::run()),
        Controller::GenerateRoot => wait(key_commands::generate_root()),
        Controller::Adopt => wait(key_store::adopt()),
        Controller::RepairLogin => wait(key_commands::repair_login()),
        Controller::ReceiveSnapshot { bytes } => wait(receiving::receive(bytes)),
        Controller::OpenSnapshot { name } => wait(open_snapshot::run(&name)),
        Controller::DownloadSnapshot { name } => wait(transfer::download(&name)),
        Controller::UploadSnapshot { bytes } => wait(transfer::upload(bytes)),
        Controller::CaBackup => wait(ca_backup::print()),
        Controller::Probe { component, bytes } => wait(services::print(&component, bytes)),
        Controller::Reads => reads::print(),
        Controller::Audit { from, tail } => audit::print(from, tail),
        Controller::Metrics => wait(server_metrics::print()),
        Controller::Prover => wait(prover::run()),
        Controller::Proxy => wait(proxy::run()),
        Controller::Certificates => wait(certificates::run()),
        Controller::Cluster => wait(cluster::run()),
        Controller::Images => wait(images::run()),
    };
    ended.map(|()| ExitCode::SUCCESS)
}
