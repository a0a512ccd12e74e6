//! Converts a `Verification` to the model.

use std::time::Duration;

use serde_json::Value as Json;
use vaultyard_model::verification::{
    Check, CheckLogin, ExpectedAnswer, ExpectedMetric, ExpectedName, KvVersion, Probe, Verification,
};

use super::optional;
use crate::document::verification::{self as document, Login, Method, Request};
use crate::scalar::{FormattedString, Misread};

/// The default time limit of an attempt.
const WITHIN: Duration = Duration::from_secs(10);
/// The default time limit of an attempt that runs a command.
const COMMAND_WITHIN: Duration = Duration::from_secs(60);

/// Converts the checks, preserving their order.
pub(crate) fn verification(document: &document::Verification) -> Result<Verification, Misread> {
    let checks = document.spec.checks.iter().map(check).collect::<Result<_, _>>()?;
    Ok(Verification { checks })
}

fn check(written: &document::Check) -> Result<Check, Misread> {
    let within = if written.command.is_some() { COMMAND_WITHIN } else { WITHIN };
    Ok(Check {
        name: written.name.value()?.as_str().to_owned(),
        login: written.login.as_ref().map(login).transpose()?,
        probe: probe(written)?,
        within: optional(&written.within)?.map_or(within, |period| period.0),
        retries: written.retries,
        environments: written
            .environments
            .iter()
            .map(FormattedString::value)
            .collect::<Result<_, _>>()?,
        in_rehearsal: written.in_rehearsal,
    })
}

/// Converts the selected login. Validation has ensured that exactly one is set.
fn login(login: &Login) -> Result<CheckLogin, Misread> {
    if let Some(file) = &login.token_file {
        return Ok(CheckLogin::Token { file: file.value()? });
    }
    if let Some(document::Userpass { mount, user, password_file }) = &login.userpass {
        let user = user.value()?.as_str().to_owned();
        let (mount, password_file) = (mount.value()?, password_file.value()?);
        return Ok(CheckLogin::Userpass { mount, user, password_file });
    }
    if let Some(document::AppRole { mount, role_id_file, secret_id_file }) = &login.approle {
        let (role_id_file, secret_id_file) = (role_id_file.value()?, secret_id_file.value()?);
        return Ok(CheckLogin::AppRole { mount: mount.value()?, role_id_file, secret_id_file });
    }
    if let Some(document::Cert { mount, role, certificate_file, key_file }) = &login.cert {
        return Ok(CheckLogin::Certificate {
            mount: mount.value()?,
            role: optional(role)?.map(|role| role.as_str().to_owned()),
            certificate_file: certificate_file.value()?,
            key_file: key_file.value()?,
        });
    }
    if let Some(document::Jwt { mount, role, token_file }) = &login.jwt {
        let (role, token_file) = (role.value()?.to_string(), token_file.value()?);
        return Ok(CheckLogin::Jwt { mount: mount.value()?, role, token_file });
    }
    let allowed = "tokenFile, userpass, approle, cert or jwt".to_owned();
    Err(Misread { text: "an empty login".to_owned(), allowed })
}

fn probe(check: &document::Check) -> Result<Probe, Misread> {
    if let Some(document::KeyValue { mount, path, version }) = &check.key_value {
        let path = path.value()?.as_str().to_owned();
        let version = version.map(|it| if it == 1 { KvVersion::V1 } else { KvVersion::V2 });
        return Ok(Probe::KeyValue { mount: mount.value()?, path, version });
    }
    if let Some(document::TransitKey { mount, key }) = &check.transit {
        let key = key.value()?.as_str().to_owned();
        return Ok(Probe::Transit { mount: mount.value()?, key });
    }
    if let Some(certificate) = &check.served_certificate {
        return Ok(Probe::ServedCertificate { valid_for: certificate.valid_for.value()?.0 });
    }
    if let Some(document::Resolves { name, server, network }) = &check.dns {
        let (server, network) = (optional(server)?, optional(network)?);
        return Ok(Probe::Dns(ExpectedName { name: name.value()?, server, network }));
    }
    if let Some(document::Metric { name, minimum, maximum }) = &check.metric {
        let name = name.value()?.to_string();
        return Ok(Probe::Metric(ExpectedMetric { name, least: *minimum, most: *maximum }));
    }
    if let Some(words) = &check.command {
        return Ok(Probe::Command(words.clone()));
    }
    Ok(match &check.request {
        Some(wanted) => Probe::Request(request(wanted)?),
        None => Probe::Login,
    })
}

fn request(request: &Request) -> Result<ExpectedAnswer, Misread> {
    Ok(ExpectedAnswer {
        method: request.method.as_str().to_owned(),
        path: request.path.value()?.0,
        body: request.body.as_ref().map(|body| Json::from(body.clone()).to_string()),
        status: request.expect.status,
        error: optional(&request.expect.error)?.map(|error| error.as_str().to_owned()),
    })
}

impl Method {
    /// Returns the HTTP method name.
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Get => "GET",
            Self::List => "LIST",
            Self::Post => "POST",
            Self::Put => "PUT",
            Self::Delete => "DELETE",
        }
    }
}
