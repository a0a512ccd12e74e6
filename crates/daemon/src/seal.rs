//! Checks the seal's files before the first server starts. A server that cannot use one would crash-loop.

use std::path::Path;

use vaultyard_model::cluster::{KeyFile, Seal};
use vaultyard_model::{Cluster, Secret};
use vaultyard_runtime::failure::{Advice, Failure};

use crate::error::DaemonError;

/// The length of a raw static key, which may end with any byte.
const RAW_KEY: usize = 32;

/// Refuses a document whose seal names a file that the servers cannot use.
pub fn refuse_unusable(cluster: &Cluster) -> Result<(), Failure> {
    let Some(seal) = cluster.asked_seal() else { return Ok(()) };
    let path_of_seal = if cluster.seal.is_some() { "spec.seal" } else { "spec.formerSeal" };
    for KeyFile { field, path } in seal.files() {
        let content = std::fs::read(path).map(Secret::new).map_err(|error| {
            let (field, file) = (format!("{path_of_seal}.{field}"), path.to_owned());
            DaemonError::SealFileUnreadable { field, file, error }.bad_input()
        })?;
        if matches!(seal, Seal::Transit(transit) if transit.token_file == path) {
            refuse_more_than_a_token(&format!("{path_of_seal}.{field}"), path, content.expose())?;
        }
        let is_text = match seal {
            // A module locks its token after a few wrong PINs, and servers keep retrying.
            Seal::Pkcs11(_) => true,
            Seal::Static(_) => content.expose().len() != RAW_KEY,
            _ => false,
        };
        if is_text && content.expose().ends_with(b"\n") {
            return Err(DaemonError::EndsWithLineBreak(path.to_owned()).bad_input());
        }
    }
    Ok(())
}

/// Refuses a token file with extra content, because the server treats every byte as part of the token.
fn refuse_more_than_a_token(field: &str, path: &Path, content: &[u8]) -> Result<(), Failure> {
    if !content.is_empty() && content.iter().all(u8::is_ascii_graphic) {
        return Ok(());
    }
    Err(DaemonError::NotAToken { field: field.to_owned(), file: path.to_owned() }.bad_input())
}

#[cfg(test)]
mod tests {
    use vaultyard_manifest::{BUILT_IN, Target, parse};

    use super::*;

    #[test]
    fn a_missing_file_or_a_trailing_newline_is_refused_before_a_server_starts() {
        let folder = tempfile::tempdir().unwrap();
        let token = folder.path().join("token");
        let seal = format!(
            "spec: {{seal: {{transit: {{address: 'https://other:8200', keyName: k, tokenFile: {}}}}}}}",
            token.display()
        );
        let cluster = parse("test", format!("{BUILT_IN}{seal}\n"), Target::Local).unwrap();
        let said = |cluster: &Cluster| refuse_unusable(cluster).unwrap_err().message().to_owned();
        assert!(said(&cluster).contains("spec.seal.transit.tokenFile"));
        for wrong in ["", "s.token\n", "s.to ken"] {
            std::fs::write(&token, wrong).unwrap();
            let said = said(&cluster);
            assert!(said.ends_with("contains more than a token"), "{said}");
        }
        std::fs::write(&token, "s.token").unwrap();
        assert!(refuse_unusable(&cluster).is_ok());
    }
}
