//! Prompts, most of which confirm an irreversible action.

use std::io::{IsTerminal, Write};

use vaultyard_runtime::failure::{Failure, Kind, cannot};

/// Succeeds only if the user gives `name`, either with `--yes NAME` or by typing it `times` times.
pub fn confirm(what: &str, name: &str, given: Option<&str>, times: u32) -> Result<(), Failure> {
    if let Some(given) = given {
        return if given == name { Ok(()) } else { Err(wrong(name, given)) };
    }
    if !std::io::stdin().is_terminal() {
        let hint = format!("confirm on a terminal, or with --yes {name}");
        return Err(Failure::text(Kind::Refused, "not confirmed").hint(hint));
    }
    eprintln!("{what}");
    for time in 1..=times {
        let again = if time == 1 { "" } else { " again" };
        let given = typed(&format!("Type the cluster's name{again} to continue: "))?;
        if given != name {
            return Err(wrong(name, &given));
        }
    }
    Ok(())
}

/// Succeeds only if the user types `yes`.
pub fn approve(question: &str) -> Result<(), Failure> {
    if !std::io::stdin().is_terminal() {
        return Err(Failure::text(Kind::Refused, "not confirmed; nothing was changed")
            .hint("confirm on a terminal, or with --yes"));
    }
    match typed(&format!("{question} Type \"yes\" to continue: "))?.as_str() {
        "yes" => Ok(()),
        _ => Err(Failure::text(Kind::Refused, "not confirmed; nothing was changed")),
    }
}

/// Prints what a rollback with a restore loses, and asks for confirmation. Returns false for a dry run.
pub fn approve_restore(plan: &str, dry_run: bool, yes: bool) -> Result<bool, Failure> {
    vaultyard_runtime::system::print(plan)?;
    if !dry_run && !yes {
        approve("Roll back and lose this data?")?;
    }
    Ok(!dry_run)
}

/// Asks the user to confirm a version change without a snapshot.
pub fn approve_without_snapshot() -> Result<(), Failure> {
    approve("Without a snapshot, the current data cannot be restored. Continue anyway?")
}

/// Prints the question and returns the user's answer.
pub fn typed(question: &str) -> Result<String, Failure> {
    eprint!("{question}");
    std::io::stderr().flush().map_err(cannot("write to", "the terminal"))?;
    let mut line = String::new();
    std::io::stdin().read_line(&mut line).map_err(cannot("read from", "the terminal"))?;
    Ok(line.trim().to_owned())
}

fn wrong(name: &str, given: &str) -> Failure {
    Failure::text(Kind::BadInput, format!("{given:?} is not the cluster's name, which is {name:?}"))
        .hint("nothing was changed")
}
