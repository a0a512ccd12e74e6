//! Generated sections of hand-written pages.

use std::collections::BTreeSet;
use std::path::Path;

/// Compares the section `name` of a page under `docs/` with `text`, or rewrites it if `UPDATE_GOLDEN` is set.
///
/// # Panics
/// If the section is missing or differs.
#[track_caller]
pub fn section(page: &str, name: &str, text: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs").join(page);
    // The tests of several crates write sections of the same page.
    let lock = std::fs::File::open(&path).expect("the page exists");
    lock.lock().expect("the page can be locked");
    let whole = std::fs::read_to_string(&path).expect("the page is text");
    let (start, end) = (format!("<!-- generated: {name} -->\n"), "<!-- end -->\n");
    let (before, rest) = whole.split_once(&start).expect("the page has the section");
    let (stored, after) = rest.split_once(end).expect("the section has an end");
    if std::env::var_os("UPDATE_GOLDEN").is_none() {
        assert_eq!(stored, text, "docs/{page} differs; see CONTRIBUTING.md, Tests");
    } else if stored != text {
        let whole = [before, &start, text, end, after].concat();
        std::fs::write(&path, whole).expect("the page is writable");
    }
}

/// Like [`section`], for a table in `docs/monitoring.md` of the metrics in this OpenMetrics text.
///
/// # Panics
/// If the section is missing or differs.
#[track_caller]
pub fn metrics(name: &str, text: &str) {
    let row = |family: &str| {
        let mut lines = family.lines();
        let (name, help) = lines.next()?.split_once(' ')?;
        let kind = lines.next()?.rsplit(' ').next()?;
        let suffix = if kind == "counter" { "_total" } else { "" };
        let pairs =
            lines.filter_map(|line| line.split_once('{')).flat_map(|(_, pairs)| pairs.split(','));
        let labels =
            pairs.filter_map(|pair| pair.split_once('=')).filter(|(label, _)| *label != "le");
        let labels =
            Vec::from_iter(BTreeSet::from_iter(labels.map(|(label, _)| format!("`{label}`"))));
        Some(format!(
            "| `{name}{suffix}` | {kind} | {} | {}. |\n",
            labels.join(", "),
            help.trim_end_matches('.')
        ))
    };
    let rows = String::from_iter(BTreeSet::from_iter(text.split("# HELP ").filter_map(row)));
    section(
        "monitoring.md",
        name,
        &format!("| metric | type | labels | description |\n|---|---|---|---|\n{rows}"),
    );
}
