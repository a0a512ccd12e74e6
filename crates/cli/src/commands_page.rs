//! Generates the command reference pages from the help texts. `UPDATE_GOLDEN=1` regenerates them.

use std::fmt::Write;
use std::path::Path;

use clap::{Arg, Command, CommandFactory};
use vaultyard_plan::operation::{Approval, Operation, Preconditions, Response};

use crate::arguments::Arguments;

const PAGE: &str = "../../docs/commands.md";
const MORE: &str = "../../docs/commands-delivery.md";
/// The commands of the second page.
const OF_DELIVERY: [&str; 11] = [
    "init",
    "deliver",
    "releases",
    "approve",
    "reject",
    "promote",
    "maintenance",
    "reset-approvers",
    "history",
    "settings",
    "images",
];
const RECOVERY: &str = "../../docs/commands-recovery.md";
/// The commands of the third page.
const OF_RECOVERY: [&str; 8] =
    ["snapshot", "recover", "replace", "compact", "seal", "unseal", "pause", "resume"];

#[test]
fn the_pages_about_the_commands_are_fresh() {
    let mut all = Arguments::command();
    all.build();
    let generated =
        "This page is generated from the help texts that `vaultyard COMMAND --help` prints.";
    let mut page = format!(
        "# Commands\n\n{generated} There are separate pages for [releases, settings and images](commands-delivery.md), and for [snapshots and recovery](commands-recovery.md).\n"
    );
    let mut more = format!(
        "# Commands for releases, settings and images\n\n{generated} The options of every command are on the [first page](commands.md).\n"
    );
    let mut recovery = format!(
        "# Commands for snapshots and recovery\n\n{generated} The options of every command are on the [first page](commands.md).\n"
    );
    page += "\n## Options of every command\n\n";
    add_options(&all, |option| option.is_global_set(), &mut page);
    more += "\n## Options of commands that read images\n\n";
    let check = all.find_subcommand("images").and_then(|images| images.find_subcommand("check"));
    add_options(check.unwrap(), is_of_images, &mut more);
    for command in all.get_subcommands() {
        match command.get_name() {
            name if OF_DELIVERY.contains(&name) => add(command, &mut more),
            name if OF_RECOVERY.contains(&name) => add(command, &mut recovery),
            _ => add(command, &mut page),
        }
    }
    for (name, page) in [(PAGE, page), (MORE, more), (RECOVERY, recovery)] {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(name);
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            std::fs::write(&path, &page).unwrap();
        }
        let written = std::fs::read_to_string(&path).unwrap_or_default();
        assert!(written == page, "{name} is stale; regenerate it with UPDATE_GOLDEN=1 cargo test");
    }
}

fn add(command: &Command, page: &mut String) {
    if command.is_hide_set() || command.get_name() == "help" {
        return;
    }
    let usage = command.clone().render_usage().to_string();
    let usage = usage.trim_start_matches("Usage: ").trim();
    let about = command.get_long_about().or(command.get_about()).map(ToString::to_string);
    let name = command.get_bin_name().unwrap_or(command.get_name());
    write!(
        page,
        "\n## {name}\n\n{}\n\nUsage: `{}`\n",
        about.unwrap_or_default(),
        usage.replace("\n       ", "` or `")
    )
    .unwrap();
    let mut options = String::new();
    add_options(command, |it| !it.is_global_set() && !is_of_images(it), &mut options);
    if !options.is_empty() {
        write!(page, "\n{options}").unwrap();
    }
    if let Some(more) = command.get_after_help() {
        write!(page, "\n```text\n{}\n```\n", more.to_string().trim_end()).unwrap();
    }
    command.get_subcommands().for_each(|command| add(command, page));
}

/// Returns whether this is an image option. Many commands share them, so they are listed once.
fn is_of_images(option: &Arg) -> bool {
    option.get_help_heading() == Some("Images")
}

/// Appends a table of the `wanted` options, if there are any.
fn add_options(command: &Command, wanted: impl Fn(&Arg) -> bool, page: &mut String) {
    let shown = |option: &&Arg| {
        !option.is_hide_set() && !["help", "version"].contains(&option.get_id().as_str())
    };
    let options: Vec<_> = command.get_arguments().filter(shown).filter(|it| wanted(it)).collect();
    if options.is_empty() {
        return;
    }
    page.push_str("| option | |\n|---|---|\n");
    for option in options {
        let help = option.get_long_help().or(option.get_help()).map(ToString::to_string);
        let mut help = help.unwrap_or_default().replace('\n', " ").replace('|', "\\|");
        let defaults = option.get_default_values().iter().filter(|it| !it.is_empty());
        let defaults: Vec<_> = defaults.map(|it| it.to_string_lossy()).collect();
        if !defaults.is_empty() && option.get_action().takes_values() {
            write!(help, " [default: {}]", defaults.join(", ")).unwrap();
        }
        if let Some(variable) = option.get_env() {
            write!(help, " [env: {}]", variable.to_string_lossy()).unwrap();
        }
        let name = option.to_string().replace('|', "\\|");
        writeln!(page, "| `{name}` | {help} |").unwrap();
    }
}

#[test]
fn the_page_of_preconditions_is_fresh() {
    let word = |response| match response {
        Response::Proceed => "",
        Response::Warn => "warns",
        Response::Wait => "waits",
        Response::Refuse => "refused",
    };
    let rows = Operation::ALL.iter().map(|operation| {
        let Preconditions { command, approval, responses } = operation.preconditions();
        let approval = match approval {
            Approval::Required => "needs approval".to_owned(),
            Approval::Exempt(reason) => format!("allowed: {reason}"),
        };
        format!("| `{command}` | {} | {approval} |\n", responses.map(word).join(" | "))
    });
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/preconditions.md");
    let page = std::fs::read_to_string(path).unwrap();
    let expected =
        format!("{}---|\n{}", page.rsplit_once("---|\n").unwrap().0, rows.collect::<String>());
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        return std::fs::write(path, expected).unwrap();
    }
    assert_eq!(page, expected, "regenerate the page with UPDATE_GOLDEN=1");
}
