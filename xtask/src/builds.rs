//! Builds binaries and tests, and lints them in the same pass. A separate `cargo clippy` would check all dependencies
//! again, which takes longer than the lints.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::shell;

/// Test targets that `cargo test` runs only by name, because they need an environment to be set up first.
const BY_NAME: [&str; 3] = ["local", "kubernetes", "real_cluster"];

/// Returns a cargo command that compiles workspace crates with clippy, which produces the same output as rustc. All
/// test builds must use it, or they are built twice. `make up` sets the same wrapper.
pub(crate) fn cargo() -> Command {
    let mut cargo = shell::cargo();
    cargo.env("RUSTC_WORKSPACE_WRAPPER", "clippy-driver");
    cargo
}

/// Returns a command that runs the workspace tests selected by `words`. Selecting a single package would change the
/// features of most dependencies and rebuild them.
pub(crate) fn tests(words: &[&str]) -> Command {
    let mut test = cargo();
    test.args(["test", "--workspace", "--features", "vaultyard-cli/fault-injection"]).args(words);
    test
}

/// Builds all binaries and tests, and returns cargo's messages. Fails on any compiler or clippy warning.
pub(crate) fn lints() -> Result<Vec<u8>, String> {
    let default = build(&[])?;
    Ok([default, build(&BY_NAME.map(|test| ["--test", test]).concat())?].concat())
}

fn build(what: &[&str]) -> Result<Vec<u8>, String> {
    let mut build = tests(&["--no-run", "--quiet", "--message-format", "json"]);
    build.args(what);
    // Cargo's own messages go to the terminal, including errors that prevent the build.
    let done = build.stderr(Stdio::inherit()).output();
    let done = done.map_err(|error| format!("cannot start cargo: {error}"))?;
    let complaints = complaints(&done.stdout);
    complaints.iter().for_each(|complaint| eprintln!("{complaint}"));
    match complaints.len() {
        0 if done.status.success() => Ok(done.stdout),
        0 => Err(format!("cargo cannot build the tests ({})", done.status)),
        count => Err(format!("{count} warnings and errors, printed above")),
    }
}

/// Returns the rendered compiler diagnostics.
fn complaints(messages: &[u8]) -> Vec<String> {
    let diagnostics = parsed(messages).filter(|it| it["reason"] == "compiler-message");
    let mut complaints = Vec::new();
    for diagnostic in diagnostics {
        // A library is compiled twice, with and without its tests.
        match diagnostic["message"]["rendered"].as_str() {
            Some(shown) if !complaints.iter().any(|known| known == shown) => {
                complaints.push(shown.to_owned());
            }
            _ => {}
        }
    }
    complaints
}

/// Returns the path of the binary that tests run. It is a copy, which other builds leave alone.
pub(crate) fn test_binary() -> PathBuf {
    shell::root().join("target/test-binary/vaultyard")
}

/// Builds the binary with fault injection, separate from the release binary. End-to-end and soak tests use it.
pub(crate) fn binary_with_faults() -> Result<PathBuf, String> {
    let mut build = cargo();
    build.args(["build", "--quiet", "--package", "vaultyard-cli", "--features", "fault-injection"]);
    build.args(["--message-format", "json-render-diagnostics"]);
    let said = shell::output(&mut build)?;
    let built = executable(&said).ok_or("cargo reported no executable for vaultyard")?;
    let kept = test_binary();
    // Running tests start their own executable again, so it is replaced only if it differs.
    if std::fs::read(&kept).is_ok_and(|old| std::fs::read(&built).is_ok_and(|new| new == old)) {
        return Ok(kept);
    }
    let copied = std::fs::create_dir_all(kept.with_file_name("")).and_then(|()| {
        // A running executable cannot be overwritten, but its path can be replaced.
        let fresh = kept.with_extension("new");
        std::fs::copy(&built, &fresh)?;
        std::fs::rename(&fresh, &kept)
    });
    copied.map_err(|error| format!("{}: {error}", kept.display()))?;
    Ok(kept)
}

/// The path of the executable in cargo's messages.
pub(crate) fn executable(messages: &[u8]) -> Option<PathBuf> {
    let built = parsed(messages).filter_map(|it| it["executable"].as_str().map(PathBuf::from));
    built.last()
}

/// Parses cargo's JSON messages, one per line.
pub(crate) fn parsed(messages: &[u8]) -> impl Iterator<Item = Value> {
    let lines = messages.split(|byte| *byte == b'\n');
    lines.filter_map(|line| serde_json::from_slice(line).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_executable_is_found_among_the_messages() {
        let messages = br#"{"reason":"compiler-artifact","executable":null}
{"reason":"compiler-artifact","executable":"/t/debug/vaultyard"}
{"reason":"build-finished","success":true}
"#;
        assert_eq!(executable(messages), Some("/t/debug/vaultyard".into()));
    }

    #[test]
    fn complaints_are_what_the_compiler_says_once_and_nothing_else() {
        let messages = br#"{"reason":"compiler-artifact","executable":null}
{"reason":"compiler-message","message":{"level":"warning","rendered":"warning: unused"}}
{"reason":"compiler-message","message":{"level":"warning","rendered":"warning: unused"}}
{"reason":"build-finished","success":true}
"#;
        assert_eq!(complaints(messages), ["warning: unused"]);
    }
}
