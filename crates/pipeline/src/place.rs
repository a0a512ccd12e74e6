//! Where the clusters of a pipeline run, and where their images and advisories come from.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// The command-line options that specify these locations.
#[derive(Debug, Clone, Default)]
pub struct Place {
    /// Whether each cluster has a namespace rather than a state directory.
    pub is_kubernetes: bool,
    /// `--kubeconfig`
    pub kubeconfig: Option<PathBuf>,
    /// `--context`
    pub context: Option<String>,
    /// `--plain-http`
    pub plain_http: Vec<String>,
    /// `--registry-ca`
    pub registry_ca: Option<PathBuf>,
    /// `--advisories`
    pub advisories: Option<PathBuf>,
}

impl Place {
    /// Returns the options that select this cluster.
    pub(crate) fn of_cluster(&self, state: &Path, namespace: &str) -> Vec<OsString> {
        if !self.is_kubernetes {
            return vec!["--state".into(), state.into()];
        }
        let context = self.context.iter().map(|it| format!("--context={it}"));
        let words = ["--target=kubernetes".to_owned(), format!("--namespace={namespace}")];
        let words = words.into_iter().chain(context).map(OsString::from);
        words.chain(file("--kubeconfig", self.kubeconfig.as_deref())).collect()
    }

    /// Returns the options for a command that reads images.
    pub(crate) fn of_images(&self) -> impl Iterator<Item = OsString> {
        let hosts = self.plain_http.iter().map(|it| format!("--plain-http={it}").into());
        let hosts = hosts.chain(file("--registry-ca", self.registry_ca.as_deref()));
        hosts.chain(file("--advisories", self.advisories.as_deref()))
    }
}

/// Returns an option with an absolute path, because commands run in another directory.
fn file(option: &str, path: Option<&Path>) -> impl Iterator<Item = OsString> {
    let whole = |path: &Path| std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    path.into_iter().flat_map(move |path| [option.into(), whole(path).into()])
}
