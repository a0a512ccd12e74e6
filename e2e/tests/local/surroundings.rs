//! Unusual paths and environment variables.

use std::time::Duration;

use vaultyard_e2e::Home;

/// Returns the text between the last two backticks.
fn last_command(said: &str) -> &str {
    said.rsplit('`').nth(1).unwrap_or_default()
}

#[test]
fn printed_commands_work_verbatim_with_any_path_and_environment() {
    let set = [
        ("TMPDIR", "/not/there"),
        ("VAULTYARD_TARGET", ""),
        ("VAULTYARD_STATE", ""),
        ("HTTPS_PROXY", "http://127.0.0.1:1"),
        ("BAO_AGENT_ADDR", "http://127.0.0.1:1"),
    ];
    let set = set.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let home = Home::new().with_environment(set.into());
    let state = home.folder().join("o'neil's $HOME");
    let _ = home.write(
        "vaultyard.yaml",
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: vault}\n\
         spec: {servers: {replicas: 1}}\n",
    );
    let mut up = home.up(&["--detach", "--state", &state.display().to_string()]);
    assert_eq!(up.wait(Duration::from_secs(120)).code(), Some(0), "{}", up.said());
    let said = up.said();
    let mut lines = said.lines().skip_while(|line| *line != "Next:").skip(1);
    let commands: Vec<_> = lines.by_ref().take_while(|line| !line.is_empty()).collect();
    let shown = home.new_terminal(&commands.join("\n")).done();
    assert!(shown.contains("Ready") && shown.contains("Sealed"), "{commands:#?}\n{shown}");

    let login =
        home.new_terminal(&format!("BAO_TOKEN=old\nexport BAO_TOKEN\n{}", commands.join("\n")));
    assert!(login.stderr.contains("unset BAO_TOKEN"), "{login:#?}");
    let _ = home.new_terminal(last_command(&said)).done();
    assert!(home.processes().servers().is_empty());
}
