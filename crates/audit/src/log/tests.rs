use std::io::Write;

use serde_json::Value;
use tempfile::TempDir;
use vaultyard_durable::growing::Limit;

use super::*;

/// An audit log in a temporary directory.
pub(crate) struct TestLog {
    pub(crate) folder: TempDir,
    pub(crate) log: AuditLog,
}

impl TestLog {
    pub(crate) fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        Self { log: AuditLog(folder.path().join("audit.log")), folder }
    }

    fn append_to(path: &std::path::Path, text: &str) {
        let file = File::options().create(true).append(true).open(path);
        file.unwrap().write_all(text.as_bytes()).unwrap();
    }

    /// Appends the entries `{"n":NUMBER}`.
    pub(crate) fn write(&self, numbers: impl IntoIterator<Item = u64>) {
        let lines = numbers.into_iter().map(|number| format!("{{\"n\":{number}}}\n"));
        Self::append_to(&self.log.0, &lines.collect::<String>());
    }

    pub(crate) fn rotate(&self) {
        assert!(growing::set_aside(&self.log.0, Limit { bytes: 0, keep: 2 }).unwrap());
    }

    fn read(&self, from: Option<LogPosition>) -> LogPage {
        self.log.read(from, u64::MAX).unwrap()
    }
}

fn parsed(page: &LogPage) -> Vec<Value> {
    page.entries.iter().map(|entry| serde_json::from_str(&entry.text).unwrap()).collect()
}

fn numbers(page: &LogPage) -> Vec<u64> {
    parsed(page).iter().map(|entry| entry["n"].as_u64().unwrap()).collect()
}

#[test]
fn entries_are_read_once_and_in_order_across_rotations() {
    let it = TestLog::new();
    assert_eq!(it.read(None).end, None);
    it.write([1, 2]);
    let first = it.log.read(None, 1).unwrap();
    assert_eq!((numbers(&first), first.pending_bytes, first.remaining_bytes), (vec![1], 16, 8));
    it.rotate();
    let second = it.read(first.end);
    assert_eq!(numbers(&second), [2]);
    // The server writes to the renamed file until it has reopened the path.
    TestLog::append_to(&growing::beside(&it.log.0, 1), "{\"n\":3}\n");
    it.write([4]);
    it.rotate();
    it.write([5]);
    let third = it.read(second.end.map(|at| at.to_string().parse().unwrap()));
    assert_eq!((numbers(&third), third.gap, third.remaining_bytes), (vec![3, 4, 5], false, 0));
    assert!(it.read(third.end).entries.is_empty());
}

#[test]
fn a_deleted_position_is_a_gap() {
    let it = TestLog::new();
    it.write([1]);
    let start = it.read(None).start;
    for number in 2..=4 {
        it.rotate();
        it.write([number]);
    }
    let page = it.read(start);
    assert_eq!((numbers(&page), page.gap), (vec![2, 3, 4], true));
    assert!(!it.read(page.start).gap && !it.read(None).gap);
}

#[test]
fn an_unfinished_line_waits_until_its_file_is_finished() {
    let it = TestLog::new();
    it.write([1]);
    TestLog::append_to(&it.log.0, "{\"n\":");
    let first = it.read(None);
    assert_eq!((numbers(&first), first.remaining_bytes), (vec![1], 0));
    TestLog::append_to(&it.log.0, "2}\n{\"cut");
    it.rotate();
    it.write([3]);
    let rest = parsed(&it.read(first.end));
    assert!(rest[0]["n"] == 2 && rest[1]["head"] == "{\"cut" && rest[2]["n"] == 3, "{rest:?}");
}

#[test]
fn both_ends_of_an_oversized_entry_are_passed_on() {
    let it = TestLog::new();
    let line = format!("{{\"who\":1,\"data\":\"{}\",\"path\":2}}\n", "x".repeat(2 * LONGEST));
    TestLog::append_to(&it.log.0, &line);
    it.write([1]);
    let all = parsed(&it.read(None));
    let end = |name: &str| all[0][name].as_str().unwrap();
    assert!(end("head").starts_with("{\"who\":1") && end("tail").ends_with("\"path\":2}"));
    assert!(all[0]["bytes"] == line.len() && all[1]["n"] == 1 && end("tail").len() == EXCERPT);
}

#[test]
fn the_last_entries_are_found_across_files() {
    let it = TestLog::new();
    it.write(0..20_000);
    it.rotate();
    it.write([20_000, 20_001]);
    for count in [0, 1, 2, 3, 15_000, 20_002, 30_000] {
        let page = it.read(it.log.start_of_last(count).unwrap());
        let first = 20_002_u64.saturating_sub(count as u64);
        assert_eq!(numbers(&page), Vec::from_iter(first..20_002), "{count}");
    }
}
