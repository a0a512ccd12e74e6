//! Groups the commands in `vaultyard --help` by task.

use std::fmt::Write;

use clap::Command;

const GROUPS: [(&str, &[&str]); 7] = [
    ("Basic commands", &["up", "status", "ui", "env", "login", "run", "down", "destroy"]),
    ("Change commands", &["check", "plan", "apply", "settings", "upgrade", "rollback", "restart"]),
    (
        "Delivery commands",
        &[
            "init",
            "deliver",
            "releases",
            "approve",
            "reject",
            "promote",
            "maintenance",
            "reset-approvers",
            "history",
        ],
    ),
    ("Troubleshooting commands", &["why", "logs", "support-bundle"]),
    ("Recovery commands", &["recover", "replace", "compact", "seal", "unseal", "pause", "resume"]),
    (
        "Management commands",
        &["keys", "snapshot", "certificates", "dns", "images", "plugins", "binaries"],
    ),
    ("Other commands", &["explain", "render", "completions"]),
];

/// Replaces clap's list of commands, which has only one heading.
pub(super) fn grouped(command: Command) -> Command {
    let (header, literal) = (command.get_styles().get_header(), command.get_styles().get_literal());
    let mut template = "{about}\n\n{usage-heading} {usage}\n".to_owned();
    for (heading, names) in GROUPS {
        // Writing to a `String` cannot fail.
        let _ = writeln!(template, "\n{header}{heading}:{header:#}");
        for name in names {
            let about = command.find_subcommand(name).and_then(Command::get_about);
            let _ = writeln!(
                template,
                "  {literal}{name:<14}{literal:#}  {}",
                about.cloned().unwrap_or_default()
            );
        }
    }
    let _ = write!(template, "\n{header}Global options:{header:#}\n{{options}}{{after-help}}");
    command.help_template(template)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    #[test]
    fn every_visible_command_is_in_one_group() {
        let command = crate::arguments::description();
        let visible: BTreeSet<_> = command
            .get_subcommands()
            .filter(|it| !it.is_hide_set())
            .map(|it| it.get_name())
            .collect();
        let mut grouped: Vec<_> =
            super::GROUPS.iter().flat_map(|(_, names)| *names).copied().collect();
        grouped.sort_unstable();
        assert_eq!(grouped, Vec::from_iter(visible));
    }
}
