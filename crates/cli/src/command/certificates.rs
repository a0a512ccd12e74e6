//! `vaultyard certificates`

mod csr;

use super::resumable;
use crate::arguments::{Certificates, CertificatesCommand, Common};
use crate::output;
use std::process::ExitCode;
use vaultyard_admin::certificates::{Goal, renew};
use vaultyard_api::ListedCertificate;
use vaultyard_runtime::failure::Failure;

pub(super) async fn run(common: &Common, arguments: Certificates) -> Result<ExitCode, Failure> {
    let admin = &*common.admin();
    match arguments.command {
        None => {
            output::print(arguments.output.output, &admin.list_certificates().await?, |rows| {
                show(rows)
            })?
        }
        Some(CertificatesCommand::Csr(csr)) => return csr::run(common, &csr),
        Some(CertificatesCommand::Renew { timeout }) => {
            resumable(common, async |progress| renew(admin, timeout, progress).await).await?
        }
        Some(CertificatesCommand::RestoreCa { new, yes }) => {
            let plan = admin.plan_ca_restore(new).await?;
            output::confirm_plan(
                common,
                &plan.warning(),
                &admin.cluster_name().await?,
                yes.as_deref(),
                1,
            )?;
            resumable(common, async |progress| admin.restore_ca(&plan, progress).await).await?;
        }
        Some(CertificatesCommand::RotateCa { finish, abort }) => {
            let goal = Goal::from_flags(finish, abort);
            if let Some(roots) =
                resumable(common, async |progress| admin.rotate_ca(goal, progress).await).await?
            {
                output::data(format!(
                    "Both root certificates are in {roots}.\nDistribute them to clients that have a copy of the root, \
                     then run `vaultyard certificates rotate-ca --finish`."
                ))?;
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn show(rows: &[ListedCertificate]) -> String {
    let row = |row: &ListedCertificate| {
        let served = match (row.served, &row.error) {
            (None, _) => "-".to_owned(),
            (Some(true), _) => "yes".to_owned(),
            (_, Some(error)) => format!("no: {error}"),
            (Some(false), None) => "no: an older one".to_owned(),
        };
        vec![
            row.holder.clone(),
            // An ACME certificate may have no subject.
            if row.subject.is_empty() { "-".to_owned() } else { row.subject.clone() },
            row.issuer.clone(),
            row.serial.clone(),
            row.days_left.to_string(),
            served,
            row.sans.join(" "),
        ]
    };
    let headings = ["HOLDER", "SUBJECT", "ISSUER", "SERIAL", "DAYS LEFT", "SERVED", "NAMES"];
    output::table(&headings, rows.iter().map(row).collect())
}
