//! Writes benchmark results as tables in `docs/benchmarks.md`. Each benchmark replaces the lines between its two
//! markers and leaves all other text unchanged.

use std::fs;
use std::path::{Path, PathBuf};

/// The results of one benchmark.
#[derive(Debug)]
pub(crate) struct Report {
    /// The heading of the comparison column.
    pub(crate) against: &'static str,
    pub(crate) rows: Vec<Row>,
    /// Paragraphs below the table.
    pub(crate) notes: Vec<String>,
}

/// A table row.
#[derive(Debug, Default)]
pub(crate) struct Row {
    what: String,
    ours: String,
    theirs: String,
    ratio: String,
    goal: String,
    verdict: &'static str,
}

impl Row {
    pub(crate) fn new(what: impl Into<String>, ours: String, theirs: String) -> Self {
        Self { what: what.into(), ours, theirs, ..Self::default() }
    }

    /// Sets the ratio of Vaultyard's figure to the other.
    pub(crate) fn ratio(self, ratio: f64) -> Self {
        Self { ratio: format!("{ratio:.2}"), ..self }
    }

    pub(crate) fn goal(self, goal: &str, met: bool) -> Self {
        Self { goal: goal.to_owned(), verdict: if met { "met" } else { "**missed**" }, ..self }
    }
}

impl Report {
    /// Formats the lines between the markers.
    pub(crate) fn markdown(&self, machine: &str) -> String {
        let mut text = format!(
            "{machine}\n\n| measurement | Vaultyard | {} | ratio | goal | result |\n|---|---|---|---|---|---|\n",
            self.against
        );
        for Row { what, ours, theirs, ratio, goal, verdict } in &self.rows {
            text += &format!("| {what} | {ours} | {theirs} | {ratio} | {goal} | {verdict} |\n");
        }
        for note in &self.notes {
            text += &format!("\n{note}\n");
        }
        text
    }
}

/// Replaces the section of one benchmark in the document.
pub(crate) fn write(name: &str, block: &str) {
    let path = document();
    let before = fs::read_to_string(&path).unwrap_or_default();
    fs::write(&path, placed(&before, name, block)).unwrap();
    println!("written to {}", path.display());
}

fn document() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().join("docs/benchmarks.md")
}

/// Returns `document` with `block` between the markers of `name`, or appended if it has no such markers.
fn placed(document: &str, name: &str, block: &str) -> String {
    let (begin, end) = (format!("<!-- {name} -->\n"), format!("<!-- end of {name} -->\n"));
    let marked = format!("{begin}{}\n{end}", block.trim_end());
    let around = document.split_once(&begin).and_then(|(before, rest)| {
        let (_, after) = rest.split_once(&end)?;
        Some((before, after))
    });
    match around {
        Some((before, after)) => format!("{before}{marked}{after}"),
        None => format!("{document}\n## {name}\n\n{marked}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn handwritten_sections_are_preserved() {
        let one = placed("# Benchmarks\n", "dns", "old");
        let two = placed(&(one + "\nWhy it is so.\n"), "dns", "new\n");
        let expected = "# Benchmarks\n\n## dns\n\n<!-- dns -->\nnew\n<!-- end of dns -->\n\n\
                        Why it is so.\n";
        assert_eq!(two, expected);
    }
}
