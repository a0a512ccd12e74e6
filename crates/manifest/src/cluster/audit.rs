//! Converts `spec.audit` to the model.

use vaultyard_model::ClusterName;
use vaultyard_model::cluster::{
    Audit, AuditDevice, AuditFile, AuditHttp, AuditSocket, BatchFormat,
};

use super::{optional, settings};
use crate::document::audit::{self as document, Http, RotatedFile, Socket, Syslog};
use crate::scalar::Misread;

pub(super) fn audit(audit: &document::Audit, name: &ClusterName) -> Result<Audit, Misread> {
    let devices = [
        audit.stdout.as_ref().map(|_| Ok(AuditDevice::Stdout)),
        audit.socket.as_ref().map(socket),
        audit.syslog.as_ref().map(|it| syslog(it, name)),
        audit.http.as_ref().map(http),
    ];
    Ok(Audit {
        file: audit.file.as_ref().map(audit_file).transpose()?.unwrap_or_default(),
        devices: devices.into_iter().flatten().collect::<Result<_, _>>()?,
    })
}

/// Converts the rotation of the audit file.
pub(crate) fn audit_file(file: &RotatedFile) -> Result<AuditFile, Misread> {
    Ok(AuditFile { max_bytes: file.max_size.value()?.0, retain: file.retain })
}

fn socket(Socket { address, ca_bundle }: &Socket) -> Result<AuditDevice, Misread> {
    Ok(AuditDevice::Socket(AuditSocket {
        address: address.value()?,
        ca_bundle: optional(ca_bundle)?,
    }))
}

fn syslog(syslog: &Syslog, name: &ClusterName) -> Result<AuditDevice, Misread> {
    let Syslog { address, ca_bundle, facility, tag } = syslog;
    Ok(AuditDevice::Syslog {
        socket: AuditSocket { address: address.value()?, ca_bundle: optional(ca_bundle)? },
        facility: *facility as u8,
        tag: optional(tag)?.unwrap_or_else(|| name.clone()),
    })
}

fn http(http: &Http) -> Result<AuditDevice, Misread> {
    let headers = http.headers.iter().map(|(name, it)| Ok((name.clone(), settings::source(it)?)));
    Ok(AuditDevice::Http(AuditHttp {
        url: http.url.value()?,
        format: match http.format {
            document::BatchFormat::Json => BatchFormat::Json,
            document::BatchFormat::Ndjson => BatchFormat::Ndjson,
        },
        headers: headers.collect::<Result<_, Misread>>()?,
        ca_bundle: optional(&http.ca_bundle)?,
    }))
}
