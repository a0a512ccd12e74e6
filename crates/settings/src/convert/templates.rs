//! Replaces Bank-Vaults' `${ ... }` templates with references. Their quotes are not YAML, so this precedes parsing.

use std::sync::Arc;

use crate::export::secret_name;
use crate::reference::escape;
use crate::{Diagnostic, Origin};

/// The template functions that read a secret.
const SOURCES: [&str; 6] = ["env", "file", "blob", "awskms", "gcpkms", "vault"];

/// Returns the text with references instead of templates, on the same lines.
pub(super) fn replace(file: &Arc<str>, text: &str, warnings: &mut Vec<Diagnostic>) -> String {
    let mut result = String::new();
    for (line, text) in (1..).zip(escape(text).split_inclusive('\n')) {
        let origin = Origin { file: file.clone(), line, column: 1 };
        let is_comment = text.trim_start().starts_with('#');
        let mut rest = text;
        while let Some((before, after)) = rest.split_once("${").filter(|_| !is_comment) {
            let Some((template, after)) = after.split_once('}') else { break };
            result += before;
            result += &reference(template, &origin, warnings)
                .unwrap_or_else(|| format!("${{{template}}}"));
            rest = after;
        }
        result += rest;
    }
    result
}

fn reference(template: &str, origin: &Origin, warnings: &mut Vec<Diagnostic>) -> Option<String> {
    let (function, argument) = template.trim().split_once(' ')?;
    let argument = argument.trim_matches([' ', '"', '`', '\\', '/']);
    if function == "accessor" {
        return Some(format!("$(accessor {argument})"));
    }
    // The argument of another function may be the encrypted secret.
    let name = match SOURCES.into_iter().find(|source| *source == function)? {
        "env" | "file" => secret_name(argument.split(['"', '`']).next()?),
        _ => format!("{function}-{}", origin.line),
    };
    let message = format!("add the secret {name} to spec.settingsSecrets");
    let hint =
        format!("it replaces a `{function}` template; write the value instead if it is not secret");
    warnings.push(Diagnostic::new(origin, message).hint(hint));
    Some(format!("$(secret {name})"))
}
