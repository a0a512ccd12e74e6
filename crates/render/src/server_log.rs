//! Parses a server's log: why the server exited, its last error, and when it won an election.
//!
//! Every configuration sets `log_format: json`. Before a server has read its configuration, in a
//! panic, and when it fails to start, it writes plain text.

use jiff::Timestamp;
use serde_json::Value as Json;
use vaultyard_model::observed::DAMAGED_STORAGE;

/// The cause of an exit, according to the log.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct LastWords {
    /// The line with the reason.
    pub reason: Option<String>,
    /// Whether the disk was full.
    pub no_space: bool,
}

/// The maximum length of a reason, in characters. Panic messages can be very long.
const LONGEST: usize = 400;

/// Line prefixes that appear at every exit and explain nothing.
const NOISE: [&str; 3] =
    ["==> ", "Error closing listeners", "Error parsing listener configuration."];

/// Extracts the cause of an exit from the end of a log.
pub fn exit_reason(log: &str) -> LastWords {
    let panic = log.lines().find(|line| is_panic(line)).map(str::to_owned);
    let reason = panic.or_else(|| log.lines().rev().find_map(failure));
    let reason = reason.map(|reason| match is_damage(&reason, log) {
        true => format!("{DAMAGED_STORAGE}: {reason}"),
        false => reason,
    });
    LastWords {
        reason: reason.as_deref().map(one_line),
        no_space: log.contains("no space left on device"),
    }
}

/// The errors of bbolt for a file that is not a valid database (`errors/errors.go` and `db.go` in etcd-io/bbolt).
const INVALID_DATABASE: [&str; 4] =
    ["invalid database", "checksum error", "version mismatch", "file size too small"];

/// Returns whether the server exited because of a corrupt database file. bbolt validates only the first two pages, and
/// panics or faults on any other damage.
fn is_damage(reason: &str, log: &str) -> bool {
    if !is_panic(reason) {
        return reason.contains("storage of type raft")
            && INVALID_DATABASE.iter().any(|error| reason.contains(error));
    }
    // The first stack trace is that of the goroutine that failed.
    let stack = log.split("\ngoroutine ").nth(1).unwrap_or_default();
    stack.contains("go.etcd.io/bbolt") && !reason.contains("memory")
}

/// Returns why the server exited, if its log shows that.
pub fn reason_of_end(log: &str) -> Option<String> {
    exit_reason(log).reason
}

/// Returns the last error that a running server has logged.
pub fn last_error(log: &str) -> Option<String> {
    let error = log.lines().rev().filter(|line| line.starts_with('{')).find_map(failure)?;
    Some(one_line(&error))
}

/// Joins the lines of a Go multi-error and limits the length.
fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(LONGEST).collect()
}

/// Returns when the server last won an election, according to its log.
pub fn election_won(log: &str) -> Option<Timestamp> {
    let mut lines = log.lines().rev().filter(|line| line.contains("\"election won\""));
    lines.find_map(|line| {
        let entry: Json = serde_json::from_str(line).ok()?;
        (entry["@message"] == "election won").then_some(())?;
        entry["@timestamp"].as_str()?.parse().ok()
    })
}

fn is_panic(line: &str) -> bool {
    line.starts_with("panic: ") || line.starts_with("fatal error: ")
}

/// Returns the error in a line, if it has one.
fn failure(line: &str) -> Option<String> {
    match serde_json::from_str(line) {
        Ok(Json::Object(entry)) => {
            let text = |key: &str| entry.get(key).and_then(Json::as_str);
            if text("@level") != Some("error") {
                return None;
            }
            let message = text("@message")?;
            let cause = text("error").or_else(|| text("err"));
            Some(cause.map_or_else(|| message.to_owned(), |cause| format!("{message}: {cause}")))
        }
        _ => plain_failure(line),
    }
}

/// Treats a plain-text line as a startup error, except for indented tables and the log lines written before the
/// configuration is read.
fn plain_failure(line: &str) -> Option<String> {
    let logged =
        ["[TRACE]", "[DEBUG]", "[INFO]", "[WARN]"].iter().any(|level| line.contains(level));
    let noise = NOISE.iter().any(|noise| line.starts_with(noise));
    let indented = line.starts_with(char::is_whitespace);
    let said = !(logged || noise || indented || line.is_empty());
    said.then(|| line.trim_end().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The logs are those of OpenBao 2.7.2 with overwritten and truncated database files.
    #[test]
    fn a_corrupt_database_is_distinguished_from_other_failures() {
        let stack = |frame: &str| format!("\n\ngoroutine 26 [running]:\n{frame}(0x7fcb)\n");
        let bbolt = stack("go.etcd.io/bbolt/internal/common.(*Page).FastCheck");
        let start = "error initializing storage of type raft: failed to create fsm: failed to open bolt file";
        for (log, damaged) in [
            (format!("{start}: invalid database"), true),
            (format!("panic: assertion failed: Page expected to be: 33{bbolt}"), true),
            (format!("unexpected fault address 0x7f39\nfatal error: fault{bbolt}"), true),
            (format!("{start}: timeout"), false),
            (format!("fatal error: runtime: out of memory{bbolt}"), false),
            (format!("panic: index out of range{}{bbolt}", stack("main.main")), false),
        ] {
            let reason = exit_reason(&log).reason.unwrap();
            assert_eq!(reason.starts_with(DAMAGED_STORAGE), damaged, "{reason}");
        }
    }

    fn reason(log: &str) -> Option<String> {
        exit_reason(log).reason
    }

    #[test]
    fn the_last_plain_line_of_a_failed_start_is_the_reason() {
        let log = "\
{\"@level\":\"info\",\"@message\":\"proxy environment\"}
Error parsing listener configuration.
Error initializing listener of type tcp: listen tcp 127.0.0.11:8200: bind: address already in use
";
        assert_eq!(
            reason(log).unwrap(),
            "Error initializing listener of type tcp: listen tcp 127.0.0.11:8200: bind: address \
             already in use"
        );
    }

    #[test]
    fn an_error_that_was_logged_is_a_reason_with_its_cause() {
        let log = "\
{\"@level\":\"error\",\"@message\":\"failed to commit logs\",\"error\":\"write raft.db: broken\"}
{\"@level\":\"info\",\"@message\":\"election won\"}
==> OpenBao shutdown triggered
Error closing listeners: remove admin.sock: no such file or directory
";
        assert_eq!(reason(log).unwrap(), "failed to commit logs: write raft.db: broken");
    }

    #[test]
    fn a_panic_is_the_reason_whatever_follows() {
        let log = "\
{\"@level\":\"error\",\"@message\":\"before\"}
panic: failed to persist: write vault.db: no space left on device

goroutine 1 [running]:
main.main()
\t/src/main.go:7
exit status 2
";
        let words = exit_reason(log);
        assert!(words.reason.unwrap().starts_with("panic: failed to persist"));
        assert!(words.no_space);
    }

    #[test]
    fn a_log_without_a_failure_gives_no_reason() {
        let log = "\
2026-11-24T13:27:58.431Z [INFO]  proxy environment: http_proxy=\"\"

==> OpenBao server configuration:

             Api Address: https://127.0.0.11:8200
==> OpenBao server started!
{\"@level\":\"info\",\"@message\":\"security barrier not initialized\"}
";
        assert_eq!(exit_reason(log), LastWords::default());
        assert_eq!(exit_reason(""), LastWords::default());
    }

    #[test]
    fn the_last_election_that_was_won_is_found() {
        let log = "\
{\"@level\":\"info\",\"@message\":\"election won\",\"@timestamp\":\"2026-11-24T13:37:54.002503Z\"}
{\"@level\":\"info\",\"@message\":\"election won\",\"@timestamp\":\"2026-11-24T13:38:05.479372Z\"}
{\"@message\":\"entering leader state\",\"@timestamp\":\"2026-11-24T13:38:06.000000Z\"}
{\"@message\":\"told of \\\"election won\\\"\",\"@timestamp\":\"2026-11-24T13:39:00.000000Z\"}
";
        assert_eq!(election_won(log), Some("2026-11-24T13:38:05.479372Z".parse().unwrap()));
        assert_eq!(election_won("{\"@message\":\"vote\"}"), None);
    }

    #[test]
    fn a_reason_has_a_maximum_length() {
        assert_eq!(reason(&"ä".repeat(10_000)).unwrap().chars().count(), LONGEST);
    }

    #[test]
    fn the_last_error_of_a_running_server_is_one_line() {
        let log = r#"of a line that was cut off"}
{"@level":"error","@message":"failed to audit request","error":"1 error occurred:\n\t* is a directory\n\n"}
{"@level":"info","@message":"revoked lease"}
"#;
        let error = "failed to audit request: 1 error occurred: * is a directory";
        assert_eq!(last_error(log).as_deref(), Some(error));
        assert_eq!(last_error("of a line that was cut off\"}\n"), None);
    }
}
