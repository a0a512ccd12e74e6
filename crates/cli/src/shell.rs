//! Formats commands for the user to paste, taking the shell's environment into account. The functions are pure.

use std::path::Path;

use vaultyard_model::status::map_commands;
use vaultyard_runtime::shell::quoted;

use crate::arguments::{Common, PIPELINE, Target};

/// The commands that work on a whole pipeline, or name their environment themselves.
const OF_PIPELINE: [&str; 6] =
    ["reset-approvers", "deliver", "releases", "promote", "maintenance", "history"];

/// Quotes a path for a shell.
pub(crate) fn quoted_path(path: &Path) -> String {
    quoted(&path.display().to_string())
}

/// The options that make a pasted command refer to the same cluster as this one, except those that the environment
/// already provides.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub(crate) struct SameCluster(Vec<(&'static str, String)>);

impl SameCluster {
    /// Collects the options from this command line. `variable` reads the environment.
    pub(crate) fn new(common: &Common, variable: impl Fn(&str) -> Option<String>) -> Self {
        let mut options = Vec::new();
        let state = common.state.as_deref().map(|state| state.display().to_string());
        options.extend(
            state
                .filter(|state| variable("VAULTYARD_STATE").as_ref() != Some(state))
                .map(|state| ("--state", state)),
        );
        let target = match common.target {
            Target::Local => "local",
            Target::Kubernetes => "kubernetes",
        };
        if variable("VAULTYARD_TARGET").as_deref().unwrap_or("local") != target {
            options.push(("--target", target.to_owned()));
        }
        // A pipeline uses these without `--target`.
        let kubernetes = &common.kubernetes;
        let file = kubernetes.kubeconfig.as_deref().map(|file| file.display().to_string());
        options.extend(file.map(|file| ("--kubeconfig", file)));
        options.extend(kubernetes.context.clone().map(|name| ("--context", name)));
        let namespace =
            kubernetes.namespace.clone().filter(|_| common.target == Target::Kubernetes);
        options.extend(namespace.map(|name| ("--namespace", name)));
        let pipeline = Some(common.pipeline.display().to_string()).filter(|it| it != PIPELINE);
        options.extend(pipeline.map(|file| ("--pipeline", file)));
        options.extend(common.environment.clone().map(|name| ("--environment", name)));
        Self(options)
    }

    /// Returns the options for another environment, or for none.
    pub(crate) fn for_environment(&self, environment: Option<&str>) -> Self {
        let others = self.0.iter().filter(|(name, _)| *name != "--environment").cloned();
        Self(others.chain(environment.map(|name| ("--environment", name.to_owned()))).collect())
    }

    /// Formats a `vaultyard` command with the options.
    pub(crate) fn command(&self, command: &str) -> String {
        let said = |name: &str| command.split(' ').any(|word| word == name);
        let is_of_pipeline = OF_PIPELINE.iter().any(|name| command.split(' ').next() == Some(name));
        let fits = |name: &str| !(said(name) || name == "--environment" && is_of_pipeline);
        let missing = self.0.iter().filter(|(name, _)| fits(name));
        let options: String =
            missing.map(|(name, value)| format!(" {name} {}", quoted(value))).collect();
        format!("vaultyard{options} {command}")
    }

    /// Formats a `kubectl` command with the options that it supports.
    pub(crate) fn kubectl(&self, command: &str) -> String {
        let known = self.0.iter().filter(|(name, _)| ["--kubeconfig", "--context"].contains(name));
        let options: String =
            known.map(|(name, value)| format!(" {name} {}", quoted(value))).collect();
        format!("kubectl{options} {command}")
    }

    /// Adds the options to every `vaultyard` command that appears between backticks in `text`.
    pub(crate) fn in_text(&self, text: &str) -> String {
        map_commands(text, |it| self.command(it))
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::arguments::Arguments;

    #[test]
    fn words_are_quoted_so_that_a_shell_takes_them_as_they_are() {
        assert_eq!(quoted("https://127.0.0.10:8200"), "https://127.0.0.10:8200");
        assert_eq!(quoted(""), "''");
        assert_eq!(quoted("/home/o'neil/a b$c"), r"'/home/o'\''neil/a b$c'");
    }

    fn hint(words: &str, state: Option<&str>) -> String {
        let arguments = Arguments::parse_from(words.split(','));
        let set = |name: &str| state.filter(|_| name == "VAULTYARD_STATE").map(str::to_owned);
        let same = SameCluster::new(&arguments.common, set);
        same.in_text(
            "`vaultyard why` says why; `bao status` too, and `vaultyard up --target kubernetes`",
        )
    }

    #[test]
    fn commands_in_hints_mean_the_cluster_that_was_named() {
        assert_eq!(
            hint("vaultyard,status,--state,/a b", None),
            "`vaultyard --state '/a b' why` says why; `bao status` too, and \
             `vaultyard --state '/a b' up --target kubernetes`"
        );
        assert_eq!(
            hint("vaultyard,status,--target,kubernetes,-n,team", None),
            "`vaultyard --target kubernetes --namespace team why` says why; `bao status` too, and \
             `vaultyard --namespace team up --target kubernetes`"
        );
    }

    #[test]
    fn kubectl_is_given_what_it_knows() {
        let words = "vaultyard,up,--target,kubernetes,-n,team,--kubeconfig,/a b,--context,test";
        let arguments = Arguments::parse_from(words.split(','));
        let same = SameCluster::new(&arguments.common, |_| None);
        assert_eq!(same.kubectl("get pods"), "kubectl --kubeconfig '/a b' --context test get pods");
    }

    #[test]
    fn what_the_environment_says_need_not_be_pasted() {
        assert!(hint("vaultyard,status,--state,/a", Some("/a")).starts_with("`vaultyard why`"));
        assert!(hint("vaultyard,status", None).starts_with("`vaultyard why`"));
    }
}
