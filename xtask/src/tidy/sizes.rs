//! Size limits for crates and the README.

use std::collections::BTreeMap;

use super::{File, code, rust};

/// The maximum lines of Rust per crate, without tests. A larger crate probably has more than one responsibility.
const CRATE_LIMIT: usize = 15_000;
/// The maximum lines of the README. Details belong under docs/.
const README_LIMIT: usize = 100;

/// Returns the exceeded limits. `files` excludes test-only files; inline test modules are excluded here.
pub(super) fn faults<'a>(files: impl IntoIterator<Item = &'a File>) -> Vec<String> {
    let mut faults = Vec::new();
    let mut crates = BTreeMap::<_, usize>::new();
    for file in files {
        if file.path.as_os_str() == "README.md" {
            let lines = file.content.lines().count();
            if lines > README_LIMIT {
                faults.push(format!("README.md: {lines} lines; at most {README_LIMIT}"));
            }
        } else if file.is_rust()
            && let Some(name) =
                file.path.strip_prefix("crates").ok().and_then(|it| it.iter().next())
        {
            *crates.entry(name).or_default() +=
                rust::lines_before_tests(&code::only(&file.content));
        }
    }
    for (name, lines) in crates.into_iter().filter(|(_, lines)| *lines > CRATE_LIMIT) {
        let name = name.display();
        faults.push(format!("crates/{name}: {lines} lines without tests; at most {CRATE_LIMIT}"));
    }
    faults
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(path: &str, lines: usize) -> File {
        File { path: path.into(), content: "x\n".repeat(lines) }
    }

    #[test]
    fn crates_and_the_readme_have_a_limit() {
        let full = || file("crates/a/src/x.rs", CRATE_LIMIT);
        assert!(
            faults(&[full(), file("crates/b/src/x.rs", 1), file("README.md", README_LIMIT)])
                .is_empty()
        );
        let over = [full(), file("crates/a/src/y.rs", 1), file("README.md", README_LIMIT + 1)];
        assert_eq!(faults(&over).len(), 2);
    }

    #[test]
    fn an_inline_test_module_does_not_count() {
        let mut full = file("crates/a/src/x.rs", CRATE_LIMIT);
        full.content += "#[cfg(test)]\nmod tests {\n    fn f() {}\n}\n";
        assert!(faults(&[full]).is_empty());
    }
}
