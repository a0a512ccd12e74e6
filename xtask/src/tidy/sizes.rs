//! Size limits for crates and the README.

use std::collections::BTreeMap;

use super::File;

/// The maximum lines of Rust per crate. Small crates are easier to navigate and build in parallel.
const MOST_OF_A_CRATE: usize = 12_000;
/// The maximum lines of the README. Details belong under docs/.
const MOST_OF_THE_README: usize = 100;

pub(super) fn faults(files: &[File]) -> Vec<String> {
    let mut crates = BTreeMap::<String, usize>::new();
    for file in files.iter().filter(|file| file.is_rust()) {
        let mut parts = file.path.iter().map(|part| part.to_string_lossy());
        if let (Some(folder), Some(name)) = (parts.next(), parts.next())
            && folder == "crates"
        {
            *crates.entry(format!("crates/{name}")).or_default() += file.content.lines().count();
        }
    }
    let crates = crates.into_iter().map(|(name, lines)| (name, lines, MOST_OF_A_CRATE));
    let readme = files.iter().filter(|file| file.path.as_os_str() == "README.md");
    let readme = readme
        .map(|file| ("README.md".to_owned(), file.content.lines().count(), MOST_OF_THE_README));
    let too_long = crates.chain(readme).filter(|(_, lines, most)| lines > most);
    too_long.map(|(name, lines, most)| format!("{name}: {lines} lines; at most {most}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crate_and_the_readme_have_their_bounds() {
        let file =
            |path: &str, lines: usize| File { path: path.into(), content: "x\n".repeat(lines) };
        let right = [file("crates/a/src/x.rs", 12_000), file("README.md", 100)];
        assert_eq!(faults(&right), Vec::<String>::new());
        let wrong = [
            file("crates/a/src/x.rs", 12_000),
            file("crates/a/src/y.rs", 1),
            file("README.md", 101),
        ];
        assert_eq!(faults(&wrong).len(), 2);
    }
}
