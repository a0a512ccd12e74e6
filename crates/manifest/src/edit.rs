//! Edits a single value in a document, preserving comments, order and formatting.

use vaultyard_model::{Cluster, Namespace, Version};

use crate::finding::At;
use crate::kind::DocumentKind;
use crate::node::{Node, Value};
use crate::source::Source;
use crate::{Findings, Target, parse, stream, yaml};

/// The path of the object that holds the version.
const SERVERS: &str = "spec.servers";

/// An error from editing a document.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EditError {
    /// The document was already invalid.
    #[error(transparent)]
    Wrong(#[from] Findings),
    /// The document's layout has no unambiguous place for the value.
    #[error("cannot set the {what} in {file} automatically: set {path} manually")]
    NoPlace {
        /// The file name.
        file: String,
        /// The name of the value.
        what: &'static str,
        /// The path of the field.
        path: &'static str,
    },
    /// The document specifies a different namespace.
    #[error("cannot use namespace {asked:?}: {file} sets metadata.namespace to {written:?}")]
    OtherNamespace {
        /// The file name.
        file: String,
        /// The namespace in the document.
        written: String,
        /// The requested namespace.
        asked: String,
    },
}

/// Returns the document with the server version changed. Re-parses it to verify that nothing else changed.
///
/// # Errors
/// Fails if the document is invalid, or its layout does not allow the edit.
pub fn with_version(
    file: &str,
    text: &str,
    version: &Version,
    target: Target,
) -> Result<String, EditError> {
    let mut wanted = parse(file, text, target)?;
    wanted.servers.version = version.clone();
    let edited = edited(file, text, target, &wanted, |root, only| {
        edit(root, version).or_else(|| appended(root, version).filter(|_| only))
    })?;
    let (what, path) = ("version", "spec.servers.version");
    edited.ok_or_else(|| EditError::NoPlace { file: file.to_owned(), what, path })
}

/// Returns the document with this namespace, unchanged if it already specifies it.
///
/// # Errors
/// Fails if the document is invalid, specifies a different namespace, or its layout does not allow the edit.
pub fn with_namespace(
    file: &str,
    text: &str,
    namespace: &Namespace,
    target: Target,
) -> Result<String, EditError> {
    let mut wanted = parse(file, text, target)?;
    let before = std::mem::replace(&mut wanted.namespace, namespace.clone());
    let mut says_so = false;
    let edited = edited(file, text, target, &wanted, |root, _| {
        says_so = root.at_path("metadata.namespace").is_some();
        let Value::Map(entries) = &root.at_path("metadata")?.value else { return None };
        let first = entries.first().filter(|_| !says_so)?;
        Some(Edit::Before(first.at, &["namespace"], namespace.as_str().to_owned()))
    })?;
    match edited {
        Some(text) => Ok(text),
        None if says_so && before == *namespace => Ok(text.to_owned()),
        None if says_so => Err(EditError::OtherNamespace {
            file: file.to_owned(),
            written: before.as_str().to_owned(),
            asked: namespace.as_str().to_owned(),
        }),
        None => {
            let (what, path) = ("namespace", "metadata.namespace");
            Err(EditError::NoPlace { file: file.to_owned(), what, path })
        }
    }
}

/// Returns the edited document if it parses to exactly `wanted`. The second argument of `edit` is whether the file has
/// only one document.
fn edited(
    file: &str,
    text: &str,
    target: Target,
    wanted: &Cluster,
    edit: impl FnOnce(&Node, bool) -> Option<Edit>,
) -> Result<Option<String>, Findings> {
    let source = Source::new(file, text.as_bytes())?;
    let yaml::Read { documents, .. } = yaml::read(&source)?;
    let chosen = stream::document(&source, &documents, DocumentKind::Cluster, &mut Vec::new());
    let edit = chosen.and_then(|chosen| edit(chosen.root, chosen.number.is_none()));
    let edited = edit.and_then(|edit| edit.made_in(source.text()));
    Ok(edited.filter(|text| parse(file, text, target).is_ok_and(|declared| declared == *wanted)))
}

/// A text edit.
enum Edit {
    /// Replaces the value at this position.
    Instead(At, String),
    /// Inserts a value under these keys, before the entry at this position: inline in a flow map, or on its own line.
    Before(At, &'static [&'static str], String),
    /// Appends to the end.
    Behind(String),
}

fn edit(root: &Node, version: &Version) -> Option<Edit> {
    if let Some(written) = root.at_path(&format!("{SERVERS}.version")) {
        return Some(Edit::Instead(written.at, version.to_string()));
    }
    // Kubernetes stores no spec for a document that has only defaults.
    let is_null = |spec: &&Node| matches!(&spec.value, Value::Plain(text) if text == "null");
    if let Some(spec) = root.at_path("spec").filter(is_null) {
        return Some(Edit::Instead(
            spec.at,
            format!(r#"{{"servers": {{"version": "{version}"}}}}"#),
        ));
    }
    let first = |path: &str| match &root.at_path(path)?.value {
        Value::Map(entries) => Some(entries.first()?.at),
        _ => None,
    };
    let within_servers =
        first(SERVERS).map(|at| Edit::Before(at, &["version"], version.to_string()));
    // The existing entries may be in a flow map, where line breaks have no meaning.
    let within_spec =
        || first("spec").map(|at| Edit::Before(at, &["servers", "version"], version.to_string()));
    within_servers.or_else(|| match root.at_path(SERVERS) {
        Some(_) => None,
        None => within_spec(),
    })
}

fn appended(root: &Node, version: &Version) -> Option<Edit> {
    let spec = format!("spec:\n  servers:\n    version: {version}\n");
    root.at_path("spec").is_none().then_some(Edit::Behind(spec))
}

impl Edit {
    /// Applies the edit to the text.
    fn made_in(self, text: &str) -> Option<String> {
        match self {
            Self::Instead(at, new) => {
                let begin = offset(text, at)?;
                let old: String = text[begin..].chars().take(at.width).collect();
                let quote = old.chars().next().filter(|first| matches!(first, '\'' | '"'));
                let quote = quote.map(String::from).unwrap_or_default();
                let (before, after) = (&text[..begin], &text[begin + old.len()..]);
                Some(format!("{before}{quote}{new}{quote}{after}"))
            }
            Self::Before(at, keys, value) => {
                // JSON stays JSON.
                let (quote, comma) =
                    if text.trim_start().starts_with('{') { ("\"", ",") } else { ("", "") };
                let keys: Vec<_> =
                    keys.iter().map(|key| format!("{quote}{key}{quote}: ")).collect();
                let new = format!(
                    "{}{quote}{value}{quote}{}",
                    keys.join("{"),
                    "}".repeat(keys.len() - 1)
                );
                let begin = offset(text, at)?;
                let (before, after) = text.split_at(begin);
                let line = before.rsplit('\n').next()?;
                let blank = line.chars().all(|c| c == ' ');
                let between = if blank { format!("{comma}\n{line}") } else { ", ".to_owned() };
                Some(format!("{before}{new}{between}{after}"))
            }
            Self::Behind(new) => {
                let end = if text.is_empty() || text.ends_with('\n') { "" } else { "\n" };
                Some(format!("{text}{end}{new}"))
            }
        }
    }
}

/// Converts a position to a byte offset.
fn offset(text: &str, at: At) -> Option<usize> {
    let line: usize = text.split_inclusive('\n').take(at.line.checked_sub(1)?).map(str::len).sum();
    let column = text[line..].char_indices().nth(at.column.checked_sub(1)?)?.0;
    Some(line + column)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const HEAD: &str =
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata:\n  name: vault\n";

    fn edited(spec: &str) -> Result<String, EditError> {
        let version = Version::new("2.7.1").unwrap();
        let text = with_version("f", &format!("{HEAD}{spec}"), &version, Target::Local)?;
        Ok(text.strip_prefix(HEAD).unwrap().to_owned())
    }

    #[test]
    fn a_null_spec_is_replaced() {
        assert_eq!(
            edited("spec: null\n").unwrap(),
            "spec: {\"servers\": {\"version\": \"2.7.1\"}}\n"
        );
    }

    #[test]
    fn json_with_a_line_for_each_field_stays_json() {
        let mut document = serde_json::json!({
            "apiVersion": "vaultyard.dev/v1alpha1", "kind": "VaultCluster", "metadata": {"name": "vault"},
        });
        let (text, namespace) = (format!("{document:#}"), Namespace::new("other").unwrap());
        let edited = with_namespace("f", &text, &namespace, Target::Kubernetes).unwrap();
        document["metadata"]["namespace"] = "other".into();
        assert_eq!(serde_json::from_str::<serde_json::Value>(&edited).unwrap(), document);
    }

    #[test]
    fn the_version_is_changed_where_it_stands_and_everything_else_stays() {
        for (before, after) in [
            (
                "spec: # mine\n  servers:\n    replicas: 3\n    version: 2.7.2 # pinned\n",
                "spec: # mine\n  servers:\n    replicas: 3\n    version: 2.7.1 # pinned\n",
            ),
            (
                "spec: {servers: {version: '2.7.2',   replicas: 1}}",
                "spec: {servers: {version: '2.7.1',   replicas: 1}}",
            ),
            (
                "spec:\n  servers: {\"version\": \"2.7.2\"}\n# ü\n",
                "spec:\n  servers: {\"version\": \"2.7.1\"}\n# ü\n",
            ),
        ] {
            assert_eq!(edited(before).unwrap(), after);
        }
    }

    #[test]
    fn one_that_is_not_written_is_put_beside_what_is() {
        for (before, after) in [
            ("", "spec:\n  servers:\n    version: 2.7.1\n"),
            (
                "spec:\n  # servers\n  servers:\n    # three\n    replicas: 3\n",
                "spec:\n  # servers\n  servers:\n    # three\n    version: 2.7.1\n    replicas: 3\n",
            ),
            ("spec: {servers: {replicas: 3}}", "spec: {servers: {version: 2.7.1, replicas: 3}}"),
            (
                "spec:\n  keys: {shares: 3}\n",
                "spec:\n  servers: {version: 2.7.1}\n  keys: {shares: 3}\n",
            ),
        ] {
            assert_eq!(edited(before).unwrap(), after);
        }
    }

    #[test]
    fn a_document_comes_to_another_namespace_unless_it_names_one() {
        let team = Namespace::new("team").unwrap();
        let with = |metadata: &str| {
            let text =
                format!("kind: VaultCluster\n{metadata}\napiVersion: vaultyard.dev/v1alpha1\n");
            let edited = with_namespace("f", &text, &team, Target::Kubernetes);
            edited.map(|text| text.lines().skip(1).collect::<Vec<_>>().join("\n"))
        };
        for (before, after) in [
            ("metadata: {name: a}", "metadata: {namespace: team, name: a}"),
            ("metadata:\n  # mine\n  name: a", "metadata:\n  # mine\n  namespace: team\n  name: a"),
            ("metadata: {name: a, namespace: team}", "metadata: {name: a, namespace: team}"),
            ("metadata: {name: team}", "metadata: {namespace: team, name: team}"),
        ] {
            assert!(with(before).unwrap().starts_with(after), "{before}");
        }
        let other = with("metadata: {name: a, namespace: b}").unwrap_err().to_string();
        assert!(other.contains("\"b\"") && other.contains("\"team\""), "{other}");
    }

    #[test]
    fn what_leaves_no_sure_place_is_left_to_the_person() {
        for spec in ["spec: {}\n", "spec: {servers: {}}\n", "spec:\n"] {
            let refused = edited(spec).unwrap_err().to_string();
            assert!(refused.contains("set spec.servers.version manually"), "{spec:?} {refused}");
        }
        assert!(matches!(edited("spec: {server: 1}\n"), Err(EditError::Wrong(_))));
    }

    proptest! {
        #[test]
        fn nothing_but_the_version_is_changed(
            indent in 1usize..5,
            comment in "[a-zäöü #:{}'\"]{0,12}",
            patch in 0u64..30,
            before in prop_oneof![Just("2.7.2"), Just("'2.7.2'"), Just("\"2.7.2\"")],
        ) {
            let pad = " ".repeat(indent);
            let text = format!(
                "{HEAD}# {comment}\nspec:\n{pad}servers:\n{pad}{pad}version: {before} # {comment}\n\
                 {pad}{pad}replicas: 3\n"
            );
            let version = Version::new(&format!("2.7.{patch}")).unwrap();
            let after = with_version("f", &text, &version, Target::Local).unwrap();
            prop_assert_eq!(after.replace(&version.to_string(), "2.7.2"), text);
        }
    }
}
