//! Rejects words that have a standard technical replacement, in comments, strings and documents.

use std::path::Path;

use super::{Fault, File, code};

/// Each banned phrase in lower case, and what to write instead.
const BANNED: [(&str, &str); 8] = [
    ("anew", "write \"again\", or a verb such as \"restart\" or \"recreate\""),
    ("by itself", "write \"automatically\""),
    ("whoever", "name the subject"),
    ("somebody", "name the subject"),
    ("see above", "state it here, or link to it"),
    ("he", "write \"they\" or \"it\""),
    ("his", "write \"their\" or \"its\""),
    ("him", "write \"them\" or \"it\""),
];

/// Returns the banned phrases in a file. Rust identifiers are not checked.
pub(super) fn faults(file: &File) -> Vec<Fault> {
    if is_exempt(&file.path) {
        return Vec::new();
    }
    let text = if file.is_rust() { code::text(&file.content) } else { file.content.clone() };
    let text = text.to_lowercase();
    // A phrase can continue on the next line, so the words of all lines form one list.
    let words: Vec<(usize, &str)> = (1..)
        .zip(text.lines())
        .flat_map(|(number, line)| line.split(is_separator).map(move |word| (number, word)))
        .filter(|(_, word)| !word.is_empty())
        .collect();
    let mut faults = Vec::new();
    for (phrase, advice) in BANNED {
        let candidates = words.windows(phrase.split(' ').count());
        let hits = candidates.filter(|it| it.iter().map(|(_, word)| *word).eq(phrase.split(' ')));
        faults.extend(hits.map(|hit| Fault::new(hit[0].0, format!("\"{phrase}\": {advice}"))));
    }
    faults
}

fn is_separator(c: char) -> bool {
    !(c.is_alphanumeric() || c == '_')
}

/// Exempts this file, third-party data, and Go sources, which are rebuilt when their checksum changes.
fn is_exempt(path: &Path) -> bool {
    match path.extension().and_then(|extension| extension.to_str()) {
        Some("rs" | "md") => path == Path::new(file!()),
        Some("go" | "mod" | "json") => true,
        _ => path.iter().any(|part| part == "testdata" || part == "schemas"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(path: &str, content: &str) -> Vec<usize> {
        let file = File { path: path.into(), content: content.to_owned() };
        faults(&file).iter().map(|fault| fault.line).collect()
    }

    #[test]
    fn comments_and_strings_are_checked_but_identifiers_are_not() {
        assert_eq!(lines("a.rs", "// Starts anew.\nlet anew = 1;\nf(\"Somebody's\");\n"), [1, 3]);
    }

    #[test]
    fn only_whole_words_match() {
        assert_eq!(lines("a.md", "The history of this `told_anew` shim.\nHe left.\n"), [2]);
    }

    #[test]
    fn a_phrase_matches_across_lines() {
        assert_eq!(lines("a.rs", "/// It restarts by\n/// itself. See above.\n"), [1, 2]);
    }

    #[test]
    fn third_party_data_and_go_sources_are_exempt() {
        for path in ["crates/a/testdata/status", "xtask/a/main.go", "xtask/src/tidy/words.rs"] {
            assert!(lines(path, "// whoever\n").is_empty(), "{path}");
        }
        assert_eq!(lines("Cargo.toml", "# whoever\n"), [1]);
    }
}
