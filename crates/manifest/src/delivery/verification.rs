//! Converts a `Verification` to the model.

use serde_json::Value as Json;
use vaultyard_model::verification::{
    Check, CheckLogin, ExpectedAnswer, ExpectedMetric, ExpectedName, Probe, Verification,
};

use super::optional;
use crate::document::verification::{self as document, Login, Method, Request};
use crate::scalar::{FormattedString, Misread};

/// Converts the checks, preserving their order.
pub(crate) fn verification(document: &document::Verification) -> Result<Verification, Misread> {
    let checks = document.spec.checks.iter().map(check).collect::<Result<_, _>>()?;
    Ok(Verification { checks })
}

fn check(written: &document::Check) -> Result<Check, Misread> {
    Ok(Check {
        name: written.name.value()?.as_str().to_owned(),
        login: written.login.as_ref().map(login).transpose()?,
        probe: probe(written)?,
        within: written.within.value()?.0,
        environments: written
            .environments
            .iter()
            .map(FormattedString::value)
            .collect::<Result<_, _>>()?,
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
    if let Some(document::KeyValue { mount, path }) = &check.key_value {
        let path = path.value()?.as_str().to_owned();
        return Ok(Probe::KeyValue { mount: mount.value()?, path });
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
